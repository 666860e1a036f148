"""Runs an unchanged Flower app without its server.

Importing this package does not import Flower. `project.open_project` checks the installed release
and switches off its telemetry first, so the modules that need Flower are imported after that call.
"""

from __future__ import annotations

import contextlib
import signal
import sys
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from murmuration.errors import CodeError, describe_in_full, log, log_error
from murmuration.layout import known_tensors
from murmuration.metrics import loss_name
from murmuration.protocol import Start, serve_trainer

from .project import explaining_missing_packages, open_project, working_in

if TYPE_CHECKING:
    from .trainer import FlowerTrainer

__all__ = ["check", "run"]

# A check knows no fleet, and plays the first of this many validators.
CHECKED_PARTITIONS = 4
# An evaluation that is slow or hangs on this machine must not keep the training from starting.
EVALUATION_SECONDS = 120


def run(folder: Path) -> None:
    """Trains the app in `folder` for a validator, until that sends `stop`."""
    folder = folder.resolve()

    def make(start: Start) -> FlowerTrainer:
        trainer = _make_trainer(folder, start, known_tensors().names)
        for sentence in trainer.ignored if start.index == 0 else ():
            log(sentence)
        return trainer

    with working_in(folder):
        serve_trainer(make)


def check(
    folder: Path, config: Mapping[str, str], loss: str | None, ignore_strategy: bool, **more: Any
) -> dict[str, Any]:
    """Describes the app as `python -m murmuration check` prints it. A refusal is in `error`. `more` is of `Start`."""
    folder = folder.resolve()
    report: dict[str, Any] = {"kind": "flower", "ignored": []}
    start = Start(of=CHECKED_PARTITIONS, config=config, loss=loss, ignore_strategy=ignore_strategy, **more)
    try:
        with working_in(folder), contextlib.redirect_stdout(sys.stderr):
            trainer = _make_trainer(folder, start)
            weights = trainer.first_weights()
            report["rounds"] = trainer.rounds
            report["tensors"] = len(weights)
            report["weights"] = sum(tensor.size for tensor in weights.values())
            report.update(trainer.facts)
            if (found := _find_loss(trainer, start)) is not None:
                report["loss"] = found
            report["ignored"] = list(trainer.ignored)
    except Exception as error:
        log_error(error)
        report["error"] = describe_in_full(error)
    return report


def _make_trainer(folder: Path, start: Start, known: Sequence[str] = ()) -> FlowerTrainer:
    project = open_project(folder, start.config)
    with explaining_missing_packages():
        from .trainer import FlowerTrainer

        return FlowerTrainer(project, start, known)


@contextlib.contextmanager
def _within(seconds: int) -> Iterator[None]:
    def give_up(*_: object) -> None:
        raise RuntimeError(f"The evaluation has not ended within {seconds} seconds.")

    before = signal.signal(signal.SIGALRM, give_up)
    signal.alarm(seconds)
    try:
        yield
    finally:
        signal.alarm(0)
        signal.signal(signal.SIGALRM, before)


def _find_loss(trainer: FlowerTrainer, start: Start) -> str | None:
    """Evaluates the first weights. That may fail here, since the rows may be only in the cluster."""
    try:
        with _within(EVALUATION_SECONDS):
            metrics = trainer.evaluate(trainer.first_weights(), 0)
    except CodeError:
        raise
    except Exception as error:
        log_error(error)
        log("The app cannot evaluate on this machine, so its loss is unknown.")
        return None
    if start.best_metric is not None:
        if metrics and start.best_metric not in metrics:
            listed = ", ".join(metrics)
            raise CodeError(f"code.best names {start.best_metric}, but the evaluation reports {listed}: choose one.")
        return start.loss
    return loss_name(metrics, start.loss) if metrics else None
