"""A Flower client in its own process: client.py CONFIG INDEX"""

import sys

import flwr
import numpy as np

import task as tasks


class Client(flwr.client.NumPyClient):
    def __init__(self, task, index):
        self._task = task
        self._batches = tasks.Batches(task.parts[index], task.batch_size, seed=1000 + index)
        self._velocity = [np.zeros_like(weight) for weight in task.start]

    def fit(self, parameters, config):
        task = self._task
        weights = [weight.copy() for weight in parameters]
        for _ in range(task.local_steps):
            rows = self._batches.next()
            tasks.step(weights, self._velocity, task.features[rows], task.labels[rows], task)
        return weights, task.local_steps * task.batch_size, {}


if __name__ == "__main__":
    tasks.end_with_bench()
    given = tasks.read(sys.argv[1])
    client = Client(given, int(sys.argv[2]))
    flwr.client.start_client(server_address=given.address, client=client.to_client(), insecure=True)
