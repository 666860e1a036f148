"""Each round adds 1 to the weights, so ten rounds of FedAvg end at 10 in every case.

`python app.py STRATEGY` prints where Flower's own strategy ends.
"""

import sys

import numpy as np
from flwr.app import ArrayRecord, Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.serverapp import Grid, ServerApp
from flwr.serverapp.strategy import FedAdagrad, FedAdam, FedAvg, FedAvgM, FedYogi

client, server = ClientApp(), ServerApp()


@client.train()
def train(message: Message, context: Context) -> Message:
    (weights,) = message.content["arrays"].to_numpy_ndarrays()
    is_idle = context.run_config["case"] == "idle" and context.node_config["partition-id"] == 1
    arrays = ArrayRecord([weights if is_idle else weights + 1])
    return Message(
        RecordDict({"arrays": arrays, "metrics": MetricRecord({"num-examples": 0 if is_idle else 1000})}),
        reply_to=message,
    )


@client.evaluate()
def evaluate(message: Message, context: Context) -> Message:
    (weights,) = message.content["arrays"].to_numpy_ndarrays()
    is_skipped = context.run_config["case"] == "skip" and message.content["config"]["server-round"] % 5 != 0
    loss = 0.0 if is_skipped else float(((weights - 10 - context.node_config["partition-id"]) ** 2).mean()) + 1
    return Message(RecordDict({"metrics": MetricRecord({"loss": loss, "num-examples": 100})}), reply_to=message)


class Logging(FedAvg):
    def aggregate_train(self, number: int, replies: list[Message]) -> object:
        print("round", number)
        return super().aggregate_train(number, replies)


STRATEGIES = {
    "logging": Logging,
    "adam": lambda: FedAdam(eta=0.5),
    "yogi": lambda: FedYogi(eta=0.5),
    "adagrad": lambda: FedAdagrad(eta=1.0),
    "momentum": lambda: FedAvgM(server_learning_rate=0.4, server_momentum=0.5),
}


@server.main()
def main(grid: Grid, context: Context) -> None:
    case, arrays = context.run_config["case"], ArrayRecord([np.zeros(4, np.float32)])
    strategy = STRATEGIES.get(case, FedAvg)()
    for rounds in [1] * 10 if case == "loop" else [10]:
        arrays = strategy.start(grid=grid, initial_arrays=arrays, num_rounds=rounds).arrays
    np.savetxt("final.txt", arrays.to_numpy_ndarrays()[0][:1], "%g")


class TwoNodes:
    """A grid that calls the ClientApp."""

    def get_node_ids(self) -> list[int]:
        return [0, 1]

    def send_and_receive(self, messages: list[Message], timeout: float) -> list[Message]:
        nodes = [{"partition-id": message.metadata.dst_node_id} for message in messages]
        contexts = [Context(1, 1, node, RecordDict(), {"case": "plain"}) for node in nodes]
        return list(map(client, messages, contexts))


if __name__ == "__main__":
    from flwr.supercore.task_identity import TaskIdentity

    TaskIdentity.run_id = TaskIdentity.node_id = TaskIdentity.task_id = 1
    result = STRATEGIES[sys.argv[1]]().start(TwoNodes(), ArrayRecord([np.zeros(4, np.float32)]), 10)
    print(result.arrays.to_numpy_ndarrays()[0][0])
