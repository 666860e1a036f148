import runpy
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from scripted_validator import RECORDED, write_pulled

import murmuration

torch = pytest.importorskip("torch")
nn = torch.nn


def build(base_seed: int = 1) -> Any:
    """A frozen base, statistics, and two layers with one weight."""
    torch.manual_seed(base_seed)
    model = nn.Sequential(nn.Linear(2, 2), nn.BatchNorm1d(2), nn.Linear(2, 2), nn.Linear(2, 2))
    model[0].requires_grad_(False)
    model[3].weight = model[2].weight
    return model


def pull(model: Any, folder: Path) -> Path:
    """Writes the file of a training that has set all exchanged numbers to 7."""
    from murmuration.pytorch.model import TorchModel

    exchanged = TorchModel(model, dict)
    weights = {name: np.full(shape, 7.0) for name, shape in exchanged.shapes.items()}
    return write_pulled(folder, weights, exchanged.frozen_digest())


def is_loaded(model: Any) -> bool:
    return all((tensor == 7).all() for tensor in (model[1].running_var, model[2].weight, model[3].weight))


@pytest.fixture
def process_group() -> Iterator[None]:
    torch.distributed.init_process_group("gloo", store=torch.distributed.HashStore(), rank=0, world_size=1)
    yield
    torch.distributed.destroy_process_group()


def test_a_file_loads_whatever_is_frozen_now_and_also_in_bfloat16(tmp_path: Path) -> None:
    pull(build(), tmp_path)
    for model in (build(), build().requires_grad_(False), build().requires_grad_(True), build().bfloat16()):
        murmuration.load(model, tmp_path)
        assert is_loaded(model)


@pytest.mark.parametrize("run", sorted(RECORDED.glob("*/runs")), ids=lambda path: path.parent.name)
def test_a_file_of_an_earlier_release_loads_onto_its_base_and_no_other(run: Path) -> None:
    model = runpy.run_path(str(run / "code" / "train.py"))["model"]
    murmuration.load(model, run / "pulled-code")
    assert model(torch.ones(1)).item() == pytest.approx(1, abs=0.01)
    model[0].weight += 1
    with pytest.raises(murmuration.CodeError, match="other frozen weights"):
        murmuration.load(model, run / "pulled-code")


def test_another_base_is_refused_unless_that_is_wanted(tmp_path: Path) -> None:
    pull(build(), tmp_path)
    model = build(base_seed=2)
    with pytest.raises(murmuration.CodeError, match=r"other frozen weights.*check_frozen=False"):
        murmuration.load(model, tmp_path)
    assert not is_loaded(model)
    murmuration.load(model, tmp_path, check_frozen=False)
    assert is_loaded(model)


def test_a_model_without_the_tie_is_refused(tmp_path: Path) -> None:
    model = build()
    model[3] = nn.Linear(2, 2)
    with pytest.raises(murmuration.CodeError, match="other frozen weights"):
        murmuration.load(model, pull(build(), tmp_path))


@pytest.mark.parametrize("is_trainable", [True, False])
def test_a_file_of_another_model_is_refused(tmp_path: Path, is_trainable: bool) -> None:
    with pytest.raises(murmuration.CodeError, match="the tensor bias is missing"):
        murmuration.load(nn.Linear(1, 1).requires_grad_(is_trainable), pull(nn.Linear(1, 1, bias=False), tmp_path))


def test_a_whole_state_dict_loads_as_a_flower_app_exchanges_it(tmp_path: Path) -> None:
    model = build()
    murmuration.load(
        model, write_pulled(tmp_path, {name: np.full(one.shape, 7.0) for name, one in model.state_dict().items()})
    )
    assert is_loaded(model)


@pytest.mark.usefixtures("process_group")
def test_wrappers_do_not_change_the_names_at_any_depth(tmp_path: Path) -> None:
    def wrapped(model: Any) -> Any:
        return nn.ModuleDict({"part": torch.compile(nn.parallel.DistributedDataParallel(model), backend="eager")})

    plain, inner = build(), build()
    murmuration.load(nn.ModuleDict({"part": plain}), pull(wrapped(build()), tmp_path))
    murmuration.load(wrapped(inner), tmp_path)
    assert is_loaded(plain)
    assert is_loaded(inner)
