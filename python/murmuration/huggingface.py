"""A callback that joins the Trainer of Hugging Face to the training."""

from collections.abc import Callable, Mapping, Sized
from typing import Any

import transformers

from .errors import CodeError
from .loop import Loop
from .pytorch.model import TorchModel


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
        dataset = self._trainer.train_dataset
        rows = len(dataset) if isinstance(dataset, Sized) else None
        self._loop = Loop(TorchModel(self._trainer.model, self._evaluate), self._rounds, rows)

    def on_step_end(self, *arguments: Any, **objects: Any) -> None:
        self._loop.step()

    def on_train_end(self, *arguments: Any, **objects: Any) -> None:
        self._loop.finish()

    def _evaluate_dataset(self) -> Any:
        """`trainer.evaluate` would write to the Trainer's history, and count towards its early stopping."""
        trainer = self._trainer
        only_loss = True if trainer.compute_metrics is None else None
        batches = trainer.get_eval_dataloader()
        return trainer.evaluation_loop(batches, description="Evaluation", prediction_loss_only=only_loss).metrics
