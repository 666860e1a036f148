"""`murmuration.private` with the real Opacus."""

import copy
from collections.abc import Callable, Iterator
from typing import Any

import numpy as np
import pytest
from scripted_validator import ScriptedValidator, begin, distance

import murmuration
from murmuration import privacy

torch = pytest.importorskip("torch")
opacus = pytest.importorskip("opacus")
nn = torch.nn

TERMS = {"noiseMultiplier": 2.0, "countNoise": 0.0, "clip": 0.5, "samplingRate": 0.25}

# The gradients are zero, so the weights change only by the noise. Each real step of the optimizer is logged.
SCRIPT = """
import torch, murmuration
torch.manual_seed(0)
model = torch.nn.Linear(2000, 1)
optimizer = torch.optim.SGD(model.parameters(), lr=1)
optimizer.register_step_post_hook(lambda *_: print("STEP"))
dataset = torch.utils.data.TensorDataset(torch.zeros(40, 2000), torch.arange(40))
loader = murmuration.private(model, optimizer, dataset, public_evaluation=True)
run = murmuration.join(model, optimizer, evaluate=lambda: model.weight.norm(), rows=40)
for epoch in LOOP:
    print("EPOCH", epoch)
    for inputs, numbers in loader:
        print("BATCH", numbers.tolist())
        torch.manual_seed(0)
        (0 * model(inputs).mean()).backward()
        optimizer.step()
        AFTER
run.finish()
print("ENDED")
"""


def script(loop: str = "run.epochs(100)", after: str = "") -> str:
    return SCRIPT.replace("LOOP", loop).replace("AFTER", after)


def test_each_task_has_its_own_steps_and_their_noise(validator: ScriptedValidator) -> None:
    terms = {**TERMS, "samplingRate": 1.0}
    started = begin(validator, script(), privacy=terms)
    assert started.fields["privacy"] == {**terms, "publicEvaluation": True}
    first = started.weights
    assert first.keys() == {"weight", "bias"}
    one = validator.train(first, 1, steps=9)
    assert (validator.log.count("STEP"), one.fields.keys() & {"rows", "loss", "metrics"}) == (9, set())
    # 9 steps, each with the deviation 2 * 0.5, divided by the 40 rows of a batch.
    assert (one.weights["weight"] - first["weight"]).std() == pytest.approx(3 / 40, rel=0.08)

    again = validator.train(first, 1, steps=1)
    assert validator.log.count("STEP") == 10
    assert (again.weights["weight"] - first["weight"]).std() == pytest.approx(1 / 40, rel=0.08)
    assert validator.evaluate(first).fields["loss"] == pytest.approx(np.linalg.norm(first["weight"]))

    validator.finish(first, 1)
    assert (validator.log.count("STEP"), validator.log.count("BATCH"), validator.log.count("ENDED")) == (10, 10, 1)


@pytest.mark.parametrize(("loop", "epoch"), [("run.epochs(100)", 2), ("range(100)", 0)])
def test_a_replaced_pod_repeats_no_step_and_no_draw(validator: ScriptedValidator, loop: str, epoch: int) -> None:
    changes, batches = [], []
    for round in (1, 2):
        first = begin(validator, script(loop), privacy=TERMS).weights
        changes.append((validator.train(first, round, steps=9).weights["weight"] - first["weight"]).ravel())
        batches.append([line for line in validator.log.splitlines() if line.startswith("BATCH")])
        assert validator.log.count("STEP") == 9
        validator.replace_pod()
    assert validator.log.split("EPOCH ")[1].startswith(str(epoch))
    assert abs(np.corrcoef(changes)[0, 1]) < 0.12
    assert set(batches[0]).isdisjoint(batches[1])


def test_weights_that_the_last_step_has_not_left_are_not_sent(validator: ScriptedValidator) -> None:
    changed = script(after="model.bias.data += numbers.sum() + 1; run.finish()")
    result = validator.train(begin(validator, changed, privacy=TERMS).weights, steps=5)
    assert (result.weights, "bias has changed outside of a private step" in result.fields["error"]) == ({}, True)


