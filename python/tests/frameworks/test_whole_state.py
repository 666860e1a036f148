"""Each tensor of a model is merged, or stays at its site, or stays as it is. The pulled file must give the figures."""

import copy
import random
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from scripted_validator import COMMON, ScriptedValidator, begin, train_alone, write_pulled

import murmuration
from murmuration.merging import MARKS
from murmuration.tensors import Weights, encode

torch = pytest.importorskip("torch")

SHARES = (0.5, 0.375, 0.125)
TYPES = ("float32", "float64", "bfloat16", "complex64", "int64", "uint8", "bool")
ROLES = ("trained", "constant", "own", "learned", "learned later", "learned at one site", "begins infinite", "mask")


def draw(dtype: str, shape: tuple[int, ...], seed: object) -> Any:
    """Multiples of 8, whose means need no rounding in any type."""
    generator = torch.Generator().manual_seed(random.Random(str(seed)).getrandbits(32))
    parts = 8 * torch.randint(0, 2 if dtype == "bool" else 12, (2, *shape), generator=generator).float()
    return torch.complex(*parts) if dtype == "complex64" else parts[0].to(getattr(torch, dtype))


def draw_plan(seed: int) -> list[tuple[str, str, tuple[int, ...]]]:
    choose = random.Random(seed).choice
    plan = [("trained", "float32", (2,))]
    for role in (choose(ROLES) for _ in range(6)):
        types = TYPES[:3] if role in ROLES[-2:] else TYPES[:4] if role == "trained" else TYPES
        dtype = choose(types)
        # A matrix of bytes beside floats passes for a quantized layer, which has its own test.
        plan.append((role, dtype, choose([(), (3,), (4,) if dtype == "uint8" else (2, 2)])))
    return plan


def build(plan: list[Any], site: object) -> Any:
    model = torch.nn.Module()
    model.frozen = torch.nn.Parameter(torch.ones(3), requires_grad=False)
    for at, (role, dtype, shape) in enumerate(plan):
        first = draw(dtype, shape, (at, site if role == "own" else ""))
        if role == "trained":
            model.register_parameter(f"t{at}", torch.nn.Parameter(first))
        else:
            model.register_buffer(f"t{at}", first.fill_(-np.inf) if role in ROLES[-2:] else first)
    return model


def train(model: Any, plan: list[Any], site: int, round: int) -> None:
    for at, (role, dtype, shape) in enumerate(plan):
        changes = role in ("trained", "learned", "begins infinite") or (role == "learned later" and round > 1)
        if changes or (role == "learned at one site" and site == 2 and round == 3):
            getattr(model, f"t{at}").data.copy_(draw(dtype, shape, (at, site, round)))


def mean(tensors: list[Any]) -> Any:
    wide = torch.complex128 if tensors[0].is_complex() else torch.float64
    return sum(share * one.to(wide) for share, one in zip(SHARES, tensors, strict=True)).to(tensors[0].dtype)


@pytest.mark.parametrize("seed", range(60))
def test_the_loaded_model_is_that_of_fedavg_of_the_state_dict(seed: int, tmp_path: Path) -> None:
    from murmuration.pytorch.model import TorchModel

    plan = draw_plan(seed)
    own = {f"t{at}" for at, (role, *_) in enumerate(plan) if role == "own"}
    models = [build(plan, site) for site in range(len(SHARES))]
    plain = copy.deepcopy(models)
    sites = [TorchModel(model, lambda: None) for model in models]
    weights = copy.deepcopy(sites[0].weights())
    for round in (1, 2, 3):
        for site, exchanged in enumerate(sites):
            exchanged.set_weights(copy.deepcopy(weights))
            train(models[site], plan, site, round)
            train(plain[site], plan, site, round)
        sent = [one.weights() for one in sites]
        assert all(np.isfinite(tensor).all() for one in sent for tensor in one.values())
        weights = {name: mean([torch.from_numpy(one[name]) for one in sent]).numpy() for name in weights}
        common = {name: mean([one.state_dict()[name] for one in plain]) for name in plain[0].state_dict().keys() - own}
        for one in plain:
            one.load_state_dict(common, strict=False)

    sites[1].set_weights(weights)
    constants = sites[1].own_constants()
    loaded = build(plan, "a fresh one")
    local = b"".join(encode(constants)) if constants else None
    murmuration.load(loaded, write_pulled(tmp_path, weights, sites[1].frozen_digest(), local))
    torch.testing.assert_close(loaded.state_dict(), plain[1].state_dict(), rtol=0, atol=0)


SCRIPT = """
import murmuration, torch

class Line(torch.nn.Module):
    def __init__(self):
        super().__init__()
        self.weight = torch.nn.Parameter(torch.zeros(1))
        self.base = torch.nn.Parameter(torch.zeros(2), requires_grad=False)
        self.register_buffer("steps", torch.tensor(0))
        self.register_buffer("cache", torch.zeros(1), persistent=False)
        self.shift = 0.0

    def forward(self):
        return self.weight + self.base.sum() + self.cache + self.shift

model, outside = Line(), [0.0]
optimizer = torch.optim.SGD(model.parameters(), lr=0.1)
run = murmuration.join(model, optimizer, evaluate=lambda: {{"loss": ({value} - 10).square()}}, {options})
for epoch in run.epochs(3):
    optimizer.zero_grad()
    (model() - 10).square().sum().backward()
    optimizer.step()
    {line}
run.finish()
print("weight", model.weight.item(), "shift", model.shift)
"""


