"""Joins a PyTorch loop to the training. PyTorch is imported only when one of these functions is called."""

import os
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence, Sized
from typing import Any

from ..errors import CodeError
from ..loop import Loop
from ..privacy import take_loader
from ..session import Start
from .optimizers import check_parameters, is_of_opacus, plain_optimizer


class Run:
    """A loop that has joined the training."""

    def __init__(self, loop: Loop, private_epoch: int | None = None) -> None:
        """`private_epoch` is the length of the loader of `private`."""
        self._loop = loop
        self._private_epoch = private_epoch
        self._has_rows = loop.rows is not None
        self._epochs = 0
        self._done_epochs = 0
        self._has_begun_round = False
        self._is_placed = False
        """Whether the script has asked where it is. It then finds its own place after a restart."""

    @property
    def round(self) -> int:
        """The present round, counted from 1. It survives restarts of the pod."""
        self._is_placed = True
        return self._loop.round

    @property
    def steps(self) -> int:
        """The number of optimizer steps so far. Schedules should follow it, since it survives restarts of the pod."""
        self._is_placed = True
        return self._loop.steps

    @property
    def settings(self) -> Start:
        """The partition, the seed and the config."""
        return self._loop.start

    def shard(self, dataset: Any) -> Any:
        """Returns this validator's part of a dataset that all validators have: one of every `settings.of` rows."""
        from .shards import shard_of

        shard, rows = shard_of(dataset, self.settings.index, self.settings.of)
        # The first dataset is taken to be the one for training. A later one is usually held out.
        if not self._has_rows:
            self._loop.rows = rows
        self._has_rows = True
        return shard

    def epochs(self, epochs: int | Iterable[Any], local_epochs: int = 1) -> Iterator[Any]:
        """Yields the epochs of a loop, and makes each round `local_epochs` of them. `epochs` is a number or a range.

        So all sites train until the end, however many rows they have. A restarted pod skips the epochs that are done.
        With `private`, a round is always the steps that the validator has leased for it.
        """
        loop = self._loop
        if self._private_epoch is not None:
            yield from self._private_epochs(epochs, local_epochs, self._private_epoch)
            return
        numbers = range(epochs) if isinstance(epochs, int) else epochs
        loop.count_epochs(local_epochs, len(numbers) if isinstance(numbers, Sized) else None)
        for epoch in numbers:
            number, self._epochs = self._epochs, self._epochs + 1
            if loop.is_over:
                return
            if number < loop.first_epoch:
                if loop.repeats_epoch():
                    yield epoch
                continue
            loop.resume()
            self._has_begun_round = True
            yield epoch
            self._has_begun_round = not loop.end_epoch(number)

    def finish(self) -> None:
        """Says that the loop has ended. It returns when the run is over, and the model then has the best weights."""
        self._loop.finish(self._has_begun_round)

    def _private_epochs(self, epochs: int | Iterable[Any], local_epochs: int, length: int) -> Iterator[Any]:
        if local_epochs != 1:
            raise CodeError("With privacy, a round is its leased steps. Remove local_epochs, and set --local-steps.")
        if self._epochs == 0:
            self._loop.resume()
            self._done_epochs = self._loop.steps // length
        for epoch in range(epochs) if isinstance(epochs, int) else epochs:
            self._epochs += 1
            if self._loop.is_over:
                return
            if self._epochs > self._done_epochs:
                yield epoch

    def _before_step(self) -> None:
        self._loop.before_step(may_replay=not self._is_placed)


def join(
    model: Any,
    optimizer: Any,
    *,
    evaluate: Callable[[], Mapping[str, Any] | float | None],
    rounds: int | None = None,
    rows: int | None = None,
    local: Sequence[Any] = (),
    keep: Sequence[Any] = (),
    shared: Sequence[Any] = (),
    predict: Callable[..., Any] | None = None,
    validation: tuple[Any, Any] | None = None,
) -> Run:
    """Waits for the first round. Weights are then exchanged by `run.epochs`, or after `learning.localSteps` steps.

    `evaluate()` measures `model` on this validator's held-out rows, and returns a loss or metrics. It runs in eval mode
    and without gradients. The training ends with the loop, or after `rounds` rounds. `rows` is the number of this
    validator's training rows, by which it counts in the average.

    `optimizer` may be a list. Then the steps of the last one count, so put last the one that steps last.

    `local` names what stays at this site: modules, classes of modules, or patterns such as "head.*". `keep` has objects
    with a `state_dict` that a replaced pod gets back, such as a GradScaler. Optimizers and schedulers always are.
    `shared` names frozen tensors that will change, in the same way as `local`.

    With `predict`, the Model answers requests. It is the model itself, or a function from a batch of inputs to outputs
    that calls it. In a serving pod, `join` answers those requests and never returns. `validation` has inputs for it
    and their classes, on which this site judges the changes of other owners.

    Outside a training pod, the loop trains alone.
    """
    from .model import TorchModel, without_opacus
    from .optimizing import TorchOptimizing
    from .predictor import scoring, serve_if_asked
    from .steps import count_steps

    given = [] if optimizer is None else optimizer if isinstance(optimizer, list | tuple) else [optimizer]
    optimizers = [plain_optimizer(one) for one in given]
    # With a plain optimizer, release 0.5.0 has stored the names of the wrapper, and such runs must go on.
    if any(is_of_opacus(one) for one in given):
        model = without_opacus(model)
    exchanged = TorchModel(model, evaluate, local, shared, serve_if_asked(model, predict))
    check_parameters(model, optimizers)
    optimizing = TorchOptimizing(model, exchanged.parameters(), optimizers, keep)
    loader = take_loader()
    guarded = exchanged if loader is None else loader._guard(exchanged, model, optimizers)
    loop = Loop(guarded, optimizing, rounds, rows, score=scoring(model, exchanged, predict, validation))
    if loader is not None:
        loader._follow(loop, optimizing.schedulers_of)
    run = Run(loop, None if loader is None else len(loader))
    count_steps(model, optimizers, optimizing, loop, run._before_step)
    return run


def load(model: Any, path: str | os.PathLike[str], *, check_frozen: bool = True, site: str | None = None) -> None:
    """Loads what `murmur pull` has written into a PyTorch model. `path` is model.safetensors or its folder.

    The file has only the tensors that were exchanged. The other parameters must be those of the training, which is
    checked unless `check_frozen` is false. If the file is refused, the model stays as it was. If the training had local
    tensors, `site` names the validator whose ones are loaded.
    """
    from .model import load_into

    load_into(model, path, check_frozen, site)
