"""Decides what becomes of each tensor of a PyTorch model, and moves them in and out."""

import contextlib
import dataclasses
import os
import random
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import Any

import numpy as np
import torch
from numpy.typing import NDArray

from ..errors import CodeError
from ..layout import adopt, changed_before, choose_layout, known_tensors
from ..merging import Merging, from_floats, shape_as_floats, to_floats
from ..pulled import frozen_digest_in, load_with_local, misfit, other_base
from ..script import settings
from ..tensors import Weights, bfloat16_in, digest_of, first_difference
from .adapter import adapter_of, is_of_peft
from .constants import ConstantWatch
from .copies import shift_copies
from .fresh import FirstAttributes
from .tensor_kinds import counter_ids, inner_tensors, names_in, packed_ids

# Buffers without finite floats are exchanged from the start if they are this small. Larger ones are usually masks.
_SMALL = 4096
_NOT_MERGED = "Lower the learning rate, or keep it at its site: give join or Join its name in local."


class TorchModel:
    """Each tensor of the state is merged, or stays at its site, or is watched since it must stay as it is.

    Tied weights are sent once, and frozen parameters are represented by a digest.
    """

    def __init__(
        self,
        model: Any,
        evaluate: Callable[[], Any],
        local: Sequence[Any] = (),
        shared: Sequence[Any] = (),
        more_facts: Mapping[str, Any] | None = None,
    ) -> None:
        if not isinstance(model, torch.nn.Module):
            found = type(model).__name__
            raise CodeError(f"join needs a torch.nn.Module, and got {found}. Put several into a torch.nn.ModuleDict.")
        if _is_sharded(model):
            raise CodeError("FSDP is not supported, since no rank has all weights. Use DistributedDataParallel.")
        self._model = model
        self._evaluate = evaluate
        self._more_facts = more_facts or {}
        self._was_evaluated = False
        tensors, packed, counters = tensors_of(model), packed_ids(model), counter_ids(model)
        self._names = set(tensors)
        self._known = known_tensors()
        guessed = {name for name, tensor in tensors.items() if id(tensor) in packed}
        asked = names_in("shared", shared, model, tensors)
        # Buffers that look like a quantized base are none if one of them changes.
        self._packed = guessed if guessed.isdisjoint({*self._known.names, *changed_before(), *asked}) else set()
        free = {name: one for name, one in tensors.items() if name not in self._packed and id(one) not in counters}
        usual = {name for name, tensor in free.items() if _is_exchanged(name, tensor)}
        self._local = _local_names(model, free, usual, local)
        free = {name: tensor for name, tensor in free.items() if name not in self._local}
        small = {name for name, one in free.items() if _is_buffer(one) and one.numel() <= _SMALL} - usual
        small = set() if is_of_peft(model) else small
        layout = choose_layout(free, usual.union(asked) & free.keys(), small, self._known.names)
        self._layout = dataclasses.replace(layout, adopted=layout.adopted | (layout.names & guessed))
        self._exchanged = [name for name in free if name in layout.names]
        if not any(free[name].requires_grad for name in self._exchanged):
            raise CodeError(
                "All trainable parameters are local, so there is nothing to exchange. Leave some out of local."
                if any(tensors[name].requires_grad for name in self._local)
                else "The model has no trainable parameter. Set requires_grad on those that should learn."
            )
        buffers = {name: to_numpy(free[name]) for name in self._exchanged if _is_buffer(free[name])}
        shapes = _shapes_as_floats({name: free[name] for name in self._exchanged})
        self._merging = Merging(shapes, buffers if layout.has_marks else {}, _NOT_MERGED, settings().secure_sum)
        self.shapes = self._merging.shapes
        self._sizes = {name: tensor.numel() for name, tensor in free.items()}
        # Small buffers that a stored Model does not have stay at their site. The check of the pulled file covers them.
        watched = {name: tensor for name, tensor in free.items() if name not in layout.names and name not in small}
        watched |= {name: tensors[name] for name in self._packed}
        covered = {*self._exchanged, *self._local, *watched}
        with _as_in_training(model):
            self._watch = ConstantWatch(watched)
            self._attributes = FirstAttributes(model, {*counters - {id(None)}, *(id(tensors[one]) for one in covered)})

    def frozen_digest(self) -> str | None:
        return _digest(_base_of(self._model, {*self._exchanged, *self._local}, self._packed))

    def facts(self) -> dict[str, Any]:
        facts = {"frozen": self.frozen_digest(), "adapter": adapter_of(self._model, self.shapes), **self._more_facts}
        facts["bfloat16"] = bfloat16_in(tensors_of(self._model)) or None
        return {**{name: value for name, value in facts.items() if value is not None}, **self._layout.facts()}

    def parameters(self) -> dict[str, Any]:
        """Returns the exchanged parameters that are trainable, by name."""
        tensors = tensors_of(self._model)
        return {name: tensors[name] for name in self._exchanged if tensors[name].requires_grad}

    def local_weights(self) -> Weights:
        tensors = tensors_of(self._model) if self._local else {}
        return {name: to_numpy(tensors[name]) for name in self._local}

    def own_constants(self) -> Weights:
        return self._merging.own()

    def weights(self) -> Weights:
        # The tensors are looked up each time, since moving a model to a device replaces its buffers.
        tensors = tensors_of(self._model)
        if others := tensors.keys() ^ self._names:
            raise CodeError(
                f"The tensor {min(others)} was added or removed after the script had joined, so it cannot be merged. "
                "Do that before, for example by running the model on one batch."
            )
        with _as_in_training(self._model):
            changed = self._watch.changed(tensors)
        if changed:
            adopt(changed, self._sizes, self._layout, self._known)
        return self._merging.give({name: to_numpy(tensors[name]) for name in self._exchanged})

    def set_weights(self, weights: Weights) -> None:
        with _as_in_training(self._model):
            tensors = tensors_of(self._model)
            _copy_into(tensors, self._merging.take(weights))
            # Some layers add an adapter to their base for an evaluation, and leave rounding errors there.
            if self._was_evaluated:
                self._watch.changed(tensors)
            self._was_evaluated = False

    @contextlib.contextmanager
    def as_pulled(self, pulled: Weights) -> Iterator[Sequence[str]]:
        with _as_in_training(self._model), self._attributes.restored() as lost:
            _copy_into(tensors_of(self._model), pulled)
            try:
                yield lost
            finally:
                # A fresh layer may have set its own tensors from the first batch.
                _copy_into(tensors_of(self._model), pulled)

    def evaluate(self) -> Any:
        self._was_evaluated = True
        return self.measuring(self._evaluate)

    def measuring(self, measure: Callable[[], Any]) -> Any:
        """Calls a function in evaluation mode, and undoes what that changes."""
        model = self._model
        with _keeping_modes(model), _keeping_generators(model), self._keeping_local_buffers(), torch.no_grad():
            model.eval()
            return measure()

    @contextlib.contextmanager
    def _keeping_local_buffers(self) -> Iterator[None]:
        """The exchanged tensors need no such care, since each round brings its own."""
        local = tensors_of(self._model).items()
        spared = {*self.shapes, *self._packed}
        saved = [(tensor, tensor.clone()) for name, tensor in local if name not in spared and _is_buffer(tensor)]
        try:
            yield
        finally:
            for tensor, copy in saved:
                tensor.copy_(copy)


