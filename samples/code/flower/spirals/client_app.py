"""What each node does with its own rows."""

from flwr.app import Array, ArrayRecord, Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp

from spirals import task

app = ClientApp()


def model_of(request: Message) -> task.Model:
    return {name: array.numpy() for name, array in request.content["arrays"].items()}


@app.train()
def train(request: Message, context: Context) -> Message:
    model = model_of(request)
    rows = task.training_rows(context.node_config["partition-id"])
    for _ in range(context.run_config["local-epochs"]):
        task.train_epoch(model, rows, request.content["config"]["step-size"])
    loss, _ = task.measure(model, rows)
    arrays = ArrayRecord({name: Array(tensor) for name, tensor in model.items()})
    metrics = MetricRecord({"train_loss": loss, "num-examples": len(rows[1])})
    return Message(RecordDict({"arrays": arrays, "metrics": metrics}), reply_to=request)


@app.evaluate()
def evaluate(request: Message, context: Context) -> Message:
    rows = task.validation_rows(context.node_config["partition-id"])
    loss, accuracy = task.measure(model_of(request), rows)
    metrics = MetricRecord({"val_loss": loss, "accuracy": accuracy, "num-examples": len(rows[1])})
    return Message(RecordDict({"metrics": metrics}), reply_to=request)
