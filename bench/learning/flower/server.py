"""The server of a run of Flower, federated averaging over all clients in each round: server.py CONFIG

Prints "started" when the first round begins, and at the end one line of JSON: [{"round", "accuracy", "seconds", "bytes"}].
Seconds count from the start of the first round;
bytes are those of models as they are serialised, both ways, without what gRPC wraps around them.
"""

import json
import sys
import time

import flwr
from flwr.server.strategy import FedAvg

import task as tasks


def size(parameters):
    return sum(len(tensor) for tensor in parameters.tensors)


class Counting(FedAvg):
    def __init__(self, evaluated_rounds, **options):
        super().__init__(**options)
        self.bytes = 0
        self.started = 0.0
        self.evaluated_rounds = evaluated_rounds
        self.history = []

    def configure_fit(self, server_round, parameters, client_manager):
        asked = super().configure_fit(server_round, parameters, client_manager)
        if server_round == 1:
            self.started = time.monotonic()  # from here on all clients are there
            print("started", flush=True)
        self.bytes += sum(size(instruction.parameters) for _, instruction in asked)
        return asked

    def aggregate_fit(self, server_round, results, failures):
        if failures:
            raise RuntimeError(f"{len(failures)} clients failed in round {server_round}: {failures[0]}")
        self.bytes += sum(size(result.parameters) for _, result in results)
        merged = super().aggregate_fit(server_round, results, failures)
        if server_round in self.evaluated_rounds:
            seconds = time.monotonic() - self.started
            self.history.append({"round": server_round, "parameters": merged[0], "seconds": seconds, "bytes": self.bytes})
        return merged


if __name__ == "__main__":
    tasks.end_with_bench()
    given = tasks.read(sys.argv[1])
    clients = len(given.parts)
    strategy = Counting(
        given.evaluated_rounds,
        fraction_fit=1,
        fraction_evaluate=0,
        min_fit_clients=clients,
        min_available_clients=clients,
        initial_parameters=flwr.common.ndarrays_to_parameters(given.start),
    )
    flwr.server.start_server(
        server_address=given.address,
        config=flwr.server.ServerConfig(num_rounds=given.evaluated_rounds[-1]),
        strategy=strategy,
    )
    for result in strategy.history:
        result["accuracy"] = tasks.accuracy(flwr.common.parameters_to_ndarrays(result.pop("parameters")), given)
    print(json.dumps(strategy.history))
