"""Refuses the ways in which private rows would reach the weights without noise."""

import inspect
import os
import traceback
from typing import Any

import torch
from opacus.validators import ModuleValidator

from ..errors import CodeError
from ..pytorch.model import tensors_of


def check_single_process() -> None:
    if int(os.environ.get("WORLD_SIZE", "1")) > 1:
        raise CodeError("murmuration.private cannot be used with torchrun. Train with --processes 1.")


def check_layers(model: Any) -> None:
    if not isinstance(model, torch.nn.Module):
        raise CodeError(f"private needs a torch.nn.Module, and got {type(model).__name__}.")
    for name, module in model.named_modules():
        layer = f"The layer {name or 'at the top'} ({type(module).__name__})"
        if hasattr(module, "autograd_grad_sample_hooks"):
            raise CodeError("The model is wrapped by Opacus already. Remove make_private, which private replaces.")
        # Opacus overlooks one that is frozen, or has no parameters.
        if isinstance(module, torch.nn.modules.batchnorm._BatchNorm):
            raise CodeError(f"{layer} mixes the rows of a batch. For privacy, use GroupNorm or LayerNorm instead.")
        is_trained = any(one.requires_grad for one in module.parameters(recurse=False))
        validate = ModuleValidator.VALIDATORS.get(type(module))
        if is_trained and validate is not None and validate(module):
            raise CodeError(
                f"{layer} cannot be trained with Opacus. Before you make the optimizer, replace it with "
                "model = opacus.validators.ModuleValidator.fix(model)."
            )
        if is_trained and next(module.buffers(), None) is not None:
            raise CodeError(f"{layer} has both trainable parameters and buffers, which Opacus refuses. Separate them.")


def check_optimizer(model: Any, optimizer: Any) -> None:
    """One clip must cover all that a row changes, so the optimizer has exactly the trainable parameters."""
    trained = {id(one) for group in optimizer.param_groups for one in group["params"] if one.requires_grad}
    trainable = {name: one for name, one in model.named_parameters() if one.requires_grad}
    for name, parameter in trainable.items():
        if id(parameter) not in trained:
            raise CodeError(
                f"With privacy, one optimizer trains all parameters, but it lacks {name}. Add or freeze it."
            )
        if parameter.dtype not in (torch.float32, torch.float64):
            raise CodeError(f"The parameter {name} is {parameter.dtype}, which is too coarse to clip. Use float32.")
    if len(trained) > len(trainable):
        raise CodeError("The optimizer trains a tensor outside the model, which would get no noise. Put it inside.")


def check_no_scaler() -> None:
    """Call it within a step. A scaler skips one whose row overflows, and with it the noise, which reveals that row."""
    for frame, _ in traceback.walk_stack(inspect.currentframe()):
        if frame.f_code.co_filename.endswith("grad_scaler.py") and frame.f_locals["self"].is_enabled():
            raise CodeError(
                "With privacy, a GradScaler cannot be used, since the steps that it skips would reveal rows. "
                "Remove it. For mixed precision, use torch.autocast with torch.bfloat16."
            )


def check_untrained(model: Any, optimizer: Any) -> None:
    """The first weights are sent as they are. This finds only the most obvious way in which rows get into them."""
    if any(one.grad is not None for one in model.parameters()) or _has_stepped(optimizer):
        raise CodeError(
            "The model has been trained before murmuration.join, and its first weights would be sent without noise. "
            "Remove those steps. Load weights that were trained on public rows from a file instead."
        )


def _has_stepped(optimizer: Any) -> bool:
    """Adagrad has a state from the start."""
    return any(state and state.get("step", 1) != 0 for state in optimizer.state.values())


class Unchanged:
    """A copy of the trainable parameters and the buffers, as the last private step or merge has left them."""

    def __init__(self, model: Any) -> None:
        self._model = model
        self._copies: dict[str, Any] = {}

    def note(self) -> None:
        self._copies = {name: one.detach().clone() for name, one in self._tensors().items()}

    def check(self) -> None:
        now = self._tensors()
        for name in sorted(now.keys() | self._copies.keys()):
            if name not in now or name not in self._copies:
                raise CodeError(f"With privacy, {name} cannot be frozen, unfrozen or added after murmuration.join.")
            if not _is_equal(now[name].detach(), self._copies[name]):
                raise CodeError(
                    f"The tensor {name} has changed outside of a private step, so it may reveal rows, and is not sent. "
                    "Remove what changes it, such as a second optimizer, running statistics or a loaded checkpoint."
                )

    def _tensors(self) -> dict[str, Any]:
        tensors = tensors_of(self._model).items()
        return {name: one for name, one in tensors if one.requires_grad or not isinstance(one, torch.nn.Parameter)}


def _is_equal(tensor: Any, copy: Any) -> bool:
    copy = copy.to(tensor)
    return bool(tensor.shape == copy.shape and (tensor.equal(copy) or tensor.allclose(copy, 0, 0, equal_nan=True)))
