"""Differential privacy for a PyTorch loop, on the budget of the Model. See ADR 146."""

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any, Literal

from ..connection import is_in_pod
from ..errors import CodeError, log, warn
from ..loop import Loop
from ..script import settings

if TYPE_CHECKING:
    from .loader import PrivateLoader

# What `learning.privacy` gives with an epsilon of 3 and its defaults.
_TERMS_ALONE = {"noiseMultiplier": 1.2296, "countNoise": 8.519, "clip": 1.0, "samplingRate": 0.02}

# The rows that a step needs for each unit of the noise multiplier, which grows with the sampling rate.
_ROWS_PER_NOISE = 8
_TOO_NOISY = (
    "This site has so few rows that its steps are mostly noise. All sites count the same, so this one can ruin "
    "the model of all. Use more rows, raise epsilon of learning.privacy, or train without this site."
)

_loaders: list["PrivateLoader"] = []


def private(
    model: Any,
    optimizer: Any,
    dataset: Any,
    *,
    public_evaluation: bool = False,
    collate_fn: Callable[[list[Any]], Any] | None = None,
    loss_reduction: Literal["mean", "sum"] = "mean",
    batch_first: bool = True,
    max_batch_size: int | None = None,
) -> "PrivateLoader":
    """Returns the loader of the private rows, and makes each step of the optimizer one of DP-SGD. It needs Opacus.

    Call it before `join`. Each batch needs one `backward` and one `optimizer.step()`. The noise, the clip, the sampling
    rate and the number of steps come from the Model's `learning.privacy`.

    `public_evaluation` declares that the `evaluate` of `join` reads only public rows. Otherwise it is never called.
    `loss_reduction` says how the loss combines the rows of a batch. `batch_first` is false if they are the second
    dimension of the inputs.

    A step with more rows than `max_batch_size` comes as several batches, and only the last one changes the weights.
    By default, a batch has up to 256 rows, and fewer if the gradients of its rows would need more than 256 MiB.

    Outside a training pod, the steps have noise too, but nothing counts them.
    """
    if Loop.joined is not None or _loaders:
        raise CodeError("Call murmuration.private once, before murmuration.join.")
    if loss_reduction not in ("mean", "sum"):
        raise CodeError(f'loss_reduction is {loss_reduction!r}. Give "mean" or "sum".')
    if max_batch_size is not None and max_batch_size < 1:
        raise CodeError(f"max_batch_size is {max_batch_size!r}. Give a whole number of at least 1.")
    from .checks import check_single_process
    from .loader import PrivateLoader
    from .steps import PrivateSteps

    check_single_process()
    terms = _terms()
    steps = PrivateSteps(model, optimizer, terms, dataset, loss_reduction, batch_first)
    if len(dataset) < terms.get("minRows", 0):
        raise CodeError(
            f"data.minRows is {terms['minRows']:.0f}, but this site has fewer rows, and its noise could ruin the model "
            "of all. Add rows, or agree on a lower minimum."
        )
    if steps.sampling_rate * len(dataset) < _ROWS_PER_NOISE * terms["noiseMultiplier"]:
        warn(_TOO_NOISY)
    _loaders.append(PrivateLoader(dataset, steps, collate_fn, bool(public_evaluation), max_batch_size))
    return _loaders[0]


def take_loader() -> "PrivateLoader | None":
    """Returns the loader that `private` has made for the next `join`."""
    return _loaders.pop() if _loaders else None


def _terms() -> Mapping[str, float]:
    if not is_in_pod():
        log("There is no validator, so the steps have the noise of an epsilon of 3, and no budget limits them.")
        return _TERMS_ALONE
    terms = settings().privacy
    if terms is None:
        raise CodeError(
            "The script calls murmuration.private, but the Model has no learning.privacy, which sets the noise. "
            "Train under a new name with --privacy epsilon=3."
        )
    if "countNoise" not in terms:
        raise CodeError("murmuration.private needs a validator of release 0.7.0 or later. Upgrade the operator.")
    return terms
