"""A callback that joins the Trainer of Hugging Face to the training."""

import statistics
import warnings
from collections import defaultdict
from collections.abc import Callable, Mapping, Sized
from typing import Any

import torch
import transformers

from .errors import CodeError
from .loop import Loop
from .pytorch.model import TorchModel
from .pytorch.optimizers import refuse_own_weights


class Join(transformers.TrainerCallback):  # type: ignore[misc]
    """Exchanges weights after every `learning.localSteps` steps. In a training pod, `trainer.train` ends the process.

    Add it with `trainer.add_callback(Join(trainer))`. Without `evaluate`, it measures the Trainer's `eval_dataset`.
    """

    def __init__(
        self, trainer: Any, evaluate: Callable[[], Mapping[str, Any] | float] | None = None, rounds: int | None = None
    ) -> None:
        if evaluate is None and (trainer.eval_dataset is None or isinstance(trainer.eval_dataset, dict)):
            raise CodeError("Validators vote by a loss. Give the Trainer one eval_dataset, or give Join an evaluate.")
        if trainer.is_deepspeed_enabled or trainer.is_fsdp_enabled:
            raise CodeError("DeepSpeed and FSDP are not supported, since they keep their own weights. Switch them off.")
        self._trainer = trainer
        self._evaluate = evaluate or self._evaluate_dataset
        self._rounds = rounds

    def on_train_begin(self, *arguments: Any, **objects: Any) -> None:
        trainer = self._trainer
        refuse_own_weights(trainer.optimizer)
        dataset = trainer.train_dataset
        rows = len(dataset) if isinstance(dataset, Sized) else None
        self._loop = Loop(TorchModel(trainer.model, self._evaluate), self._rounds, rows, trainer.state.max_steps)
        self._loop.reseed()
        self._catch_up()

    def on_step_begin(self, *arguments: Any, **objects: Any) -> None:
        self._loop.reseed()

    def on_step_end(self, *arguments: Any, **objects: Any) -> None:
        self._loop.step()
        self._catch_up()

    def on_train_end(self, *arguments: Any, **objects: Any) -> None:
        self._loop.finish()

    def _catch_up(self) -> None:
        """Skips the steps of rounds that this process has missed, so that its learning rate is that of the others."""
        state, scheduler = self._trainer.state, self._trainer.lr_scheduler
        missed = min(self._loop.steps, state.max_steps) - state.global_step
        if missed <= 0:
            return
        state.global_step += missed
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
