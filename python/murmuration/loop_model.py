"""What a loop needs of the model of a framework."""

from collections.abc import Mapping, Sequence
from contextlib import AbstractContextManager
from typing import Any, Protocol

from .tensors import Weights


class LoopModel(Protocol):
    @property
    def shapes(self) -> Mapping[str, tuple[int, ...]]:
        """The tensors that are exchanged."""

    def facts(self) -> Mapping[str, Any]:
        """Returns further fields of the result of `start`, such as the digest of the frozen tensors."""

    def weights(self) -> Weights:
        """Returns the tensors that are exchanged. They may share their memory with the model."""

    def local_weights(self) -> Weights:
        """Returns the tensors that are trained, but stay at this site."""

    def own_constants(self) -> Weights:
        """Returns this site's values of the tensors that never change, and that the pulled file lacks."""

    def as_pulled(self, pulled: Weights) -> AbstractContextManager[Sequence[str]]:
        """Within it, the model is as it was built, and has loaded these tensors. It names what else that has undone."""

    def set_weights(self, weights: Weights) -> None:
        """Copies exchanged or local tensors into the model."""

    def evaluate(self) -> Any:
        """Returns the metrics of the present weights, and changes nothing that the training depends on."""


class Optimizing(Protocol):
    """The optimizers and schedules of a loop."""

    def state(self) -> Any:
        """Returns what state.py can encode."""

    def restore(self, state: Any) -> None: ...

    def skip(self, rounds: int) -> None:
        """Moves the schedules on by rounds that this site has missed."""

    def exchanging(self) -> None:
        """Notes that a round is over, and that other weights are about to be set."""

    def exchanged(self) -> None:
        """Notes that the weights of the next round are set."""

    def are_weights_trained(self, counts_steps: bool) -> bool:
        """Tells at the end of the loop whether its last step has left the present weights.

        If rounds count steps, it raises CodeError for a loop that has gone on training without counted ones.
        """