@pytest.mark.parametrize(("rate", "noise", "is_warned"), [(0.25, 1.25, False), (0.2, 1.25, True), (0.5, 2.6, True)])
def test_a_site_with_few_rows_for_the_noise_is_warned(
    validator: ScriptedValidator, rate: float, noise: float, is_warned: bool
) -> None:
    started = begin(validator, script(), privacy={**TERMS, "samplingRate": rate, "noiseMultiplier": noise})
    assert any("mostly noise" in one for one in started.fields.get("warnings", [])) == is_warned


def test_a_site_below_the_minimum_of_rows_does_not_start(validator: ScriptedValidator) -> None:
    started = begin(validator, script(), privacy={**TERMS, "minRows": 1000})
    assert (started.weights, "data.minRows is 1000" in started.fields["error"]) == ({}, True)


def test_undeclared_evaluations_and_the_texts_of_errors_stay_in_the_pod(validator: ScriptedValidator) -> None:
    undeclared = script(after="int('a private cell')").replace(", public_evaluation=True", "")
    started = begin(validator, undeclared, privacy=TERMS)
    assert started.fields["privacy"]["publicEvaluation"] is False
    assert any("pass public_evaluation=True" in warning for warning in started.fields["warnings"])
    assert validator.evaluate(started.weights).fields == {}
    error = validator.train(started.weights, steps=5).fields["error"]
    assert error == "ValueError at train.py:17. Only the log of the code has its text."
    assert "a private cell" in validator.log


def test_a_model_without_a_budget_is_refused(validator: ScriptedValidator) -> None:
    assert "--privacy epsilon=3" in begin(validator, script()).fields["error"]


def test_another_clip_starts_the_script_again(validator: ScriptedValidator) -> None:
    begin(validator, script(), privacy=TERMS)
    validator.offer({"do": "start", **validator._start, "privacy": {**TERMS, "clip": 4.0}})
    assert validator.result().fields["privacy"]["clip"] == 4


def test_the_noise_is_gaussian_and_differs_between_the_pieces_of_a_large_tensor() -> None:
    from murmuration.privacy.entropy import with_noise

    noise = (with_noise(torch.ones(2, 2**20), 3) - 1).double() / 3
    moments = [noise.mean(), noise.std(), noise.pow(4).mean() / 3, (noise[0] * noise[1]).mean()]
    assert [one.item() for one in moments] == pytest.approx([0, 1, 1, 0], abs=0.015)


@pytest.fixture(autouse=True)
def without_loader() -> Iterator[None]:
    yield
    privacy.take_loader()


def rows(count: int = 200) -> Any:
    return torch.utils.data.TensorDataset(torch.randn(count, 4), torch.randn(count, 1))


def joined(model: Any, dataset: Any, **named: Any) -> tuple[Any, Any]:
    """Trains without a validator."""
    optimizer = torch.optim.SGD(model.parameters(), lr=1)
    loader = murmuration.private(model, optimizer, dataset, **named)
    murmuration.join(model, optimizer, evaluate=lambda: None)
    return optimizer, loader


def step(model: Any, optimizer: Any, batch: Any) -> None:
    optimizer.zero_grad()
    nn.functional.mse_loss(model(batch[0]), batch[1]).backward()
    optimizer.step()


def weights_of(model: Any) -> dict[str, Any]:
    return {name: one.detach().numpy().copy() for name, one in model.named_parameters()}


