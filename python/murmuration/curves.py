"""Writes the learning curves that `murmur` sends as JSON for TensorBoard and MLflow, through their libraries."""

import importlib
import importlib.util
import json
import os
import re
import shlex
import shutil
import sys
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

Curves = Mapping[str, Sequence[Mapping[str, Any]]]
"""Points with a `step` and `metrics`, by the name of their site, or `common`."""

_METRICS_IN_BATCH = 1000


def main(words: Sequence[str]) -> None:
    """Prints a line for each tracker. With `--check`, it only looks for their libraries."""
    trackers = [word for word in words if word != "--check"]
    for tracker in trackers:
        if importlib.util.find_spec(tracker) is None:
            sys.exit(f"{tracker} is not installed. Install it: {sys.executable} -m pip install {tracker}")
    if "--check" in words:
        return
    given = json.load(sys.stdin)
    writers = {"tensorboard": _to_tensorboard, "mlflow": _to_mlflow}
    lines = [writers[tracker](given["name"], Path(given["out"]), given["curves"]) for tracker in trackers]
    print(*lines, sep="\n")


def _to_tensorboard(name: str, out: Path, curves: Curves) -> str:
    """Each curve is a run. Those of an earlier call are replaced, since TensorBoard would join them."""
    folder = out / "tensorboard"
    shutil.rmtree(folder, ignore_errors=True)
    for site, points in curves.items():
        writer = importlib.import_module("tensorboard.summary").Writer(str(folder / site))
        for point in points:
            for metric, value in point["metrics"].items():
                writer.add_scalar(metric, value, point["step"])
        writer.close()
    return f"To see the curves: tensorboard --logdir {shlex.quote(str(folder))}"


def _to_mlflow(name: str, out: Path, curves: Curves) -> str:
    """One run has the common curve, and a child run for each site. MLFLOW_TRACKING_URI names the store."""
    os.environ.setdefault("MLFLOW_DISABLE_TELEMETRY", "true")
    mlflow = importlib.import_module("mlflow")
    experiment = mlflow.set_experiment(os.environ.get("MLFLOW_EXPERIMENT_NAME", name))

    def log(run: Any, points: Sequence[Mapping[str, Any]]) -> None:
        now = int(1000 * time.time())
        metrics = [
            # MLflow refuses other characters in a name.
            mlflow.entities.Metric(re.sub(r"[^\w\-. /]", "_", metric), value, now, point["step"])
            for point in points
            for metric, value in point["metrics"].items()
        ]
        for at in range(0, len(metrics), _METRICS_IN_BATCH):
            mlflow.MlflowClient().log_batch(run.info.run_id, metrics[at : at + _METRICS_IN_BATCH])

    with mlflow.start_run(run_name=name) as parent:
        log(parent, curves.get("common", ()))
        for site in curves.keys() - {"common"}:
            with mlflow.start_run(run_name=site, nested=True) as child:
                log(child, curves[site])
    return f"MLflow has the curves in the run {parent.info.run_id} of the experiment {experiment.name}."


if __name__ == "__main__":
    main(sys.argv[1:])
