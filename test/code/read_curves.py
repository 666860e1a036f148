"""Prints as JSON the curves that TensorBoard finds in a folder, and those that MLflow has of an experiment."""

import json
import sys
from pathlib import Path

import mlflow
from tensorboard.backend.event_processing.event_accumulator import EventAccumulator
from tensorboard.util.tensor_util import make_ndarray

Curve = dict[str, dict[int, float]]


def of_tensorboard(folder: Path) -> Curve:
    events = EventAccumulator(str(folder), size_guidance={"tensors": 0}).Reload()
    return {
        tag: {one.step: make_ndarray(one.tensor_proto).item() for one in events.Tensors(tag)}
        for tag in events.Tags()["tensors"]
    }


def of_mlflow(run: mlflow.entities.Run) -> Curve:
    history = mlflow.MlflowClient().get_metric_history
    return {name: {one.step: one.value for one in history(run.info.run_id, name)} for name in run.data.metrics}


out, experiment = sys.argv[1:]
runs = mlflow.search_runs(experiment_names=[experiment], output_format="list")
found = {
    "tensorboard": {one.name: of_tensorboard(one) for one in Path(out, "tensorboard").iterdir()},
    "mlflow": {run.info.run_name: of_mlflow(run) for run in runs},
}
print(json.dumps(found))
