"""Turns the steps of the script's own optimizer into those of DP-SGD. Opacus computes and clips the gradients."""

import functools
import types
import warnings
from collections.abc import Mapping
from typing import Any

import torch
from opacus import GradSampleModule
from opacus.optimizers import DPOptimizer

from ..errors import CodeError, log
from ..pytorch.optimizers import plain_optimizer
from .checks import Unchanged, check_layers, check_no_scaler, check_optimizer
from .counts import NoisyCounts
from .entropy import with_noise

ONE_STEP = "With privacy, each batch of murmuration.private needs exactly one backward and one optimizer.step()."


class _SecretNoise(DPOptimizer):  # type: ignore[misc]
    def add_noise(self) -> None:
        for one in self.params:
            one.grad = with_noise(one.summed_grad, self.noise_multiplier * self.max_grad_norm).view_as(one)


class PrivateSteps:
    """The model and the optimizer stay the objects of the script, and get hooks. No error names a figure of a batch."""

    def __init__(
        self, model: Any, optimizer: Any, terms: Mapping[str, float], dataset: Any, reduction: str, batch_first: bool
    ) -> None:
        if isinstance(dataset, torch.utils.data.IterableDataset) or not hasattr(dataset, "__getitem__"):
            found = type(dataset).__name__
            raise CodeError(f"private draws rows by their index, and got a {found}. Give it a map-style Dataset.")
        if len(dataset) == 0:
            raise CodeError("The dataset of murmuration.private has no rows. Check where this site reads them.")
        check_layers(model)
        self.model = model
        self.optimizer = plain_optimizer(optimizer)
        check_optimizer(model, self.optimizer)
        self.sampling_rate = terms["samplingRate"]
        self.counts = NoisyCounts(terms["countNoise"])
        self.unchanged = Unchanged(model)
        # Opacus has such a hook on the first layer, whose input needs no gradient.
        warnings.filterwarnings("ignore", "Full backward hook is firing")
        GradSampleModule(model, batch_first=batch_first, loss_reduction=reduction)
        self._private = _SecretNoise(
            self.optimizer,
            noise_multiplier=terms["noiseMultiplier"],
            max_grad_norm=terms["clip"],
            expected_batch_size=1,
            loss_reduction=reduction,
        )
        self._rows: int | None = None
        """Those of the batch that waits for its step."""
        self.is_partial = False
        """Whether further batches of the same step follow the last one."""
        self._wrap_step()
        self.optimizer.register_step_pre_hook(self._before)
        self.optimizer.register_step_post_hook(lambda *_: self.unchanged.note())

    @property
    def terms(self) -> dict[str, float]:
        """Those that the steps really have."""
        noise = {"noiseMultiplier": self._private.noise_multiplier, "clip": self._private.max_grad_norm}
        return {**noise, "countNoise": self.counts.deviation, "samplingRate": self.sampling_rate}

    @property
    def has_batch(self) -> bool:
        return self._rows is not None

    def begin(self, rows: int, is_partial: bool) -> None:
        """Allows one call of `step`. With 0 rows, the batch has one that only stands in, and counts for nothing."""
        self._clear(keeps_sum=self.is_partial)
        self._rows, self.is_partial = rows, is_partial

    def _wrap_step(self) -> None:
        """A partial batch must not reach the optimizer or its hooks, which would count a step."""
        whole = self.optimizer.step

        @functools.wraps(whole)
        def step(optimizer: Any, *arguments: Any, **named: Any) -> Any:
            check_no_scaler()
            if not self.is_partial:
                return whole(*arguments, **named)
            self._take_batch((optimizer, *arguments), named)
            self._private.clip_and_accumulate()
            return self._clear(keeps_sum=True)

        # A scheduler wraps it again, and expects a method.
        self.optimizer.step = types.MethodType(step, self.optimizer)

    def _before(self, _: Any, arguments: tuple[Any, ...], named: Mapping[str, Any]) -> None:
        self._take_batch(arguments, named)
        self._private.expected_batch_size = self.counts.usual
        self._private.pre_step()
        for one in self._private.params:
            one.grad_sample = one.summed_grad = None

    def _take_batch(self, arguments: tuple[Any, ...], named: Mapping[str, Any]) -> None:
        rows, self._rows = self._rows, None
        if rows is None:
            raise CodeError(f"The optimizer has stepped without a new batch. {ONE_STEP}")
        if any(one is not None for one in (*arguments[1:], *named.values())):
            raise CodeError("With privacy, optimizer.step takes no closure, whose gradients would have no noise.")
        self.unchanged.check()
        check_optimizer(self.model, self.optimizer)
        self._prepare_gradients(rows)

    def _prepare_gradients(self, rows: int) -> None:
        trainable = {name: one for name, one in self.model.named_parameters() if one.requires_grad}
        if all(one.grad is None and one.grad_sample is None for one in trainable.values()):
            raise CodeError(f"The optimizer has stepped without gradients. {ONE_STEP}")
        for name, one in trainable.items():
            one.grad_sample = _of_rows(name, one, max(rows, 1))
        # One row that is not finite would spoil the sum, and thereby show that it was drawn.
        finite = [one.grad_sample.unsqueeze(-1).flatten(1).isfinite().all(1).cpu() for one in trainable.values()]
        counts = torch.stack(finite).all(0)
        if not counts.all():
            _log_not_finite()
        if rows == 0 or not counts.all():
            for one in trainable.values():
                one.grad_sample[~counts | (rows == 0)] = 0

    def _clear(self, keeps_sum: bool) -> None:
        for one in self.model.parameters():
            one.grad = None
        for one in self._private.params:
            one.grad_sample = None
            if not keeps_sum:
                one.summed_grad = None


def _of_rows(name: str, parameter: Any, rows: int) -> Any:
    """Returns the gradient of each row. A parameter that this batch has not used gets noise like any other."""
    found = parameter.grad_sample
    if found is None and parameter.grad is None:
        return parameter.new_zeros((rows, *parameter.shape))
    if found is None:
        raise CodeError(
            f"Opacus has no gradients of single rows for {name}. Use it only within the forward of its own module, "
            "and put any forward that has no backward under torch.no_grad()."
        )
    if isinstance(found, list):
        raise CodeError(f"Gradients were accumulated. {ONE_STEP} For larger steps, raise samplingRate.")
    if len(found) != rows:
        raise CodeError(
            f"The layer of {name} has got another number of rows than the batch has, so they cannot be clipped one "
            "by one. Pass each layer the whole batch, with the rows as its first dimension, or set batch_first=False."
        )
    # Under autocast, they are too coarse to clip.
    return found.to(parameter.dtype)


@functools.cache
def _log_not_finite() -> None:
    """It is no warning, since those leave the site."""
    log("A row has a gradient that is not finite. Such rows count for nothing. Check the rows and the learning rate.")