def _local_names(model: Any, tensors: dict[str, Any], usual: Collection[str], local: Any) -> list[str]:
    """An entry such as a block with an adapter means its trained tensors. Frozen ones count if it has no others."""
    entries = local if isinstance(local, list | tuple | set) else [local]
    found = [names_in("local", [entry], model, tensors) for entry in entries]
    kept = [[one for one in names if one in usual or _is_buffer(tensors[one])] or names for names in found]
    return sorted({name for names in kept for name in names})


def _shapes_as_floats(tensors: dict[str, Any]) -> dict[str, tuple[int, ...]]:
    return {name: shape_as_floats(tensor.shape, tensor.is_complex()) for name, tensor in tensors.items()}


def load_into(model: Any, path: str | os.PathLike[str], check_frozen: bool, site: str | None) -> None:
    """Copies pulled weights into a model. Which of its parameters are frozen now does not matter."""
    check_and_copy(model, load_with_local(path, site), frozen_digest_in(path), path, check_frozen)


def check_and_copy(
    model: Any, weights: Weights, frozen: str | None, path: str | os.PathLike[str], check_frozen: bool = True
) -> None:
    """`frozen` is the digest of the tensors that the training has not exchanged."""
    if weights.keys().isdisjoint(tensors_of(model)):
        model = without_opacus(model)
    # A Flower app may have sent tied weights under each of their names.
    by_any_name = dict(_walk(model))
    in_file = {id(by_any_name[name]) for name in weights if name in by_any_name}
    covered = {name for name, tensor in tensors_of(model).items() if id(tensor) in in_file}
    # Release 0.5.0 has exchanged the scales of a packed base.
    ids = packed_ids(model)
    packed = {name for name, tensor in tensors_of(model).items() if id(tensor) in ids and ids.isdisjoint(in_file)}
    base = _base_of(model, covered, packed)
    expected = {name: tensor for name, tensor in by_any_name.items() if name in weights}
    for name, tensor in tensors_of(model).items():
        is_statistic = _is_buffer(tensor) and name not in packed and _is_exchanged(name, tensor)
        # A file without a digest says that the training had no frozen parameters.
        is_needed = name in base and frozen is None and (check_frozen or tensor.requires_grad)
        if name not in covered and (is_statistic or is_needed):
            expected[name] = tensor
    as_floats = {name: to_floats(one) if one.dtype.kind == "c" else one for name, one in weights.items()}
    if difference := first_difference(_shapes_as_floats(expected), as_floats):
        raise misfit(path, difference)
    if check_frozen and _digest(base) != frozen:
        raise other_base(path)
    copy_pulled(model, weights)


