"""Keeps optimizers that have their own copy of the weights from undoing each merge.

MADGRAD computes the weights from its copy of the first ones, and Lookahead pulls them back to its slow ones. Such a
copy is recognized by being equal to the weights when it first appears. It is then moved as far as a merge moves them.
"""

from collections.abc import Iterable
from typing import Any

import torch
from torch.utils.weak import WeakIdKeyDictionary

from .samples import differ, sample_of, spread

# If all weights are 0, a moment that begins at 0 looks the same, so only the name can tell.
_USUAL_NAMES = ("x0", "p0", "slow", "master")

_COPIES: Any = WeakIdKeyDictionary()
"""The optimizers with copies of a parameter, and the keys of these in their state."""


def shift_copies(parameter: Any, new_weights: Any) -> None:
    """To be called without gradients, before the parameter gets these weights."""
    for optimizer, key in _COPIES.get(parameter, ()):
        copy = optimizer.state.get(parameter, {}).get(key)
        if _fits(copy, parameter):
            change = torch.from_numpy(new_weights).to(parameter.device) - parameter.float()
            copy.add_(change.reshape(copy.shape).to(copy))


class CopyFinder:
    """Looks at the keys that are new in the state of an optimizer."""

    def __init__(self, optimizer: Any) -> None:
        self._optimizer = optimizer
        self._parameters = [one for group in optimizer.param_groups for one in group["params"] if one.requires_grad]
        self._watched = spread(self._parameters)
        self._seen: set[Any] = set()
        self._before: list[Any] | None = None
        self.keys: list[Any] = []

    def before_step(self) -> None:
        self.look()
        # Optimizers make their state in their first step.
        self._before = None if self._seen else [sample_of([one]) for one in self._watched]

    def look(self) -> None:
        states = [self._optimizer.state.get(one, {}) for one in self._watched]
        for key in {key for state in states for key in state} - self._seen:
            self._seen.add(key)
            places = [at for at, state in enumerate(states) if _fits(state.get(key), self._watched[at])]
            now = sample_of([self._watched[at] for at in places])
            before = now if self._before is None or not places else torch.cat([self._before[at] for at in places])
            found = sample_of([states[at][key] for at in places]).to(now.device)
            is_telling = found.any() or any(name in str(key) for name in _USUAL_NAMES)
            if places and is_telling and not (differ(found, now) and differ(found, before)):
                self.adopt([key])

    def adopt(self, keys: Iterable[Any]) -> None:
        """Takes these keys for copies. After a restart, they can no longer be recognized."""
        for key in (one for one in keys if one not in self.keys):
            self.keys.append(key)
            for parameter in self._parameters:
                _COPIES.setdefault(parameter, []).append((self._optimizer, key))


def _fits(value: Any, parameter: Any) -> bool:
    return isinstance(value, torch.Tensor) and value.is_floating_point() and value.shape == parameter.shape
