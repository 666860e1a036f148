import re
from pathlib import Path

import numpy as np
import pytest
from scripted_validator import SAMPLES, ScriptedValidator, write_pulled

import murmuration
from murmuration.tensors import encode

torch = pytest.importorskip("torch")
nn = torch.nn

# Each step adds 1 to the weight, so that the tests can count steps.
COUNTING = """
import os, torch, murmuration

model = torch.nn.Linear(1, 1, bias=False)
if "RANK" in os.environ:
    torch.distributed.init_process_group("gloo")
    model = torch.nn.parallel.DistributedDataParallel(model)
optimizer = torch.optim.SGD(model.parameters(), lr=1)

def evaluate():
    loss = model(torch.ones(1))[0]
    assert not (loss == 13 and os.environ.get("RANK") == "1"), "unlucky"
    return {"val_loss": loss}

run = murmuration.join(model, optimizer, evaluate=evaluate)
print("rows", list(run.shard(range(7))))
for step in range(5):
    print("round", run.round)
    optimizer.zero_grad()
    (-model(torch.ones(1))).backward()
    optimizer.step()
print("the loop has ended")
"""


def counting(validator: ScriptedValidator) -> Path:
    (validator.folder / "train.py").write_text(COUNTING)
    return validator.folder / "train.py"


def weight(value: float) -> murmuration.Weights:
    return {"weight": np.full((1, 1), value, np.float32)}


def mixed_model() -> object:
    model = nn.Sequential(nn.Linear(2, 2), nn.BatchNorm1d(2), nn.Dropout(), nn.Linear(2, 2), nn.Linear(2, 2))
    model[0].requires_grad_(False)
    model[4].weight = model[3].weight
    model.register_buffer("mask", torch.tensor([0, -torch.inf]))
    return model.to(torch.bfloat16)


def wrap(model: object, evaluate: object = None) -> object:
    from murmuration.pytorch.model import TorchModel

    return TorchModel(model, evaluate)


def test_a_loop_is_divided_into_rounds_and_ends_with_a_short_one(validator: ScriptedValidator) -> None:
    validator.run(counting(validator))
    first = validator.start(index=1, of=3, seed=3).weights
    torch.manual_seed(3)
    assert first["weight"].item() == nn.Linear(1, 1, bias=False).weight.item()
    trained = validator.train(weight(10), round=8)
    assert (trained.weights["weight"].item(), trained.fields) == (12, {"rows": 2})
    assert validator.evaluate(weight(50)).fields == {"loss": 50}
    assert validator.start(index=1, of=3, seed=3).weights["weight"] == first["weight"]
    assert validator.train(weight(20), round=9).weights["weight"].item() == 22
    last = validator.train(weight(30), round=10)
    assert (last.weights["weight"].item(), last.fields) == (31, {"rows": 2, "finished": True})
    assert validator.train(weight(30), round=10).weights["weight"].item() == 30
    assert validator.stop() == 0
    assert "rows [1, 4]\nround 8\nround 8\nround 9\n" in validator.log


def test_two_ranks_follow_one_session_and_stop_within_the_loop(validator: ScriptedValidator) -> None:
    launch = ["--nproc-per-node=2", "--rdzv-backend=c10d", "--rdzv-endpoint=127.0.0.1:0", "--local-addr=127.0.0.1"]
    validator.python("-m", "torch.distributed.run", *launch, "-m", "murmuration", "run", str(counting(validator)))
    validator.start()
    assert validator.train(weight(10)).weights["weight"].item() == 12
    assert validator.evaluate(weight(13)).fields["error"].endswith("Only the log of the code has its text.")
    assert "unlucky" in validator.log
    assert validator.evaluate(weight(14)).fields == {"loss": 14}
    assert validator.stop() == 0
    assert len(validator.sessions) == 1
    assert "the loop has ended" not in validator.log


def test_the_resnet_sample_learns_and_its_weights_load(validator: ScriptedValidator) -> None:
    import runpy

    sample = SAMPLES / "resnet" / "train.py"
    validator.run(sample)
    weights = validator.start(localSteps=40, of=4).weights
    for round in range(1, 4):
        weights = validator.train(weights, round).weights
    measured = validator.evaluate(weights).fields
    assert measured["metrics"]["accuracy"] > 0.7
    write_pulled(validator.folder, weights)
    code = runpy.run_path(str(sample))
    model = code["resnet"]().eval()
    murmuration.load(model, validator.folder)
    assert code["validate"](model, code["stripes"](256, seed=2))["loss"] == pytest.approx(measured["loss"], rel=1e-3)