def copy_pulled(model: Any, weights: Weights) -> None:
    with _as_in_training(model):
        _copy_into(dict(_walk(model)), weights)


def without_opacus(model: Any) -> Any:
    """Returns the model inside the wrappers of Opacus, which would add `_module` and `module` to its names."""
    kinds = {kind.__name__ for kind in type(model).__mro__}
    if "AbstractGradSampleModule" in kinds:
        return without_opacus(model._module)
    return without_opacus(model.module) if "DifferentiallyPrivateDistributedDataParallel" in kinds else model


def tensors_of(model: Any) -> dict[str, Any]:
    """Returns each tensor once, under the first name that it has in the plain model."""
    first: dict[int, tuple[str, Any]] = {}
    for name, tensor in _walk(model):
        first.setdefault(id(tensor), (name, tensor))
    return dict(first.values())


def _walk(module: Any, prefix: str = "") -> Iterator[tuple[str, Any]]:
    """Yields parameters and persistent buffers, without the levels that DDP and torch.compile add to their names."""
    if isinstance(module, torch.nn.parallel.DistributedDataParallel | torch.nn.DataParallel):
        yield from _walk(module.module, prefix)
        return
    if "_orig_mod" in module._modules:
        yield from _walk(module._orig_mod, prefix)
        return
    for name, tensor in [*module._parameters.items(), *module._buffers.items()]:
        if tensor is not None and name not in module._non_persistent_buffers_set:
            yield prefix + name, tensor
    for name, child in module._modules.items():
        if child is not None:
            yield from _walk(child, f"{prefix}{name}.")


def _base_of(model: Any, exchanged: Collection[str], packed: Collection[str]) -> dict[str, Any]:
    """Returns the parameters and the packed buffers that are not exchanged, and that the outputs depend on.

    Those of an inactive adapter of peft are left out. For example, trl adds one as its reference, which the model
    that loads the result does not have.
    """
    adapted = [module for module in model.modules() if hasattr(module, "peft_config")][:1]
    inactive = {name for module in adapted for name in module.peft_config if name not in _active_adapters(module)}
    return {
        name: tensor
        for name, tensor in tensors_of(model).items()
        if name not in exchanged and (name in packed or not _is_buffer(tensor)) and inactive.isdisjoint(name.split("."))
    }


