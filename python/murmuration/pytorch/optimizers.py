"""Checks that the optimizers of a loop train the weights that are exchanged, and nothing in their place."""

from collections.abc import Sequence
from typing import Any

from ..errors import CodeError, warn


def plain_optimizer(optimizer: Any) -> Any:
    """Returns the optimizer without the wrappers of Accelerate and Opacus, which have no hooks of their own."""
    plain = _layers_of(optimizer)[-1]
    if not hasattr(plain, "register_step_post_hook"):
        raise CodeError(f"join needs an optimizer of PyTorch 2.0 or newer, and got {type(optimizer).__name__}.")
    refuse_own_weights(plain)
    return plain


def is_of_opacus(optimizer: Any) -> bool:
    return any(hasattr(layer, "original_optimizer") for layer in _layers_of(optimizer))


def _layers_of(optimizer: Any) -> list[Any]:
    inner = getattr(optimizer, "optimizer", getattr(optimizer, "original_optimizer", optimizer))
    return [optimizer] if inner is optimizer else [optimizer, *_layers_of(inner)]


def refuse_own_weights(optimizer: Any) -> None:
    """A schedule-free optimizer has the methods `train` and `eval`, with which it switches between its weights."""
    plain = _layers_of(optimizer)[-1]
    if callable(getattr(plain, "eval", None)):
        raise CodeError(
            f"{type(plain).__name__} keeps its own copy of the weights, which would undo each merge. "
            "Use an optimizer such as AdamW."
        )


def check_parameters(model: Any, optimizers: Sequence[Any]) -> None:
    """Parameters outside the model may be local on purpose, so they get only a warning."""
    trained = {id(one) for optimizer in optimizers for group in optimizer.param_groups for one in group["params"]}
    outside = trained - {id(parameter) for parameter in model.parameters()}
    if optimizers and outside == trained:
        raise CodeError("The optimizer has no parameter of the model. Pass join the model that the optimizer trains.")
    if outside:
        warn(
            f"The model lacks {len(outside)} of the optimizer's {len(trained)} tensors, so these are not exchanged, "
            "and the pulled file lacks them. Pass join a torch.nn.ModuleDict of all modules, "
            "and name in local those that are to stay at their site."
        )
