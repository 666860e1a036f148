"""A callback that joins `model.fit` of Keras 3 to the training."""

import contextlib
import os
from collections.abc import Callable, Iterator, Mapping, Sequence
from fnmatch import fnmatchcase
from typing import Any

import keras
import numpy as np

from .connection import is_in_pod
from .errors import CodeError
from .judging import Validation
from .layout import adopt, choose_layout, known_tensors
from .loop import Loop
from .merging import Merging, from_floats
from .pulled import SERVED, frozen_digest_in, load_with_local, misfit, other_base
from .script import settings
from .seeding import end_of_building
from .serving import Batch, call_with, check_predict, is_serving, serve_requests
from .tensors import Weights, digest_of, first_difference, shapes_of


class Join(keras.callbacks.Callback):  # type: ignore[misc]
    """Exchanges weights after `local_epochs` epochs, or else after every `learning.localSteps` batches.

    `evaluate()` returns a loss or metrics, for example from `model.evaluate(..., return_dict=True)`. `rows` is the
    number of this validator's training rows. `local` has the layers, or classes of layers, that stay at this site.
    `shared` has frozen ones that will change. When `fit` returns, the model has the best weights of the run.
    With `predict`, the Model answers requests. It is the model itself, or a function of a batch that calls it.
    `validation` has inputs for it and their classes, on which this site judges the changes of other owners.
    """

    def __init__(
        self,
        evaluate: Callable[[], Mapping[str, Any] | float],
        rounds: int | None = None,
        rows: int | None = None,
        local_epochs: int | None = None,
        local: Sequence[Any] = (),
        shared: Sequence[Any] = (),
        predict: Callable[..., Any] | None = None,
        validation: tuple[Any, Any] | None = None,
    ) -> None:
        super().__init__()
        self._evaluate = evaluate
        self._rounds = rounds
        self._rows = rows
        self._local_epochs = local_epochs
        self._local = local
        self._shared = shared
        self._predict = predict
        self._validation = None if validation is None else Validation(validation, predict)

    def on_train_begin(self, logs: object = None) -> None:
        facts = check_predict(self._predict)
        if self._predict is not None and is_serving():
            end_of_building()
            serve_requests(_Predictor(self.model, self._predict))
        if self.model.steps_per_execution != 1 and self._local_epochs is None:
            raise CodeError("Rounds are counted in single batches. Compile the model without steps_per_execution.")
        if getattr(self.model.optimizer, "use_ema", False) and self.model.optimizer.ema_overwrite_frequency:
            raise CodeError(
                "With ema_overwrite_frequency, the optimizer replaces the merged weights with its own moving average, "
                "so each site would train alone. Remove it."
            )
        model = _KerasModel(lambda: self.model, self._evaluate, self._local, self._shared)
        model.more_facts = facts
        self._optimizing = _KerasOptimizing(lambda: self.model, model, self.params.get("steps"), self._local_epochs)
        loop = self._loop = Loop(model, self._optimizing, self._rounds, self._rows, score=self._scoring())
        batches, epochs = self.params.get("steps"), self.params["epochs"]
        if self._local_epochs is not None:
            loop.count_epochs(self._local_epochs, epochs)
        elif batches:
            loop.max_steps = batches * epochs
        loop.resume()
        loop.reseed()
        loop.finish_at_max_steps()
        first_epoch = loop.first_epoch if self._local_epochs else loop.steps // batches if batches else 0
        # BackupAndRestore of Keras uses this attribute in the same way.
        self.model._initial_epoch = epochs if loop.is_over else first_epoch or self.model._initial_epoch
        self._missed_epochs = 0
        self._is_epoch_open = False

    def _scoring(self) -> Callable[[], Weights] | None:
        rows, predict = self._validation, self._predict
        if rows is None or predict is None:
            return None
        return lambda: rows.result_of(_Predictor(self.model, predict).predict(rows.inputs))

    def on_train_batch_begin(self, batch: int, logs: object = None) -> None:
        self._loop.reseed()
        self._optimizing.check_weights()

    def on_train_batch_end(self, batch: int, logs: object = None) -> None:
        self._loop.step()
        self.model.stop_training |= self._loop.is_over

    def on_epoch_end(self, epoch: int, logs: object = None) -> None:
        loop, epoch = self._loop, epoch + self._missed_epochs
        self._is_epoch_open = not loop.end_epoch(epoch) and self._local_epochs is not None
        self._optimizing.note_weights()
        if self._local_epochs is not None:
            # `fit` cannot skip epochs, so it ends sooner instead.
            self._missed_epochs += max(0, loop.first_epoch - epoch - 1)
            self.model.stop_training |= loop.is_over or max(epoch + 1, loop.first_epoch) >= self.params["epochs"]

    def on_train_end(self, logs: object = None) -> None:
        self.model._initial_epoch = None
        self._loop.finish(self._is_epoch_open)


