"""What each node does with its own rows. With the config `attack`, the first node sends harmful weights."""

import numpy as np
from flwr.app import Array, ArrayRecord, Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp

from digits import task

app = ClientApp()


def _unpack(request: Message, context: Context) -> tuple[task.Model, task.Rows, task.Rows]:
    model = {name: array.numpy() for name, array in request.content["arrays"].items()}
    run, node = context.run_config, context.node_config
    return model, *task.own_rows(run["seed"], run["division"], node["partition-id"], node["num-partitions"])


def _poisoned(attack: str, before: np.ndarray, after: np.ndarray, random: np.random.Generator) -> np.ndarray:
    return {
        "none": after,
        "noise": random.normal(0, 1, after.shape),
        "zeros": np.zeros_like(after),
        "reversed": before - (after - before),
        "reversed-tenfold": before - 10 * (after - before),
    }[attack]


@app.train()
def train(request: Message, context: Context) -> Message:
    model, rows, _ = _unpack(request, context)
    config, index = request.content["config"], context.node_config["partition-id"]
    round = config["server-round"]
    random = np.random.default_rng([context.run_config["seed"], index, round])
    trained = task.train_epoch(model, rows, config["step-size"] * 0.98**round, random)
    if index == 0:
        attack = context.run_config["attack"]
        trained = {name: _poisoned(attack, model[name], after, random) for name, after in trained.items()}
    arrays = ArrayRecord({name: Array(tensor) for name, tensor in trained.items()})
    metrics = MetricRecord({"num-examples": len(rows[1])})
    return Message(RecordDict({"arrays": arrays, "metrics": metrics}), reply_to=request)


@app.evaluate()
def evaluate(request: Message, context: Context) -> Message:
    model, _, rows = _unpack(request, context)
    loss, accuracy = task.measure(model, rows)
    metrics = MetricRecord({"val_loss": loss, "accuracy": accuracy, "num-examples": len(rows[1])})
    return Message(RecordDict({"metrics": metrics}), reply_to=request)
