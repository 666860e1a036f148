"""Decides which tensors of a PyTorch model are exchanged, and moves them in and out."""

import contextlib
import random
from collections.abc import Callable, Iterator
from typing import Any

import numpy as np
import torch
from numpy.typing import NDArray

from ..errors import CodeError
from ..tensors import Weights, digest_of, first_difference, shapes_of


class TorchModel:
    """Exchanges trainable parameters and float buffers, such as the statistics of BatchNorm.

    Integer buffers stay local, and frozen parameters are represented by a digest. Tied weights are sent once.
    """

    def __init__(self, model: Any, evaluate: Callable[[], Any]) -> None:
        if _is_sharded(model):
            raise CodeError("FSDP is not supported, since no rank has all weights. Use DistributedDataParallel.")
        self._model = model
        self._evaluate = evaluate
        tensors = _tensors_of(model)
        self._frozen = {name for name, tensor in tensors.items() if _is_frozen(tensor)}
        self.shapes = shapes_of({name: tensor for name, tensor in tensors.items() if _is_exchanged(name, tensor)})
        if not any(tensors[name].requires_grad for name in self.shapes):
            raise CodeError("The model has no trainable parameter. Set requires_grad on those that should learn.")

    def frozen_digest(self) -> str | None:
        tensors = _tensors_of(self._model)
        return digest_of((name, _to_numpy(tensors[name])) for name in sorted(self._frozen)) if self._frozen else None

    def weights(self) -> Weights:
        # The tensors are looked up each time, since moving a model to a device replaces its buffers.
        tensors = _tensors_of(self._model)
        for name, tensor in tensors.items():
            if tensor.requires_grad and name not in self.shapes:
                raise CodeError(
                    f"The parameter {name} became trainable after murmuration.join, so it is not exchanged. "
                    "Make it trainable before you join."
                )
        return {name: _to_numpy(tensors[name]) for name in self.shapes}

    def set_weights(self, weights: Weights) -> None:
        _copy_into(_tensors_of(self._model), weights)

    def evaluate(self) -> Any:
        with _keeping_modes(self._model), _keeping_generators(), self._keeping_local_buffers(), torch.no_grad():
            self._model.eval()
            return self._evaluate()

    @contextlib.contextmanager
    def _keeping_local_buffers(self) -> Iterator[None]:
        """The exchanged tensors need no such care, since each round brings its own."""
        local = _tensors_of(self._model).items()
        saved = [(tensor, tensor.clone()) for name, tensor in local if name not in self.shapes and _is_buffer(tensor)]
        try:
            yield
        finally:
            for tensor, copy in saved:
                tensor.copy_(copy)


def load_into(model: Any, weights: Weights, source: str) -> None:
    """Copies pulled weights into a model. It changes nothing unless they fit, and include all that it would train."""
    tensors = _tensors_of(model)
    expected = {name: tensor for name, tensor in tensors.items() if name in weights or _is_exchanged(name, tensor)}
    if difference := first_difference(shapes_of(expected), weights):
        raise CodeError(
            f"{source} does not fit the model: {difference}. Build the model and freeze its parameters as in training."
        )
    _copy_into(tensors, weights)


def _tensors_of(model: Any) -> dict[str, Any]:
    """Returns each tensor once, under the first name that it has in the plain model."""
    model = _unwrap(model)
    saved = model.state_dict(keep_vars=True)
    buffers = [(name, buffer) for name, buffer in model.named_buffers() if name in saved]
    # torch.compile adds a level to the names of a module within the model.
    return {name.replace("_orig_mod.", ""): tensor for name, tensor in [*model.named_parameters(), *buffers]}


def _unwrap(model: Any) -> Any:
    if hasattr(model, "_orig_mod"):
        return _unwrap(model._orig_mod)
    if isinstance(model, torch.nn.parallel.DistributedDataParallel | torch.nn.DataParallel):
        return _unwrap(model.module)
    return model


def _is_sharded(model: Any) -> bool:
    kinds = {kind.__name__ for module in model.modules() for kind in type(module).__mro__}
    return not kinds.isdisjoint({"FullyShardedDataParallel", "FSDPModule"})


def _is_buffer(tensor: Any) -> bool:
    return not isinstance(tensor, torch.nn.Parameter)


def _is_frozen(tensor: Any) -> bool:
    return not _is_buffer(tensor) and not tensor.requires_grad


def _is_exchanged(name: str, tensor: Any) -> bool:
    if torch.nn.parameter.is_lazy(tensor):
        raise CodeError(f"The lazy tensor {name} has no shape yet. Run the model on one batch first.")
    if _is_buffer(tensor):
        # A buffer with infinities is a constant, such as the mask of an attention.
        return bool(tensor.is_floating_point() and tensor.isfinite().all())
    if tensor.requires_grad and tensor.is_complex():
        raise CodeError(f"The parameter {name} is complex. Store it with torch.view_as_real.")
    return bool(tensor.requires_grad)


def _to_numpy(tensor: Any) -> NDArray[Any]:
    """Floats become float32, which also widens bfloat16, a type that NumPy lacks."""
    on_cpu = tensor.detach().cpu()
    array: NDArray[Any] = (on_cpu.float() if on_cpu.is_floating_point() else on_cpu).numpy()
    return array


def _copy_into(tensors: dict[str, Any], weights: Weights) -> None:
    with torch.no_grad():
        for name, array in weights.items():
            tensors[name].copy_(torch.from_numpy(array))


@contextlib.contextmanager
def _keeping_modes(model: Any) -> Iterator[None]:
    """Each module gets its own mode back, since a loop may keep some of them in eval mode."""
    modes = [(module, module.training) for module in model.modules()]
    try:
        yield
    finally:
        for module, is_training in modes:
            module.training = is_training


@contextlib.contextmanager
def _keeping_generators() -> Iterator[None]:
    """The number of evaluations depends on the peers, and must not change the batches or the dropout."""
    python_state, numpy_state = random.getstate(), np.random.get_state()
    devices = [torch.cuda.current_device()] if torch.cuda.is_initialized() else []
    try:
        with torch.random.fork_rng(devices=devices):
            yield
    finally:
        random.setstate(python_state)
        np.random.set_state(numpy_state)
