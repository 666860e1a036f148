"""For each quickstart: its rows, and how its own model classifies the held-out ones with given weights."""

import importlib
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from types import ModuleType
from typing import Any

import numpy as np
import rows
from datasets import Dataset, DatasetDict
from safetensors.numpy import load_file

RunConfig = Mapping[str, Any]


@dataclass(frozen=True)
class Quickstart:
    package: str
    # The name under which the app asks for its rows.
    data_set: str
    rows: Callable[[], DatasetDict]
    label: str
    # Returns a score for each row and class. Its first argument is the module `task` of the app.
    scores: Callable[[ModuleType, RunConfig, Path, Dataset], Any]

    def accuracy(self, config: RunConfig, weights: Path, held_out: Dataset) -> float:
        scores = self.scores(importlib.import_module(f"{self.package}.task"), config, weights, held_out)
        return float(np.mean(np.asarray(scores).argmax(axis=1) == list(held_out[self.label])))


def _pytorch(task: ModuleType, config: RunConfig, weights: Path, held_out: Dataset) -> Any:
    import torch

    images = torch.stack([task.pytorch_transforms(image) for image in held_out["img"]])
    return _loaded(task.Net(), weights)(images).detach().numpy()


def _tensorflow(task: ModuleType, config: RunConfig, weights: Path, held_out: Dataset) -> Any:
    model = task.load_model()
    model.set_weights(_as_list(weights))
    return model.predict(np.stack(list(held_out["img"])) / 255, verbose=0)


def _jax(task: ModuleType, config: RunConfig, weights: Path, held_out: Dataset) -> Any:
    state = task.set_params(task.create_train_state(0.0), _as_list(weights))
    return state.apply_fn({"params": state.params}, np.stack(list(held_out["image"]))[..., None] / 255)


def _sklearn(task: ModuleType, config: RunConfig, weights: Path, held_out: Dataset) -> Any:
    model = task.create_log_reg_and_instantiate_parameters(config["penalty"])
    task.set_model_params(model, _as_list(weights))
    return model.predict_proba(held_out.to_pandas()[task.FEATURES].to_numpy())


def _huggingface(task: ModuleType, config: RunConfig, weights: Path, held_out: Dataset) -> Any:
    tokenizer = task.AutoTokenizer.from_pretrained(config["model-name"])
    tokens = tokenizer(list(held_out["text"]), padding=True, return_tensors="pt")
    return _loaded(task.get_model(config["model-name"]), weights)(**tokens).logits.detach().numpy()


def _loaded(model: Any, weights: Path) -> Any:
    import safetensors.torch

    model.load_state_dict(safetensors.torch.load_file(weights))
    return model.eval()


def _as_list(weights: Path) -> list[np.ndarray]:
    tensors = load_file(weights)
    return [tensors[name] for name in sorted(tensors, key=int)]


QUICKSTARTS = {
    "pytorch": Quickstart("pytorchexample", "uoft-cs/cifar10", rows.mnist_as_cifar, "label", _pytorch),
    "tensorflow": Quickstart("tfexample", "uoft-cs/cifar10", rows.mnist_as_cifar, "label", _tensorflow),
    "jax": Quickstart("jaxexample", "ylecun/mnist", rows.mnist, "label", _jax),
    "sklearn": Quickstart("sklearnexample", "hitorilabs/iris", rows.iris, "species", _sklearn),
    "huggingface": Quickstart("huggingface_example", "stanfordnlp/imdb", rows.tickets, "label", _huggingface),
}