@pytest.fixture
def noiseless(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(privacy, "_TERMS_ALONE", {**TERMS, "noiseMultiplier": 0.0})


@pytest.mark.usefixtures("noiseless")
def test_apart_from_their_noise_the_steps_are_those_of_opacus(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("murmuration.privacy.counts.NoisyCounts.usual", 50)
    model, dataset = nn.Sequential(nn.Linear(4, 8), nn.LayerNorm(8), nn.Tanh(), nn.Linear(8, 1)), rows()
    other = copy.deepcopy(model)
    theirs, their_optimizer, _ = opacus.PrivacyEngine().make_private(
        module=other,
        optimizer=torch.optim.SGD(other.parameters(), lr=1),
        data_loader=torch.utils.data.DataLoader(dataset, batch_size=50),
        noise_multiplier=0,
        max_grad_norm=0.5,
    )
    first = weights_of(model)
    optimizer, loader = joined(model, dataset)
    for batch in loader:
        step(model, optimizer, batch)
        step(theirs, their_optimizer, batch)
    assert distance(weights_of(model), weights_of(other)) < 1e-6 < 0.01 < distance(weights_of(model), first)


def test_the_size_of_the_noise_does_not_tell_one_more_row(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(privacy, "_TERMS_ALONE", {**TERMS, "samplingRate": 1.0, "countNoise": 14.0})

    def divisor_of(count: int) -> float:
        model = nn.Linear(10_000, 1)
        first = weights_of(model)["weight"]
        optimizer, loader = joined(model, torch.zeros(count, 10_000))
        model(next(iter(loader))).mean().backward()
        optimizer.step()
        return float(1 / (weights_of(model)["weight"] - first).std())

    divisors = np.array([divisor_of(30 + trial % 2) for trial in range(60)])
    assert ((divisors > np.median(divisors)) == np.arange(60) % 2).sum() < 50
    assert np.mean(divisors) == pytest.approx(30.5 + 14, abs=9)


@pytest.mark.usefixtures("noiseless")
@pytest.mark.parametrize("draws_singly", [False, True])
def test_a_step_in_several_batches_is_the_same_step(monkeypatch: pytest.MonkeyPatch, draws_singly: bool) -> None:
    monkeypatch.setattr("murmuration.privacy.loader.poisson_sample", lambda *_: list(range(50)))
    dataset, first = rows(), nn.Linear(4, 1)

    def train(max_batch_size: int) -> tuple[dict[str, Any], list[int], int]:
        model = copy.deepcopy(first)
        optimizer = torch.optim.Adam(model.parameters(), lr=0.1)
        loader = murmuration.private(model, optimizer, dataset, max_batch_size=max_batch_size)
        schedule = torch.optim.lr_scheduler.StepLR(optimizer, 1, 0.5)
        run = murmuration.join(model, optimizer, evaluate=lambda: None)
        sizes = []
        for batch in iter(lambda: run.steps < 4 and next(iter(loader)), False) if draws_singly else loader:
            step(model, optimizer, batch)
            schedule.step()
            sizes.append(len(batch[0]))
        return weights_of(model), sizes, schedule.last_epoch

    whole, split = train(50), train(10)
    assert (whole[1:], split[1:]) == (([50] * 4, 4), ([10] * 20, 4))
    assert distance(whole[0], split[0]) < 1e-6 < 0.01 < distance(whole[0], weights_of(first))


@pytest.mark.parametrize(("inputs", "most"), [(4, 256), (2**22, 16)])
def test_batches_do_not_grow_with_the_rows(inputs: int, most: int) -> None:
    _, loader = joined(nn.Linear(inputs, 1, bias=False), range(200_000))
    assert 0.9 * most < len(next(iter(loader))) <= most + 1


@pytest.mark.parametrize("fused", [False, True])
@pytest.mark.parametrize("value", [1, 1e38])
def test_a_scaler_is_refused_whether_a_row_overflows_or_not(fused: bool, value: float) -> None:
    model = nn.Linear(4, 1)
    optimizer, scaler = torch.optim.Adam(model.parameters(), fused=fused), torch.amp.GradScaler("cpu")
    loader = murmuration.private(model, optimizer, torch.full((200, 4), float(value)))
    murmuration.join(model, optimizer, evaluate=lambda: None)
    first = weights_of(model)
    with pytest.raises(murmuration.CodeError, match="GradScaler"):
        for batch in loader:
            scaler.scale(model(batch).mean()).backward()
            scaler.step(optimizer)
            scaler.update()
    assert distance(weights_of(model), first) == 0


@pytest.mark.usefixtures("noiseless")
def test_autocast_without_a_scaler_keeps_the_clip(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("murmuration.privacy.loader.poisson_sample", lambda *_: [0])
    model, scaler = nn.Sequential(nn.Linear(4, 8), nn.Linear(8, 1)), torch.amp.GradScaler("cpu", enabled=False)
    optimizer, loader = joined(model, 100 * torch.randn(10, 4))
    with torch.autocast("cpu", torch.bfloat16):
        loss = model(next(iter(loader))).mean()
    scaler.scale(loss).backward()
    scaler.step(optimizer)
    assert torch.cat([one.grad.flatten() for one in model.parameters()]).norm() == pytest.approx(0.5, rel=1e-5)


@pytest.mark.usefixtures("noiseless")
def test_rows_are_drawn_independently() -> None:
    _, loader = joined(nn.Linear(4, 1), list(range(100)))
    batches = [next(iter(loader)) for _ in range(2000)]
    sizes = np.array([len(one) for one in batches])
    assert (sizes.mean(), sizes.var()) == pytest.approx((25, 18.75), rel=0.2)
    assert np.bincount(torch.cat(batches)) == pytest.approx(500, abs=120)


@pytest.mark.usefixtures("noiseless")
def test_an_empty_batch_is_a_step_in_which_no_row_counts(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("murmuration.privacy.loader.poisson_sample", lambda *_: [])
    monkeypatch.setitem(privacy._TERMS_ALONE, "countNoise", 1)
    model = nn.Linear(4, 1)
    first = weights_of(model)
    optimizer, loader = joined(model, rows())
    for batch in loader:
        step(model, optimizer, batch)
    assert (len(batch[0]), distance(weights_of(model), first), model.bias.grad.item()) == (1, 0, 0)


@pytest.mark.usefixtures("noiseless")
def test_a_row_that_is_not_finite_counts_for_nothing() -> None:
    model, dataset = nn.Linear(4, 1), rows()
    dataset.tensors[0][::2] = float("nan")
    first = weights_of(model)
    optimizer, loader = joined(model, dataset)
    step(model, optimizer, next(iter(loader)))
    assert 0 < distance(weights_of(model), first) < 0.5


def test_a_parameter_that_a_batch_does_not_use_gets_noise() -> None:
    model = nn.ModuleList([nn.Linear(4, 1), nn.Linear(4, 1)])
    first = weights_of(model[1])
    optimizer, loader = joined(model, rows())
    step(model[0], optimizer, next(iter(loader)))
    assert distance(weights_of(model[1]), first) > 0


def backward(model: Any, batch: Any) -> None:
    model(batch[0]).mean().backward()


LOOPS: dict[str, tuple[str, Callable[[Any, Any, Any], Any]]] = {
    "two steps": ("without a new batch", lambda m, o, b: (step(m, o, b), step(m, o, b))),
    "accumulation over batches": ("A batch got no step", lambda m, o, b: backward(m, b)),
    "two backward passes": ("accumulated", lambda m, o, b: (backward(m, b), backward(m, b), o.step())),
    "no backward pass": ("without gradients", lambda m, o, b: o.step()),
    "a closure": ("no closure", lambda m, o, b: (backward(m, b), o.step(lambda: backward(m, b)))),
    "other rows": ("another number of rows", lambda m, o, b: step(m, o, rows(300).tensors)),
    "a parameter outside its module": ("single rows for weight", lambda m, o, b: step(lambda x: x @ m.weight.T, o, b)),
    "a second optimizer": ("outside of a private step", lambda m, o, b: (step(m, o, b), another(m).step())),
    "a frozen parameter": ("bias cannot be frozen", lambda m, o, b: (m.bias.requires_grad_(False), step(m, o, b))),
}


def another(model: Any) -> Any:
    return torch.optim.SGD(model.parameters(), lr=1)


@pytest.mark.parametrize("max_batch_size", [None, 5])
@pytest.mark.parametrize("kind", LOOPS)
def test_a_loop_that_would_break_the_bound_is_refused(kind: str, max_batch_size: int | None) -> None:
    says, body = LOOPS[kind]
    model = nn.Linear(4, 1)
    optimizer, loader = joined(model, rows(1000), max_batch_size=max_batch_size)
    with pytest.raises(murmuration.CodeError, match=says):
        for batch in loader:
            body(model, optimizer, batch)


class RunningMean(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.register_buffer("mean", torch.zeros(4))

    def forward(self, inputs: Any) -> Any:
        self.mean = inputs.mean(0)
        return inputs


def test_a_buffer_that_follows_the_rows_is_refused() -> None:
    model = nn.Sequential(RunningMean(), nn.Linear(4, 1))
    optimizer, loader = joined(model, rows())
    with pytest.raises(murmuration.CodeError, match=r"0\.mean has changed"):
        step(model, optimizer, next(iter(loader)))


def trained(model: Any) -> Any:
    step(model, another(model), rows().tensors)
    return model


MODELS: dict[str, Callable[[], Any]] = {
    "mixes the rows": lambda: nn.Sequential(nn.Linear(4, 1), nn.BatchNorm1d(1, affine=False)),
    "too coarse": lambda: nn.Linear(4, 1).bfloat16(),
    "Remove make_private": lambda: opacus.GradSampleModule(nn.Linear(4, 1)),
    "has been trained before": lambda: trained(nn.Linear(4, 1)),
}


@pytest.mark.parametrize("says", MODELS)
def test_a_model_that_would_break_the_bound_is_refused(says: str) -> None:
    with pytest.raises(murmuration.CodeError, match=says):
        joined(MODELS[says](), rows())


def test_the_advice_for_a_layer_that_opacus_lacks_works() -> None:
    with pytest.raises(murmuration.CodeError, match=r"ModuleValidator\.fix\(model\)"):
        joined(nn.LSTM(4, 1, batch_first=True), rows())
    model = opacus.validators.ModuleValidator.fix(nn.LSTM(4, 1, batch_first=True))
    first = weights_of(model)
    optimizer, loader = joined(model, rows())
    step(lambda inputs: model(inputs.unsqueeze(1))[0][:, 0], optimizer, next(iter(loader)))
    assert distance(weights_of(model), first) > 0


def test_the_optimizer_must_have_exactly_the_trainable_parameters() -> None:
    model = nn.Linear(4, 1)
    for says, given in {"lacks bias": [model.weight], "outside": [*model.parameters(), nn.Parameter()]}.items():
        with pytest.raises(murmuration.CodeError, match=says):
            murmuration.private(model, torch.optim.SGD(given), rows())


def test_the_batches_are_only_for_the_training_that_has_joined(monkeypatch: pytest.MonkeyPatch) -> None:
    model = nn.Linear(4, 1)
    loader = murmuration.private(model, another(model), rows())
    with pytest.raises(murmuration.CodeError, match=r"Call murmuration\.join before"):
        next(iter(loader))
    with pytest.raises(murmuration.CodeError, match="the same one optimizer"):
        murmuration.join(model, another(model), evaluate=lambda: None)
    _, loader = joined(nn.Linear(4, 1), rows())
    with pytest.raises(murmuration.CodeError, match="Evaluate on public rows"), torch.no_grad():
        next(iter(loader))
    monkeypatch.setenv("WORLD_SIZE", "2")
    with pytest.raises(murmuration.CodeError, match="torchrun"):
        joined(nn.Linear(4, 1), rows())