def load(model: Any, path: str | os.PathLike[str], *, check_frozen: bool = True, site: str | None = None) -> None:
    """Loads what `murmur pull` has written into a Keras model. `path` is model.safetensors or its folder.

    The weights that the file lacks must be those of the training, which is checked unless `check_frozen` is false.
    If the training had local layers, `site` names the validator whose ones are loaded.
    """
    _check_and_assign(model, load_with_local(path, site), frozen_digest_in(path), path, check_frozen)


def _check_and_assign(
    model: Any, weights: Weights, frozen: str | None, path: str | os.PathLike[str], check_frozen: bool = True
) -> None:
    named = _weights_of(model)
    floats = {name: weight for name, weight in named.items() if "float" in weight.dtype}
    expected = {name: one for name, one in named.items() if name in weights or (frozen is None and name in floats)}
    if difference := first_difference(shapes_of(expected), weights):
        raise misfit(path, difference)
    if check_frozen and _digest({name: weight for name, weight in floats.items() if name not in weights}) != frozen:
        raise other_base(path)
    _assign(model, named, weights)


class _Predictor:
    def __init__(self, model: Any, predict: Callable[..., Any]) -> None:
        self._model = model
        self._predict = predict

    def check(self, weights: Weights, own: list[str], frozen: str | None) -> None:
        named = _weights_of(self._model)
        kept = {name: _to_numpy(named[name]) for name in own if name in named}
        _check_and_assign(self._model, {**weights, **kept}, frozen, SERVED)

    def use(self, weights: Weights) -> None:
        _assign(self._model, _weights_of(self._model), weights)

    def predict(self, inputs: Batch) -> Any:
        if not isinstance(self._predict, keras.Model):
            return call_with(self._predict, inputs)
        # A model of Keras takes several inputs as one dict, and has a list for several outputs.
        outputs = self._predict.predict_on_batch(next(iter(inputs.values())) if len(inputs) == 1 else inputs)
        return tuple(outputs) if isinstance(outputs, list) else outputs


def _assign(model: Any, variables: Mapping[str, Any], weights: Weights) -> None:
    """Layers such as Normalization compute with copies of their weights, which compiled functions hold as constants."""
    weights = {name: from_floats(array, _kind_of(variables[name])) for name, array in weights.items()}
    new = {id(variables[name]): array for name, array in weights.items()}
    stale = [
        layer
        for layer in _layers_of(model)
        if hasattr(layer, "finalize_state")
        and any(id(one) in new and not np.array_equal(one.numpy(), new[id(one)]) for one in layer.weights)
    ]
    for name, array in weights.items():
        variables[name].assign(array)
    for layer in stale:
        layer.finalize_state()
    if stale:
        model.test_function = model.predict_function = None
        if model.train_function is not None:
            model.make_train_function(force=True)


def _layers_of(model: Any) -> list[Any]:
    """`_flatten_layers` is private, but nothing public lists nested layers."""
    return list(model._flatten_layers())


def _kind_of(weight: Any) -> str:
    return "f" if "float" in weight.dtype else str(np.dtype(weight.dtype).kind)


def _to_numpy(weight: Any) -> Any:
    return np.asarray(weight.numpy(), np.float32 if "float" in weight.dtype else None)


def _weights_of(model: Any) -> dict[str, Any]:
    """Layers are named by a counter of the process, so a position is the only name that is the same everywhere."""
    if not model.built:
        raise CodeError("The model has no weights yet. Begin it with keras.Input, or call model.build.")
    return {f"{at}.{weight.name}": weight for at, weight in enumerate(model.weights)}


def _digest(weights: Mapping[str, Any]) -> str | None:
    arrays = ((name, np.asarray(weight.numpy(), np.float32)) for name, weight in weights.items())
    return digest_of(arrays) if weights else None


