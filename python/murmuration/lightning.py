"""A callback that joins the Trainer of Lightning to the training. It works with `lightning` and `pytorch_lightning`."""

import copy
import importlib
import importlib.util
import math
import sys
from collections.abc import Callable, Iterable, Mapping, Sequence, Sized
from typing import Any

from torch.utils.data import DistributedSampler

from .errors import CodeError, warn
from .loop import Loop
from .pytorch.model import TorchModel
from .pytorch.optimizers import plain_optimizer
from .pytorch.optimizing import TorchOptimizing
from .pytorch.predictor import scoring, serve_if_asked
from .pytorch.steps import follow_steps

# The two packages have classes of their own, and each Trainer wants a callback of its package.
_PACKAGES = [name for name in ("lightning.pytorch", "pytorch_lightning") if name in sys.modules] or [
    "lightning.pytorch" if importlib.util.find_spec("lightning") else "pytorch_lightning"
]
_CALLBACKS: Any = [importlib.import_module(name).Callback for name in _PACKAGES]
_AVERAGING = {"WeightAveraging", "StochasticWeightAveraging"}


class Join(*_CALLBACKS):  # type: ignore[misc]
    """Exchanges weights after `local_epochs` epochs, or else after every `learning.localSteps` steps.

    Without `evaluate`, it reports what the module logs in its validation. `rows` defaults to those that the loaders
    draw. `local`, `shared`, `predict` and `validation` are those of `murmuration.join`. When `fit` returns, the module
    has the best weights.
    """

    def __init__(
        self,
        evaluate: Callable[[], Mapping[str, Any] | float | None] | None = None,
        rounds: int | None = None,
        rows: int | None = None,
        local_epochs: int | None = None,
        local: Sequence[Any] = (),
        shared: Sequence[Any] = (),
        predict: Callable[..., Any] | None = None,
        validation: tuple[Any, Any] | None = None,
    ) -> None:
        super().__init__()
        self._evaluate = evaluate
        self._rounds = rounds
        self._rows = rows
        self._local_epochs = local_epochs
        self._local = local
        self._shared = shared
        self._predict = predict
        self._validation = validation

    def on_fit_start(self, trainer: Any, module: Any) -> None:
        self._facts = serve_if_asked(module, self._predict)

    def on_train_start(self, trainer: Any, module: Any) -> None:
        if any(name in type(trainer.strategy).__name__ for name in ("DeepSpeed", "FSDP", "ModelParallel")):
            raise CodeError("DeepSpeed and FSDP are not supported, since they keep their own weights. Use DDP.")
        for name in {kind.__name__ for one in trainer.callbacks for kind in type(one).__mro__} & _AVERAGING:
            warn(
                f"{name} has no effect on the result, since each site would get another average. To exchange and "
                "pull one, keep it in the module, as a torch.optim.swa_utils.AveragedModel, and validate that."
            )
        evaluate = self._evaluate or (lambda: _validate(trainer))
        model = TorchModel(module, evaluate, self._local, self._shared, self._facts)
        optimizers = [plain_optimizer(one) for one in trainer.optimizers]
        optimizing = TorchOptimizing(module, model.parameters(), optimizers)
        follow_steps(optimizing)
        rows = self._rows or _rows_of(trainer.train_dataloader)
        score = scoring(module, model, self._predict, self._validation)
        loop = self._loop = Loop(model, optimizing, self._rounds, rows, score=score)
        batches = trainer.num_training_batches
        self._epoch_steps = math.ceil(batches / trainer.accumulate_grad_batches) if math.isfinite(batches) else None
        if self._local_epochs is not None:
            loop.count_epochs(self._local_epochs, trainer.max_epochs)
        elif 0 < trainer.estimated_stepping_batches < math.inf:
            loop.max_steps = trainer.estimated_stepping_batches
        loop.resume()
        loop.reseed()
        loop.finish_at_max_steps()
        self._is_epoch_open = False
        self._steps = trainer.global_step
        self._catch_up(trainer, loop.steps // self._epoch_steps if self._epoch_steps else 0)

    def on_train_batch_start(self, trainer: Any, *_: Any) -> None:
        self._loop.reseed()

    def on_train_batch_end(self, trainer: Any, *_: Any) -> None:
        # A batch of an accumulation has no step, and one with two optimizers counts once.
        if trainer.global_step != self._steps:
            self._steps = trainer.global_step
            self._loop.step()
        _stop_if(trainer, self._loop.is_over)

    def on_train_epoch_end(self, trainer: Any, module: Any) -> None:
        if self._local_epochs is not None:
            self._is_epoch_open = not self._loop.end_epoch(trainer.current_epoch)
            # Lightning is about to add this epoch to its count.
            self._catch_up(trainer, 0, ending=1)

    def on_train_end(self, trainer: Any, module: Any) -> None:
        self._loop.finish(self._is_epoch_open)

    def on_fit_end(self, trainer: Any, module: Any) -> None:
        """A later callback may have replaced the result, for example with its moving average."""
        self._loop.finish()

    def _catch_up(self, trainer: Any, epochs_by_steps: int, ending: int = 0) -> None:
        """Moves the counters of the Trainer over the epochs that a replaced or absent pod has missed."""
        loop = self._loop
        missed = (loop.first_epoch if self._local_epochs else epochs_by_steps) - trainer.current_epoch - ending
        if missed > 0:
            progress = trainer.fit_loop.epoch_progress
            for tracker in (progress.current, progress.total):
                for name in ("ready", "started", "processed", "completed"):
                    setattr(tracker, name, getattr(tracker, name) + missed)
        steps = trainer.fit_loop.epoch_loop.automatic_optimization.optim_progress.optimizer.step.total
        if trainer.lightning_module.automatic_optimization and loop.steps > steps.completed:
            steps.ready = steps.completed = self._steps = loop.steps
        _stop_if(trainer, loop.is_over)


def _stop_if(trainer: Any, is_over: bool) -> None:
    if is_over:
        trainer.should_stop = True
        trainer.fit_loop.min_epochs = trainer.fit_loop.epoch_loop.min_steps = None


def _rows_of(batches: Any) -> int | None:
    """Returns how many different rows one loader or several can draw in an epoch, on all ranks together."""
    if isinstance(batches, Mapping | list | tuple):
        loaders = batches.values() if isinstance(batches, Mapping) else batches
        counts = [_rows_of(one) for one in loaders]
        return None if None in counts else sum(filter(None, counts)) or None
    dataset, grouping = getattr(batches, "dataset", None), getattr(batches, "batch_sampler", None)
    if not isinstance(dataset, Sized):
        return None
    sampler = getattr(batches if grouping is None else grouping, "sampler", None)
    if isinstance(sampler, DistributedSampler):
        # Lightning wraps another sampler in this one, as its dataset.
        return min(len(dataset), len(sampler.dataset))
    if grouping is not None and isinstance(sampler, Sized):
        return min(len(dataset), len(sampler))
    if isinstance(grouping, Sized) and isinstance(grouping, Iterable):
        return min(len(dataset), sum(map(len, copy.deepcopy(grouping))))
    return len(dataset)


def _validate(trainer: Any) -> dict[str, Any] | None:
    """Runs the validation so that it logs nothing, saves no checkpoint and stops nothing early."""
    if not trainer.enable_validation:
        return None
    validation, connector = trainer.fit_loop.epoch_loop.val_loop, trainer._logger_connector
    stage, callbacks = trainer.state.stage, trainer.callbacks
    names = ("_logged_metrics", "_callback_metrics", "_progress_bar_metrics")
    shown = {name: getattr(connector, name) for name in names}
    position = (connector._current_fx, connector._first_loop_iter)
    progress = validation.batch_progress.state_dict()
    try:
        for name in names:
            setattr(connector, name, {})
        trainer.callbacks = []
        connector.log_metrics = lambda *_, **__: None
        trainer.validating = True
        validation.run()
        logged = dict(trainer.callback_metrics)
        # With on_step, Lightning has the same figure under further names.
        twins = {f"{name}_{suffix}" for name in logged for suffix in ("epoch", "step")}
        return {name: value for name, value in logged.items() if name not in twins}
    finally:
        validation.batch_progress.load_state_dict(progress)
        trainer.state.stage, trainer.callbacks = stage, callbacks
        del connector.log_metrics
        connector._current_fx, connector._first_loop_iter = position
        for name, metrics in shown.items():
            setattr(connector, name, metrics)
