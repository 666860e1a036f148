"""Checks that the weights change only in steps of an optimizer, and that merged weights stay merged."""

from collections.abc import Sequence
from typing import Any

from ..errors import CodeError, warn
from .samples import differ, sample_of, spread

# A method may update weights by hand between its steps, as Reptile does, but hardly this often.
_MAX_UPDATES_BY_HAND = 1000
# Fewer can be the perturbations of SAM, or the end of an accumulation.
_UPDATES_AT_THE_END = 3

_UNCOUNTED = (
    "The weights change without a step of a torch.optim optimizer, so no round would end, and each site would train "
    "alone. Write the loop as `for epoch in run.epochs(N)`, whose rounds need no steps."
)


class WeightWatch:
    def __init__(self, parameters: Sequence[Any]) -> None:
        self.watched = spread(parameters)
        self._left = sample_of(self.watched)
        """As the last step or merge has left them."""
        self._before_merge: Any = None
        self._steps = 0
        self._changes: Any = 0
        """How often they were changed between two steps. A tensor, since reading it makes a GPU wait."""
        self._is_routine = False
        self._at_gradient: Any = None
        self._gradients = 0
        self._updates_by_hand = 0

    def expect_changes(self) -> None:
        """The optimizer itself changes the weights outside of its steps."""
        self._is_routine = True

    def on_gradient(self, counts_steps: bool) -> None:
        """To be called outside of steps, for each gradient of a watched parameter."""
        self._gradients += 1
        if self._gradients <= len(self.watched) or self._gradients % len(self.watched) or not counts_steps:
            return
        now = sample_of(self.watched)
        self._updates_by_hand += int(self._at_gradient is not None and bool(differ(now, self._at_gradient)))
        self._at_gradient = now
        if self._updates_by_hand >= _MAX_UPDATES_BY_HAND:
            raise CodeError(_UNCOUNTED)

    def before_step(self) -> None:
        now = sample_of(self.watched)
        own, self._before_merge = self._before_merge, None
        if own is not None and differ(self._left, own) and not differ(now, own):
            raise CodeError(
                "The script has put its own weights back after a merge, so each site would train alone. "
                "Do not load a copy of the weights within the loop."
            )
        self._steps += 1
        self._changes = differ(now, self._left).int() + (self._changes.to(now.device) if self._steps > 1 else 0)

    def after_step(self) -> None:
        self._left = sample_of(self.watched)
        self._gradients, self._updates_by_hand, self._at_gradient = 0, 0, None

    def before_merge(self) -> None:
        self._before_merge = sample_of(self.watched)
        self._judge_changes()

    def after_merge(self) -> None:
        self.after_step()

    def are_trained(self, counts_steps: bool) -> bool:
        """See Optimizing.are_weights_trained."""
        if self._updates_by_hand >= _UPDATES_AT_THE_END:
            raise CodeError(_UNCOUNTED)
        self._judge_changes()
        is_by_hand = not counts_steps and self._gradients > 0
        return self._is_routine or is_by_hand or not differ(sample_of(self.watched), self._left)

    def _judge_changes(self) -> None:
        """Changes after most steps belong to the method, as clipped weights and moving averages do."""
        steps, changes = self._steps, int(self._changes)
        self._steps, self._changes = 0, 0
        self._is_routine |= 2 * changes >= steps > 0
        if changes > 0 and not self._is_routine:
            warn(
                "The script has changed its weights outside of a step of its optimizer. If it has loaded earlier ones, "
                "such as a checkpoint, that has undone what the other sites have learned since."
            )