def _active_adapters(module: Any) -> Any:
    """This is a property in peft, and a method in transformers."""
    active = module.active_adapters
    return active() if callable(active) else active


def _digest(tensors: dict[str, Any]) -> str | None:
    """Floats are rounded to bfloat16, so that a model has the same digest in that type and in float32."""

    def numbers(tensor: Any) -> Any:
        on_cpu = tensor.detach().cpu()
        return (on_cpu.bfloat16().view(torch.int16) if on_cpu.is_floating_point() else on_cpu).numpy()

    parts = (part for name in sorted(tensors) for part in inner_tensors(name, tensors[name]))
    return digest_of((name, numbers(tensor)) for name, tensor in parts) if tensors else None


def _is_sharded(model: Any) -> bool:
    kinds = {kind.__name__ for module in model.modules() for kind in type(module).__mro__}
    return not kinds.isdisjoint({"FullyShardedDataParallel", "FSDPModule"})


def _is_buffer(tensor: Any) -> bool:
    return not isinstance(tensor, torch.nn.Parameter)


def _is_exchanged(name: str, tensor: Any) -> bool:
    if torch.nn.parameter.is_lazy(tensor):
        raise CodeError(f"The lazy tensor {name} has no shape yet. Run the model on one batch first.")
    if _is_buffer(tensor):
        # A buffer with infinities is a constant, such as the mask of an attention.
        return bool(tensor.is_floating_point() and tensor.isfinite().all())
    return bool(tensor.requires_grad)


def to_numpy(tensor: Any) -> NDArray[Any]:
    """Floats become float32, which also widens bfloat16, a type that NumPy lacks."""
    on_cpu = tensor.detach().cpu()
    array: NDArray[Any] = (on_cpu.float() if on_cpu.is_floating_point() else on_cpu).numpy()
    return array


def _kind_of(tensor: Any) -> str:
    """As NumPy names it."""
    if tensor.is_floating_point() or tensor.is_complex():
        return "c" if tensor.is_complex() else "f"
    return "b" if tensor.dtype == torch.bool else "i"


def _copy_into(tensors: dict[str, Any], weights: Weights) -> None:
    with torch.no_grad():
        for name, array in weights.items():
            tensor = tensors[name]
            typed = from_floats(array, _kind_of(tensor))
            shift_copies(tensor, typed)
            tensor.copy_(torch.from_numpy(typed))
    # If the optimizer steps within `autocast`, that would go on using its copies of the earlier weights.
    torch.clear_autocast_cache()


@contextlib.contextmanager
def _keeping_modes(model: Any) -> Iterator[None]:
    """Each module gets its own mode back, since a loop may keep some of them in eval mode.

    That takes `train`, in which some modules empty a cache, or take an adapter out of their base again.
    """
    modes = [(module, module.training) for module in model.modules()]
    try:
        yield
    finally:
        for module, is_training in modes:
            if module.training != is_training:
                module.train(is_training)


@contextlib.contextmanager
def _as_in_training(model: Any) -> Iterator[None]:
    """In eval mode, such modules would go on using what they have computed from the earlier weights."""
    with _keeping_modes(model):
        if not all(module.training for module in model.modules()):
            model.train()
        yield


@contextlib.contextmanager
def _keeping_generators(model: Any) -> Iterator[None]:
    """The number of evaluations depends on the peers, and must not change the batches or the dropout."""
    python_state, numpy_state = random.getstate(), np.random.get_state()
    devices = sorted({parameter.device.index for parameter in model.parameters() if parameter.is_cuda})
    try:
        with torch.random.fork_rng(devices=devices):
            yield
    finally:
        random.setstate(python_state)
        np.random.set_state(numpy_state)