def test_trainable_parameters_and_statistics_are_exchanged_once_as_float32() -> None:
    weights = wrap(mixed_model()).weights()
    floats = {"1.weight", "1.bias", "1.running_mean", "1.running_var", "3.weight", "3.bias", "4.bias"}
    assert set(weights) == {*floats, "mask", "murmuration.marks"}
    assert {tensor.dtype for tensor in weights.values()} == {np.dtype(np.float32)}


def test_the_digest_follows_only_frozen_parameters() -> None:
    model = mixed_model()
    digest = wrap(model).frozen_digest()
    model[3].bias.data += 1
    assert wrap(model).frozen_digest() == digest
    model[0].bias.data += 1
    assert wrap(model).frozen_digest() != digest


def test_a_model_in_bfloat16_is_sent_in_that_type() -> None:
    library = pytest.importorskip("safetensors.torch")
    model = mixed_model()
    model[1].float()
    wrapped = wrap(model)
    sent = library.load(b"".join(encode(wrapped.weights(), bfloat16=wrapped.facts()["bfloat16"])))
    assert (sent["3.weight"].dtype, sent["1.weight"].dtype) == (torch.bfloat16, torch.float32)
    assert torch.equal(sent["3.weight"], model[3].weight)


def test_an_evaluation_keeps_modes_generators_and_counters() -> None:
    model = mixed_model()
    model[2].eval()
    modes = [module.training for module in model.modules()]
    state = torch.get_rng_state()
    wrap(model, lambda: model.train()(torch.rand(4, 2, dtype=torch.bfloat16))).evaluate()
    assert [module.training for module in model.modules()] == modes
    assert torch.equal(torch.get_rng_state(), state)
    assert model[1].num_batches_tracked == 0


def test_a_parameter_that_is_unfrozen_later_is_named_where_the_script_cannot_start_again() -> None:
    model = mixed_model()
    wrapped = wrap(model)
    model[0].requires_grad_(True)
    with pytest.raises(murmuration.CodeError, match=r"0\.bias was frozen.*shared=\[.0\.\*.\]"):
        wrapped.weights()


def test_without_a_validator_a_loop_trains_alone(capsys: pytest.CaptureFixture[str]) -> None:
    model = nn.Linear(1, 1)
    optimizer = torch.optim.SGD(model.parameters(), lr=1)
    run = murmuration.join(model, optimizer, evaluate=lambda: 0)
    for _ in range(run.settings.local_steps):
        optimizer.step()
    run.finish()
    assert (run.round, len(run.shard(range(5)))) == (2, 5)
    assert re.search(r"trains alone.*murmuration: loss 0\n$", capsys.readouterr().err, re.DOTALL)


def test_without_a_validator_an_endless_loop_ends_after_its_rounds() -> None:
    model = nn.Linear(1, 1)
    optimizer = torch.optim.SGD(model.parameters(), lr=1)
    run = murmuration.join(model, optimizer, evaluate=lambda: 0, rounds=2)
    with pytest.raises(SystemExit):
        for _ in range(1000):
            optimizer.step()
    assert run.round == 2


@pytest.mark.parametrize(("fused", "steps"), [(False, 1), (True, 2)])
def test_a_step_that_the_scaler_skips_leaves_the_weights_finite(fused: bool, steps: int) -> None:
    model = nn.Linear(1, 1)
    optimizer = torch.optim.AdamW(model.parameters(), fused=fused)
    run = murmuration.join(model, optimizer, evaluate=lambda: 0)
    scaler = torch.amp.GradScaler("cpu")
    for factor in (torch.inf, 1):
        optimizer.zero_grad()
        scaler.scale(factor * model(torch.ones(1))).backward()
        scaler.step(optimizer)
        scaler.update()
    # A fused optimizer is called in any case, and skips the step itself.
    assert run.steps == steps
    assert model.weight.isfinite().all()


def test_new_weights_are_used_within_autocast() -> None:
    model = nn.Linear(1, 1, bias=False)
    wrapped = wrap(model, lambda: model(torch.ones(1, 1)).item())
    with torch.autocast("cpu"):
        model(torch.ones(1, 1))
        wrapped.set_weights(weight(3))
        assert wrapped.evaluate() == model(torch.ones(1, 1)).item() == 3


