"""Brings a restarted script back to its place in a loop that only the script itself can move.

Such a loop begins with its first step. So its steps are repeated, and their result is discarded. For example, a script
that was killed in epoch 17 computes 16 epochs again, and then gets the weights and the optimizer that it had.
"""

from typing import Any

from .errors import log, warn
from .tensors import Weights

BEGINS_ANEW = "MURMURATION_LOOP_BEGINS_ANEW"
"""Set for a script whose loop has no steps left at that place. It keeps only its local tensors."""

REPEATS_EPOCHS = "MURMURATION_LOOP_REPEATS_EPOCHS"
"""Set for a script that cannot skip the epochs that are done, since one of them makes an optimizer."""

# The others wait meanwhile, and the round itself must still fit into its time.
_SHARE_OF_TIMEOUT = 0.4


class Resume:
    """The state that the last process has left, until the loop takes it."""

    def __init__(self, state: Any, weights: Weights, timeout_seconds: float) -> None:
        self.state = state
        self.weights = {name: tensor.copy() for name, tensor in weights.items()}
        """Those of the round. Even a forward pass changes the statistics of BatchNorm."""
        self.is_replaying = False
        self._timeout_seconds = timeout_seconds
        self._steps_left = 0

    @property
    def has_time_to_replay(self) -> bool:
        return bool(self.state["seconds"] <= _SHARE_OF_TIMEOUT * self._timeout_seconds)

    def is_worth_replaying(self) -> bool:
        if not self.has_time_to_replay:
            warn(
                "A replaced pod has begun its loop again, with its earlier optimizer, since repeating its steps would "
                "take too long. Write the loop as `for epoch in run.epochs(N)`, which goes on where it was."
            )
            return False
        return True

    def begin_replay(self) -> None:
        self.is_replaying = True
        self._steps_left = self.state["position"]
        log(f"The loop repeats {self._steps_left} steps to get back to its place. run.epochs would spare that.")

    def replay_step(self) -> bool:
        """Returns whether it was the last one to repeat."""
        self._steps_left -= 1
        return self._steps_left <= 0
