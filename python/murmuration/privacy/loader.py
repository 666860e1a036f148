"""The only source of batches for which the optimizer steps. It draws one only while the round has a leased step."""

import math
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import torch

from ..errors import CodeError, warn
from ..loop import Loop
from ..loop_model import LoopModel
from .checks import check_untrained
from .entropy import poisson_sample
from .model import PrivateModel
from .steps import ONE_STEP, PrivateSteps

_MAX_ROWS = 256
_MAX_GRADIENT_BYTES = 256 * 2**20
_NOT_EVALUATED = (
    "Nothing is evaluated, since figures of private rows would reveal them, so the last version is the best. "
    "If evaluate reads only public rows, pass public_evaluation=True to murmuration.private."
)


class PrivateLoader:
    """A pass has 1 / samplingRate steps, whatever the number of rows. It ends early when the run does."""

    def __init__(
        self,
        dataset: Any,
        steps: PrivateSteps,
        collate: Callable[[list[Any]], Any] | None,
        public_evaluation: bool,
        max_rows: int | None,
    ) -> None:
        self.dataset = dataset
        self._public_evaluation = public_evaluation
        self._steps = steps
        self._collate = collate or torch.utils.data.default_collate
        row_bytes = sum(one.numel() * one.element_size() for one in steps.model.parameters() if one.requires_grad)
        self._max_rows = max_rows or max(1, min(_MAX_ROWS, _MAX_GRADIENT_BYTES // max(1, row_bytes)))
        self._parts: list[list[int]] = []
        """The rows of the batches that the present step still needs."""
        self._loop: Loop | None = None
        self._schedulers: Callable[[], Sequence[Any]] = list

    def __len__(self) -> int:
        return round(1 / self._steps.sampling_rate)

    def __iter__(self) -> Iterator[Any]:
        loop, steps = self._loop, self._steps
        if loop is None:
            raise CodeError("Call murmuration.join before you draw a batch from murmuration.private.")
        if not torch.is_grad_enabled():
            raise CodeError("The batches of murmuration.private are only for training. Evaluate on public rows.")
        # Repeating steps to get back to a place would train on private rows without a lease.
        loop.before_step(may_replay=False)
        for _ in range(len(self) - loop.steps % len(self)):
            if loop.is_over:
                return
            self._parts = self._parts or self._draw()
            while self._parts:
                rows = self._parts.pop()
                # The script must do the same for an empty batch as for any other, and many layers fail on one.
                batch = self._collate([self.dataset[row] for row in rows or [0]])
                if bool(self._parts) != steps.is_partial:
                    _hold(self._schedulers(), bool(self._parts))
                steps.begin(len(rows), is_partial=bool(self._parts))
                yield batch
                if steps.has_batch:
                    raise CodeError(
                        f"A batch got no step, as in gradient accumulation or with a GradScaler. {ONE_STEP}"
                    )

    def _draw(self) -> list[list[int]]:
        """The script can count its batches, so their number follows from the noisy count."""
        steps = self._steps
        rows = poisson_sample(len(self.dataset), steps.sampling_rate)
        expected = max(steps.counts.add(len(rows)), steps.counts.usual)
        parts = max(1, math.ceil(expected / self._max_rows))
        return [rows[at::parts] for at in range(parts)]

    def _guard(self, exchanged: LoopModel, model: Any, optimizers: Sequence[Any]) -> LoopModel:
        """For `join`. The result confirms the noise to the validator."""
        steps = self._steps
        if model is not steps.model or list(optimizers) != [steps.optimizer]:
            raise CodeError("Give murmuration.join the same model and the same one optimizer as murmuration.private.")
        check_untrained(model, steps.optimizer)
        steps.unchanged.note()
        if not self._public_evaluation:
            warn(_NOT_EVALUATED)
        return PrivateModel(exchanged, {**steps.terms, "publicEvaluation": self._public_evaluation}, steps.unchanged)

    def _follow(self, loop: Loop, schedulers_of: Callable[[Any], Sequence[Any]]) -> None:
        self._loop = loop
        self._schedulers = lambda: schedulers_of(self._steps.optimizer)


def _hold(schedulers: Sequence[Any], is_held: bool) -> None:
    """A script steps its scheduler after each batch, but a schedule counts whole steps."""
    for scheduler in schedulers:
        if is_held:
            scheduler.step = _stand_still
        else:
            vars(scheduler).pop("step", None)


def _stand_still(*_: object, **__: object) -> None:
    pass
