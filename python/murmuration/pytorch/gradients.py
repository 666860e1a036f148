"""Finds the moment in each step of a loop at which the rows are chosen, and no noise is on the gradients yet."""

from collections.abc import Callable, Sequence
from typing import Any

import torch


def before_gradients(model: Any, optimizers: Sequence[Any], action: Callable[[], None]) -> None:
    """Calls `action` once in each step: with the first gradient of the model, or else before an optimizer steps."""
    is_due = True

    def act(*_: object) -> None:
        nonlocal is_due
        if is_due:
            is_due = False
            action()

    def on_step_end(*_: object) -> None:
        nonlocal is_due
        is_due = True

    for parameter in model.parameters():
        if parameter.requires_grad:
            parameter.register_hook(torch.utils.hooks.unserializable_hook(act))
    _before_functional_calls(act)
    for optimizer in optimizers:
        optimizer.register_step_pre_hook(act)
        optimizer.register_step_post_hook(on_step_end)


def _before_functional_calls(action: Callable[[], None]) -> None:
    """torch.func computes the gradients of tensors that stand in for the parameters, whose hooks do not run."""
    # The script may have imported the public function already, which calls this one.
    original = torch.nn.utils.stateless._functional_call
    is_compiling = getattr(getattr(torch, "compiler", None), "is_compiling", lambda: False)

    def call(*arguments: Any, **named: Any) -> Any:
        if not is_compiling() and torch.is_grad_enabled():
            action()
        return original(*arguments, **named)

    torch.nn.utils.stateless._functional_call = call