class _KerasModel:
    """Merges the weights of layers that are not frozen, which include the statistics of BatchNorm."""

    def __init__(
        self,
        model: Callable[[], Any],
        evaluate: Callable[[], Any],
        local: Sequence[Any] = (),
        shared: Sequence[Any] = (),
    ) -> None:
        # With JAX, the variables are out of date during `fit` until a callback asks for the model.
        self._model = model
        self._evaluate = evaluate
        self.more_facts: Mapping[str, Any] = {}
        named, layers = _weights_of(model()), _layers_of(model())
        if not model().trainable_weights:
            raise CodeError("The model has no trainable weights. Set trainable on the layers that should learn.")
        # LoRA freezes the kernel of a layer, but not the layer.
        with_base = [one for one in layers if not one.trainable or getattr(one, "lora_enabled", False)]
        trainable = {id(weight) for weight in model().trainable_weights}
        frozen = {id(weight) for layer in with_base for weight in layer.weights} - trainable
        staying = {name for name in _names_in("local", local, layers, named) if id(named[name]) not in frozen}
        free = {name: weight for name, weight in named.items() if name not in staying}
        thawed = {name for name, weight in free.items() if id(weight) not in frozen}
        needed = {name for name in thawed if "float" in free[name].dtype} | _names_in("shared", shared, layers, free)
        self._known = known_tensors()
        self._layout = layout = choose_layout(free, needed, thawed, self._known.names)
        self._local = {name: weight for name, weight in named.items() if name in staying}
        self._exchanged = {name: weight for name, weight in free.items() if name in layout.names}
        self._frozen = {name: one for name, one in free.items() if name not in layout.names and "float" in one.dtype}
        self._digests = {name: _digest({name: weight}) for name, weight in self._frozen.items()}
        self._sizes = {name: int(np.prod(weight.shape)) for name, weight in free.items()}
        observed = {name: _to_numpy(one) for name, one in self._exchanged.items() if id(one) not in trainable | frozen}
        fix = "Lower the learning rate, or keep it at its site: give Join its layer in local."
        self._merging = Merging(
            shapes_of(self._exchanged), observed if layout.has_marks else {}, fix, settings().secure_sum
        )
        self.shapes = self._merging.shapes

    def facts(self) -> dict[str, Any]:
        frozen = self.frozen_digest()
        return {**({} if frozen is None else {"frozen": frozen}), **self._layout.facts(), **self.more_facts}

    def local_weights(self) -> Weights:
        self._model()
        return {name: _to_numpy(weight) for name, weight in self._local.items()}

    def own_constants(self) -> Weights:
        return self._merging.own()

    def frozen_digest(self) -> str | None:
        self._model()
        return _digest(self._frozen)

    def digest(self) -> str:
        self._model()
        return digest_of((name, _to_numpy(weight)) for name, weight in self._exchanged.items())

    def weights(self) -> Weights:
        self._model()
        if changed := [name for name, one in self._frozen.items() if _digest({name: one}) != self._digests[name]]:
            adopt(changed, self._sizes, self._layout, self._known)
        return self._merging.give({name: _to_numpy(weight) for name, weight in self._exchanged.items()})

    def set_weights(self, weights: Weights) -> None:
        _assign(self._model(), {**self._exchanged, **self._local}, self._merging.take(weights))

    @contextlib.contextmanager
    def as_pulled(self, pulled: Weights) -> Iterator[Sequence[str]]:
        """A compiled step of Keras can change nothing but variables."""
        _assign(self._model(), {**self._exchanged, **self._local}, pulled)
        yield []

    def evaluate(self) -> Any:
        """`model.evaluate` resets the metrics, which `fit` goes on to use for the present epoch."""
        saved = [(variable, np.array(variable.numpy())) for variable in self._model().metrics_variables]
        try:
            return self._evaluate()
        finally:
            for variable, value in saved:
                variable.assign(value)


def _names_in(option: str, given: Any, layers: Sequence[Any], weights: Mapping[str, Any]) -> set[str]:
    """Returns the weights that layers, their names or classes, or patterns for the names of weights stand for."""
    names: set[str] = set()
    for entry in given if isinstance(given, list | tuple | set) else [given]:
        chosen = [
            one for one in layers if entry in (one, one.name) or (isinstance(entry, type) and isinstance(one, entry))
        ]
        ids = {id(weight) for one in chosen for weight in one.weights}
        found = {name for name, one in weights.items() if id(one) in ids or fnmatchcase(name, str(entry))}
        if not found:
            raise CodeError(f"{option} has {entry!r}, which is no layer with weights. Give layers, names or classes.")
        names |= found
    return names


class _KerasOptimizing:
    """See Optimizing. The variables of an optimizer include its step, which a schedule follows."""

    def __init__(
        self, model: Callable[[], Any], exchanged: _KerasModel, batches: int | None, local_epochs: int | None
    ) -> None:
        self._model = model
        self._exchanged = exchanged
        self._steps_per_round = (batches or 0) * (local_epochs or 0)
        self._noted: str | None = None

    def state(self) -> Any:
        return [np.asarray(variable.numpy()) for variable in self._variables()]

    def restore(self, state: Any) -> None:
        for variable, value in zip(self._variables(), state, strict=True):
            variable.assign(value)

    def skip(self, rounds: int) -> None:
        optimizer = getattr(self._model().optimizer, "inner_optimizer", self._model().optimizer)
        optimizer._iterations.assign_add(rounds * self._steps_per_round)

    def exchanging(self) -> None:
        """Only the end of `fit` is watched."""

    def exchanged(self) -> None:
        """Only the end of `fit` is watched."""

    def check_weights(self) -> None:
        """Raises CodeError if a callback has replaced the weights since the end of the last epoch."""
        if not self.are_weights_trained(counts_steps=False) and is_in_pod():
            raise CodeError(
                "A callback has replaced the merged weights between two epochs, so each site would train alone. "
                "Remove it. If it is SwapEMAWeights, remove swap_on_epoch."
            )

    def note_weights(self) -> None:
        """EarlyStopping may put earlier weights back after the last epoch."""
        self._noted = self._exchanged.digest()

    def are_weights_trained(self, counts_steps: bool) -> bool:
        noted, self._noted = self._noted, None
        return noted is None or noted == self._exchanged.digest()

    def _variables(self) -> list[Any]:
        model = self._model()
        if not model.optimizer.built:
            model.optimizer.build(model.trainable_variables)
        return list(model.optimizer.variables)
