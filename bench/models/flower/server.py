"""Federated averaging of adapters for a given time: server.py CONFIG

Prints "started" when the first round begins, and at the end one line of JSON: [{"seconds", "file"}].
Each file has the adapter after a round, as float32.
"""

import json
import os
import sys
import time

import flwr
import numpy as np
from flwr.server.strategy import FedAvg
from learning.flower.task import end_with_bench

MAX_ROUNDS = 1_000_000


class Recording(FedAvg):
    def __init__(self, given):
        clients = len(given["parts"])
        super().__init__(fraction_evaluate=0, min_fit_clients=clients, min_available_clients=clients)
        self.given = given
        self.started = 0.0
        self.rounds = []

    def configure_fit(self, server_round, parameters, client_manager):
        asked = super().configure_fit(server_round, parameters, client_manager)
        if server_round == 1:
            self.started = time.monotonic()
            print("started", flush=True)
        return asked

    def aggregate_fit(self, server_round, results, failures):
        if failures:
            raise RuntimeError(f"{len(failures)} clients failed in round {server_round}: {failures[0]}")
        merged = super().aggregate_fit(server_round, results, failures)
        seconds = time.monotonic() - self.started
        if seconds > self.given["seconds"]:
            print(json.dumps(self.rounds), flush=True)
            os._exit(0)  # Flower can only stop after a number of rounds.
        file = os.path.join(self.given["folder"], f"round-{server_round}.f32")
        tensors = flwr.common.parameters_to_ndarrays(merged[0])
        np.concatenate([one.ravel() for one in tensors]).astype("<f4").tofile(file)
        self.rounds.append({"seconds": seconds, "file": file})
        return merged


if __name__ == "__main__":
    end_with_bench()
    with open(sys.argv[1], encoding="utf8") as config:
        settings = json.load(config)
    flwr.server.start_server(
        server_address=settings["address"],
        config=flwr.server.ServerConfig(num_rounds=MAX_ROUNDS),
        strategy=Recording(settings),
    )
