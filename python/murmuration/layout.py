"""Chooses the tensors that a run exchanges. All others must stay as they are, or the run begins again with them."""

import json
import os
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import NoReturn

from .connection import Connection, is_in_pod
from .errors import CodeError, warn
from .merging import MARKS
from .ranks import ranks_of_process
from .script import restart, script_session, settings

_ADOPTED = "MURMURATION_ADOPTED_TENSORS"
"""The names of the tensors that have changed in an earlier process, as JSON."""


@dataclass(frozen=True)
class KnownTensors:
    """The names of those that the Model has so far. They are fixed by an agreement, or by `architecture.from`."""

    names: Sequence[str] = ()
    is_fixed: bool = False


@dataclass(frozen=True)
class Layout:
    names: frozenset[str]
    has_marks: bool
    """Whether constants are told from what is learned. That needs exact sums, and a tensor for the marks."""
    adopted: frozenset[str]
    """The names that are there only since their tensors have changed."""

    def facts(self) -> dict[str, int]:
        """Returns fields of the result of `start`. By them, the validator knows that the rounds count anew."""
        return {"adopted": len(self.adopted)} if self.adopted else {}


def choose_layout(
    present: Collection[str], needed: Collection[str], usual: Collection[str], known: Collection[str]
) -> Layout:
    """A Model keeps the tensors that it is `known` to have, if they are `present` and include the `needed` ones.

    Otherwise it gets these and the `usual` ones.
    """
    kept, default = set(known) - {MARKS}, {*needed, *usual}
    adopted = changed_before() & set(present)
    if kept and set(needed) <= kept <= set(present) and adopted <= kept:
        return Layout(frozenset(kept), MARKS in known, frozenset(kept - default))
    if adopted:
        warn(
            f"The tensor {min(adopted)} was frozen, and has changed, so the training has begun again and merges it. "
            f"To spare that, name it in shared, as in shared=[{_pattern(adopted)!r}]."
        )
    return Layout(frozenset(default | adopted), True, frozenset(adopted - default))


def changed_before() -> set[str]:
    """Returns the tensors for which this script has started again."""
    return set(json.loads(os.environ.get(_ADOPTED, "[]")))


def known_tensors() -> KnownTensors:
    """Returns those of the Model so far. All ranks must call it, once they have the settings."""
    if not is_in_pod():
        return KnownTensors()
    ranks = ranks_of_process()
    answer = ranks.share(Connection().request("GET", "tensors") if ranks.is_first else None)
    known = json.loads(answer or "{}")
    return KnownTensors(known.get("names", ()), known.get("fixed", False))


def adopt(changed: Collection[str], sizes: Mapping[str, int], layout: Layout, known: KnownTensors) -> NoReturn:
    """Starts the script again with further tensors, if that can work. `sizes` has all tensors that it could exchange.

    The second time it takes all that fit, since layers are often thawed one after another.
    """
    start = settings()
    can_restart = is_in_pod() and ranks_of_process().is_alone
    if known.is_fixed or start.privacy is not None or not can_restart:
        renew = " Then make a new Model, or agree on one." if known.is_fixed else ""
        raise CodeError(
            f"The tensor {min(changed)} was frozen, and has changed or become trainable, but it is not exchanged. "
            f"Give join or Join shared=[{_pattern(changed)!r}] to merge it, or local to keep it at its site.{renew}"
        )
    takes_all = layout.adopted and sum(sizes.values()) <= script_session().max_weights
    names = sorted({*(sizes.keys() - layout.names if takes_all else changed), *layout.adopted})
    restart(f"The frozen tensor {min(changed)} has changed", **{_ADOPTED: json.dumps(names)})


def _pattern(names: Collection[str]) -> str:
    """One that covers all these names, such as `backbone.*`."""
    return min(names) if len(names) == 1 else f"{os.path.commonprefix(list(names))}*"  # noqa: RUF071
