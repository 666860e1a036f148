"""A callback that joins the Trainer of Hugging Face to the training."""

import contextlib
import math
import statistics
import warnings
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence, Sized
from typing import Any

import torch
import transformers

from .connection import is_in_pod
from .errors import CodeError
from .loop import Loop
from .pytorch.model import TorchModel
from .pytorch.optimizers import plain_optimizer, refuse_own_weights
from .pytorch.optimizing import TorchOptimizing
from .pytorch.predictor import scoring, serve_if_asked
from .pytorch.steps import follow_steps


class _OfTrainer(TorchOptimizing):
    def skip(self, rounds: int) -> None:
        """The callback knows the step of the schedule exactly."""


class Join(transformers.TrainerCallback):  # type: ignore[misc]
    """Exchanges weights after `local_epochs` epochs, or else after every `learning.localSteps` steps.

    Add it with `trainer.add_callback(Join(trainer))`. Without `evaluate`, it measures the Trainer's `eval_dataset`.
    When `trainer.train` returns, the model has the best weights of the run. `local`, `shared`, `predict` and
    `validation` are those of `murmuration.join`.
    """

    def __init__(
        self,
        trainer: Any,
        evaluate: Callable[[], Mapping[str, Any] | float | None] | None = None,
        rounds: int | None = None,
        local_epochs: int | None = None,
        local: Sequence[Any] = (),
        shared: Sequence[Any] = (),
        predict: Callable[..., Any] | None = None,
        validation: tuple[Any, Any] | None = None,
    ) -> None:
        # The Trainer has put the model on its device by now.
        self._facts = serve_if_asked(trainer.model, predict)
        has_dataset = trainer.eval_dataset is not None and not isinstance(trainer.eval_dataset, dict)
        if evaluate is None and not has_dataset and trainer.eval_dataset:
            raise CodeError("Validators vote by a loss. Give the Trainer one eval_dataset, or give Join an evaluate.")
        if trainer.is_deepspeed_enabled or trainer.is_fsdp_enabled:
            raise CodeError("DeepSpeed and FSDP are not supported, since they keep their own weights. Switch them off.")
        if local_epochs is not None and trainer.args.max_steps > 0:
            raise CodeError("With max_steps, sites of unequal size have unequal epochs. Set num_train_epochs instead.")
        self._trainer = trainer
        self._evaluate = evaluate or (self._evaluate_dataset if has_dataset else lambda: None)
        self._rounds = rounds
        self._local_epochs = local_epochs
        self._local = local
        self._shared = shared
        self._predict = predict
        self._validation = validation
        self._loop: Loop | None = None
        self._batches: Any = None

    def on_train_begin(self, *arguments: Any, **objects: Any) -> None:
        trainer = self._trainer
        state, control = trainer.state, trainer.control
        refuse_own_weights(trainer.optimizer)
        # With auto_find_batch_size, it begins again when the memory has run out.
        if self._loop is None or self._loop.is_over or not trainer.args.auto_find_batch_size:
            self._loop = self._join()
        self._loop.max_steps = state.max_steps if self._local_epochs is None else None
        self._loop.reseed()
        self._catch_up(control)
        self._skip_batches(objects.get("train_dataloader"))

    def on_step_begin(self, *arguments: Any, **objects: Any) -> None:
        assert self._loop is not None
        self._loop.reseed()

    def on_step_end(self, *arguments: Any, **objects: Any) -> None:
        assert self._loop is not None
        state, control = self._trainer.state, self._trainer.control
        self._loop.step()
        epochs, steps = divmod(state.global_step, self._steps_per_epoch())
        if steps == 0:
            self._loop.end_epoch(epochs - 1)
        self._catch_up(control)

    def on_epoch_end(self, *arguments: Any, **objects: Any) -> None:
        if self._batches is not None:
            self._batches.skip_batches = 0

    def on_train_end(self, *arguments: Any, **objects: Any) -> None:
        assert self._loop is not None
        self._loop.finish()

    def _join(self) -> Loop:
        trainer = self._trainer
        rows = len(trainer.train_dataset) if isinstance(trainer.train_dataset, Sized) else None
        model = TorchModel(trainer.model, self._evaluate, self._local, self._shared, self._facts)
        optimizing = _OfTrainer(trainer.model, model.parameters(), [plain_optimizer(trainer.optimizer)])
        follow_steps(optimizing)
        score = scoring(trainer.model, model, self._predict, self._validation)
        loop = Loop(model, optimizing, self._rounds, rows, score=score)
        if self._local_epochs is not None:
            loop.count_epochs(self._local_epochs, trainer.args.num_train_epochs)
        loop.resume()
        return loop

    def _steps_per_epoch(self) -> int:
        arguments, state = self._trainer.args, self._trainer.state
        return max(1, round(state.max_steps / arguments.num_train_epochs))

    def _skip_batches(self, batches: Any) -> None:
        """A replaced pod goes on within its epoch. Otherwise a single long epoch would never reach its last rows."""
        arguments, done = self._trainer.args, self._trainer.state.global_step
        if done > 0 and self._local_epochs is None and hasattr(batches, "skip_batches"):
            with contextlib.suppress(TypeError):
                # A stream has no length, and is read from its start.
                steps = math.ceil(len(batches) / arguments.gradient_accumulation_steps)
                batches.skip_batches = done % steps * arguments.gradient_accumulation_steps
                self._batches = batches

    def _catch_up(self, control: Any) -> None:
        """Skips the steps of rounds that this process has missed, so that its learning rate is that of the others."""
        loop, state, scheduler = self._loop, self._trainer.state, self._trainer.lr_scheduler
        assert loop is not None
        steps = loop.steps if self._local_epochs is None else loop.first_epoch * self._steps_per_epoch()
        is_behind = min(steps, state.max_steps) > state.global_step
        if is_behind:
            state.global_step = min(steps, state.max_steps)
        if is_in_pod() and state.global_step >= state.max_steps:
            loop.finish()
        control.should_training_stop |= loop.is_over
        if not is_behind:
            return
        missed = state.global_step - getattr(getattr(scheduler, "scheduler", scheduler), "last_epoch", 0)
        if isinstance(scheduler, torch.optim.lr_scheduler.ReduceLROnPlateau):
            return
        with warnings.catch_warnings():
            warnings.filterwarnings("ignore", "Detected call of `lr_scheduler.step")
            for _ in range(missed):
                scheduler.step()

    def _evaluate_dataset(self) -> Any:
        """`trainer.evaluate` would write to the Trainer's history, and count towards its early stopping."""
        trainer = self._trainer
        only_loss = True if trainer.compute_metrics is None else None
        # The trainers of trl collect the metrics of each batch there, until they write their log.
        collected = getattr(trainer, "_metrics", {})
        of_batches: dict[str, list[float]] = defaultdict(list)
        collected["eval"] = of_batches
        try:
            output = trainer.evaluation_loop(
                trainer.get_eval_dataloader(), "Evaluation", prediction_loss_only=only_loss
            )
        finally:
            collected["eval"] = defaultdict(list)
        means = {name: statistics.fmean(values) for name, values in of_batches.items() if "loss" not in name}
        return {**means, **output.metrics}