def script(line: str = "pass", options: str = "", value: str = "model()") -> str:
    return SCRIPT.format(line=line, options=options, value=value)


CHANGES = ["model.base.data += 1", "model.base.requires_grad_()"]


@pytest.mark.parametrize("line", CHANGES)
def test_a_frozen_tensor_that_changes_is_merged_in_a_new_run(validator: ScriptedValidator, line: str) -> None:
    first = begin(validator, script(f"if epoch >= 1: {line}"))
    assert "base" not in first.weights
    validator.known = {"names": list(first.weights)}
    validator.offer({"do": "train", "round": 2, "index": 0, "of": 1}, validator.train(first.weights).weights)
    validator.await_sessions(2)
    again = validator.start(**COMMON)
    assert again.weights["base"].tolist() == [0, 0]
    assert (again.fields["adopted"], again.fields.get("frozen")) == (1, None)

    # A pod that replaces this one has seen no change.
    validator.known = {"names": list(again.weights)}
    validator.replace_pod()
    assert begin(validator, script(line)).fields["adopted"] == 1


@pytest.mark.parametrize("line", CHANGES)
def test_agreed_tensors_stop_such_a_run_with_a_fix_that_works(validator: ScriptedValidator, line: str) -> None:
    validator.known = {"names": ["weight", "steps", MARKS], "fixed": True}
    error = validator.train(begin(validator, script(line)).weights).fields["error"]
    assert "The tensor base was frozen" in error and "shared=['base']" in error

    validator.known = {}
    first = begin(validator, script(line, "shared=['base']"))
    assert "adopted" not in first.fields
    assert train_alone(validator, first.weights, range(1, 3))["base"].all()


def test_what_only_looks_like_a_quantized_layer_is_merged_once_it_changes(validator: ScriptedValidator) -> None:
    buffers = "model.register_buffer('seen', torch.zeros(2, 2).byte()); model.register_buffer('sums', torch.zeros(2))"
    first = begin(validator, script("model.sums += 1").replace("optimizer = ", f"{buffers}\noptimizer = ")).weights
    assert "sums" not in first
    validator.offer({"do": "train", "round": 1, "index": 0, "of": 1}, first)
    validator.await_sessions(2)
    again = validator.start(**COMMON)
    assert again.fields["adopted"] > 0
    assert train_alone(validator, again.weights, range(1, 3))["sums"].tolist() == [2, 2]


def test_a_stored_model_keeps_its_tensors(validator: ScriptedValidator) -> None:
    validator.known = {"names": ["weight"], "fixed": True}
    first = begin(validator, script("model.steps += 1")).weights
    assert list(train_alone(validator, first, range(1, 3))) == ["weight"]


def test_a_counter_that_floats_cannot_hold_can_stay_at_its_site(validator: ScriptedValidator) -> None:
    line = "model.steps += 2**40"
    error = validator.train(begin(validator, script(line)).weights).fields["error"]
    assert "The tensor steps changes" in error and "local" in error
    assert list(train_alone(validator, begin(validator, script(line, "local=['steps']")).weights, range(1, 3))) == [
        "weight"
    ]


def test_a_tensor_that_appears_later_is_named(validator: ScriptedValidator) -> None:
    first = begin(validator, script("model.register_buffer('late', torch.ones(1))")).weights
    assert "The tensor late was added" in validator.train(first).fields["error"]


def end_of(validator: ScriptedValidator, text: str, best: int) -> dict[str, Any]:
    """Trains three rounds, and returns the answer to `finish` for the result of one of them."""
    results: list[Weights] = [begin(validator, text).weights]
    losses = [validator.evaluate(results[0]).fields["loss"]]
    for round in (1, 2, 3):
        results.append(validator.train(results[-1], round).weights)
        losses.append(validator.evaluate(results[-1], round).fields["loss"])
    printed = {"metric": "loss", "result": losses[best], "first": losses[0]}
    return validator.finish(results[best], best, printed=printed).fields


@pytest.mark.parametrize("name", ["shift", "cache"])
def test_a_run_fails_if_the_pulled_file_lacks_what_was_learned(validator: ScriptedValidator, name: str) -> None:
    mismatch = end_of(validator, script(f"model.{name} += 1"), best=3)["mismatch"]
    assert f"has the loss 32.3 instead of 7.18. The training has changed {name}, which the file lacks" in mismatch
    assert f"shift {3.0 if name == 'shift' else 0.0}" in validator.log


def test_a_run_fails_if_its_figures_depend_on_something_outside_the_model(validator: ScriptedValidator) -> None:
    text = script("outside[0] += 2", value="model() + outside[0]")
    assert "something outside the model" in end_of(validator, text, best=1)["mismatch"]


@pytest.mark.parametrize(
    "text",
    [
        script("model.steps += 1", value="model() + model.steps"),
        script("model.unread = epoch", value="model() + 2 * torch.randn(1)"),
        script("model.shift += 1e-6", value="model() + __import__('secrets').randbelow(1000) / 500"),
    ],
    ids=["a buffer", "seeded chance", "other chance"],
)
def test_a_run_whose_pulled_file_explains_its_figures_ends_well(validator: ScriptedValidator, text: str) -> None:
    assert end_of(validator, text, best=2) == {}
