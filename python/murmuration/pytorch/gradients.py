"""Finds the moment in each step of a loop at which the rows are chosen, and no noise is on the gradients yet."""

from collections.abc import Callable
from typing import Any

import torch


def on_gradients(model: Any, action: Callable[[], None]) -> None:
    """Calls `action` before each gradient of the model is added to its parameter."""
    for parameter in model.parameters():
        if parameter.requires_grad:
            parameter.register_hook(torch.utils.hooks.unserializable_hook(lambda _: action()))
    _before_functional_calls(action)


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