def test_the_last_of_several_optimizers_counts_the_steps(capsys: pytest.CaptureFixture[str]) -> None:
    model = nn.ModuleDict({"critic": nn.Linear(1, 1), "generator": nn.Linear(1, 1)})
    critic, generator = (torch.optim.SGD(part.parameters(), lr=1) for part in model.values())
    run = murmuration.join(model, [critic, generator], evaluate=lambda: 0)
    for optimizer in (critic, critic, generator):
        optimizer.step()
    assert run.steps == 1
    assert "not exchanged" not in capsys.readouterr().err
    murmuration.join(model["generator"], [critic, generator], evaluate=lambda: 0)
    assert "lacks 2 of the optimizer's 4 tensors" in capsys.readouterr().err


def test_an_optimizer_that_would_not_train_the_merged_weights_is_refused() -> None:
    class ScheduleFree(torch.optim.SGD):
        def eval(self) -> None:
            """Would put its averaged weights into the model."""

    model = nn.Linear(1, 1)
    with pytest.raises(murmuration.CodeError, match="ScheduleFree keeps its own copy"):
        murmuration.join(model, ScheduleFree(model.parameters()), evaluate=lambda: 0)
    with pytest.raises(murmuration.CodeError, match="no parameter of the model"):
        murmuration.join(model, torch.optim.SGD(nn.Linear(1, 1).parameters()), evaluate=lambda: 0)


WITH_WORKERS = """
import torch, murmuration

settings = murmuration.settings()

class Stream(torch.utils.data.IterableDataset):
    def __iter__(self):
        return iter(range(murmuration.settings().seed, 20))

if __name__ == "__main__":
    model = torch.nn.Linear(1, 1, bias=False)
    optimizer = torch.optim.SGD(model.parameters(), lr=1)
    run = murmuration.join(model, optimizer, evaluate=lambda: 0)
    schedule = torch.optim.lr_scheduler.LambdaLR(optimizer, lambda _: 10**run.steps)
    method = settings.config["by"]
    rows = torch.utils.data.DataLoader(run.shard(Stream()), num_workers=1, multiprocessing_context=method)
    for row in rows:
        optimizer.zero_grad()
        (-model(row.float())).backward()
        optimizer.step()
        schedule.step()
"""


@pytest.mark.parametrize("method", ["fork", "spawn"])
def test_workers_get_the_settings_and_a_shard_of_a_stream(validator: ScriptedValidator, method: str) -> None:
    (validator.folder / "train.py").write_text(WITH_WORKERS)
    validator.run("train.py")
    validator.start(seed=1, index=1, of=3, config={"by": method})
    # The rows are 2 and 5, and the schedule is at the steps 2 and 3.
    assert validator.train(weight(0), round=2).weights["weight"].item() == 5200
    assert validator.stop() == 0
    assert len(validator.sessions) == 1


def test_a_script_that_starts_again_leaves_no_worker_behind(validator: ScriptedValidator) -> None:
    psutil = pytest.importorskip("psutil")
    (validator.folder / "train.py").write_text(WITH_WORKERS)
    validator.run("train.py")
    validator.start(seed=1, config={"by": "fork"})
    validator.train(weight(0))
    [script] = psutil.Process(validator.process.pid).children()
    [worker] = script.children()
    validator.start(seed=2, config={"by": "fork"})
    assert worker.status() == psutil.STATUS_ZOMBIE
    # The rows are 2 and 3, so the script has its new settings.
    assert validator.train(weight(0)).weights["weight"].item() == 32


def test_a_child_process_cannot_join(validator: ScriptedValidator) -> None:
    (validator.folder / "train.py").write_text(WITH_WORKERS.replace('if __name__ == "__main__":', "if True:"))
    validator.run("train.py")
    validator.start(config={"by": "spawn"})
    assert validator.train(weight(0)).fields["error"].startswith("RuntimeError at train.py")
    assert "DataLoader worker" in validator.log
    assert "A child process cannot join the training" in validator.log
    assert len(validator.sessions) == 1


def test_the_error_of_a_later_rank_is_reported_and_ends_the_log(validator: ScriptedValidator) -> None:
    failing = COUNTING.replace("    optimizer.zero_grad()", '    assert os.environ["RANK"] == "0", "out of memory"')
    (validator.folder / "train.py").write_text(failing)
    validator.python("-m", "murmuration", "run", "--processes", "2", "train.py")
    # The launcher takes this task too, and leaves it to the first rank.
    validator.start()
    validator.offer({"do": "train", "round": 1, "index": 0, "of": 1}, weight(0))
    assert validator.result().fields["error"].startswith("AssertionError at train.py")
    assert validator.exit_code() == 1
    assert "out of memory" in validator.log
    assert "ChildFailedError" not in validator.log
