"""Lightning, and libraries that keep weights in their own way: loralib, timm, torchao, peft and LeViT."""

from typing import Any

import numpy as np
import pytest
from scripted_validator import ScriptedValidator, begin, distance, train_alone, with_and_without_restart

torch = pytest.importorskip("torch")
pytest.importorskip("lightning")

LIGHTNING = """
import lightning, torch, murmuration.lightning
from torch.utils.data import DataLoader

class Module(lightning.LightningModule):
    def __init__(self):
        super().__init__()
        self.layer = torch.nn.Linear(3, 1)

    def training_step(self, batch, number):
        return (self.layer(batch) - 1).square().mean()

    def validation_step(self, batch, number):
        self.log("val_loss", self.training_step(batch, number), batch_size=len(batch), on_step=True)

    def configure_optimizers(self):
        optimizer = torch.optim.Adam(self.parameters(), 0.1)
        return [optimizer], [torch.optim.lr_scheduler.ExponentialLR(optimizer, 0.5)]

rows = torch.randn(8, 3, generator=torch.Generator().manual_seed(0))
module = Module()
callbacks = [murmuration.lightning.Join(ARGUMENTS)]
trainer = lightning.Trainer(max_epochs=5, callbacks=callbacks, enable_progress_bar=False)
trainer.fit(module, DataLoader(rows, 4), DataLoader(rows, 2))
(murmuration.outputs() / "bias.txt").write_text(str(module.layer.bias.item()))
"""

TRAINER = """
import torch, transformers, murmuration.huggingface

class Model(torch.nn.Linear):
    def forward(self, x, labels):
        if len(x) > 7:
            raise torch.OutOfMemoryError("CUDA out of memory.")
        return {"loss": (super().forward(x) - 1).square().mean()}

rows = [{"x": torch.ones(1), "labels": 0}] * 12
arguments = transformers.TrainingArguments("out", report_to="none", use_cpu=True, learning_rate=0.1, ARGUMENTS)
trainer = transformers.Trainer(Model(1, 1), arguments, train_dataset=rows, eval_dataset=rows[:2])
trainer.add_callback(murmuration.huggingface.Join(trainer, local_epochs=EPOCHS))
trainer.train()
"""


def wrap(model: Any, evaluate: Any = float) -> Any:
    from murmuration.pytorch.model import TorchModel

    return TorchModel(model, evaluate)


def plain_lightning_run(first: dict[str, Any]) -> dict[str, Any]:
    rows = torch.randn(8, 3, generator=torch.Generator().manual_seed(0))
    layer = torch.nn.Linear(3, 1)
    layer.load_state_dict({name.removeprefix("layer."): torch.tensor(one) for name, one in first.items()})
    optimizer = torch.optim.Adam(layer.parameters(), 0.1)
    for _ in range(5):
        for batch in rows.split(4):
            optimizer.zero_grad()
            (layer(batch) - 1).square().mean().backward()
            optimizer.step()
        optimizer.param_groups[0]["lr"] /= 2
    return {f"layer.{name}": one.numpy() for name, one in layer.state_dict().items()}


@pytest.mark.parametrize("arguments", ["local_epochs=1", ""])
def test_lightning_trains_as_a_plain_loop_does_also_after_a_restart(
    validator: ScriptedValidator, arguments: str
) -> None:
    script = LIGHTNING.replace("ARGUMENTS", arguments)
    started = begin(validator, script).weights
    validator.replace_pod()
    undisturbed, restarted = with_and_without_restart(validator, script, rounds=5, killed_after=2)
    assert distance(undisturbed, plain_lightning_run(started)) < 1e-5
    assert distance(undisturbed, restarted) < 1e-5


def test_lightning_reports_its_validation_and_ends_with_the_result(validator: ScriptedValidator) -> None:
    first = begin(validator, LIGHTNING.replace("ARGUMENTS", "local_epochs=1")).weights
    result = {"layer.weight": np.zeros((1, 3), np.float32), "layer.bias": np.full(1, 3, np.float32)}
    assert validator.train(first, 1).fields["rows"] == 8
    assert validator.evaluate(result, 1).fields["loss"] == 4
    train_alone(validator, first, range(2, 4))
    validator.finish(result, 1)
    assert validator.outputs["bias.txt"] == b"3.0"


BEST = {"layer.weight": np.zeros((1, 3), np.float32), "layer.bias": np.full(1, 3, np.float32)}


def test_lightning_reports_a_module_that_logs_nothing_in_its_sanity_check(validator: ScriptedValidator) -> None:
    script = LIGHTNING.replace("ARGUMENTS", "local_epochs=1")
    validator.train(begin(validator, script.replace("self.log(", "self.trainer.sanity_checking or self.log(")).weights)
    assert validator.evaluate(BEST, 1).fields["loss"] == 4


def test_lightning_ends_with_the_result_beside_a_moving_average(validator: ScriptedValidator) -> None:
    script = LIGHTNING.replace("ARGUMENTS)", "local_epochs=1), lightning.pytorch.callbacks.EMAWeightAveraging()")
    started = begin(validator, script)
    assert "WeightAveraging has no effect on the result" in started.fields["warnings"][0]
    train_alone(validator, started.weights, range(1, 3))
    validator.finish(BEST, 2)
    assert validator.outputs["bias.txt"] == b"3.0"


def test_lightning_counts_the_rows_that_its_loaders_draw() -> None:
    from torch.utils import data

    from murmuration.lightning import _rows_of

    rows = torch.zeros(100)
    some = data.DataLoader(rows, 4, sampler=data.SubsetRandomSampler(range(30)))
    assert _rows_of(some) == 30
    assert _rows_of({"some": some, "all": data.DataLoader(rows)}) == 130
    assert _rows_of(data.DataLoader(rows, sampler=data.WeightedRandomSampler([1.0] * 100, 900))) == 100
    assert _rows_of(data.DataLoader(rows, sampler=data.DistributedSampler(rows, 4, 0))) == 100
    assert _rows_of(data.DataLoader(rows, batch_sampler=[[0, 1], [2]])) == 3


@pytest.mark.parametrize("epochs", ["1", "None"])
def test_the_trainer_goes_on_after_a_restart(validator: ScriptedValidator, epochs: str) -> None:
    script = TRAINER.replace("ARGUMENTS", "num_train_epochs=4, per_device_train_batch_size=4").replace("EPOCHS", epochs)
    assert distance(*with_and_without_restart(validator, script, rounds=4, killed_after=2)) < 1e-6


def test_the_trainer_may_find_its_batch_size(validator: ScriptedValidator) -> None:
    first = begin(validator, TRAINER.replace("ARGUMENTS", "auto_find_batch_size=True").replace("EPOCHS", "None"))
    assert distance(first.weights, train_alone(validator, first.weights, range(1, 3))) > 0


def test_an_adapter_of_loralib_learns_after_an_evaluation(validator: ScriptedValidator) -> None:
    script = """
import loralib, torch, murmuration
model = torch.nn.Sequential(loralib.Linear(4, 4, r=2), torch.nn.Linear(4, 1))
optimizer = torch.optim.SGD(model.parameters(), 0.1)
x = torch.randn(16, 4)
loss = lambda: (model(x) - x[:, :1]).square().mean()
murmuration.join(model, optimizer, evaluate=loss)
while True:
    optimizer.zero_grad()
    loss().backward()
    optimizer.step()
"""
    first = begin(validator, script).weights
    before = validator.train(first).weights
    ruined = {**first, "0.lora_B": first["0.lora_B"] + 100}
    good, bad = (validator.evaluate(weights, 1).fields["loss"] for weights in (first, ruined))
    assert good < bad
    assert distance(before, validator.train(first, 2).weights) < 1e-4 < distance(before, first)


def test_levit_measures_the_weights_that_it_is_given() -> None:
    from transformers.models.levit.modeling_levit import LevitAttention

    layer, x = LevitAttention(8, 4, 2, 2, 3), torch.randn(2, 9, 8)
    model = wrap(layer, lambda: layer(x).square().mean().item())
    first = model.evaluate()
    model.set_weights({"attention_biases": 50 * torch.randn(layer.attention_biases.shape).numpy()})
    assert model.evaluate() != first


@pytest.mark.parametrize("name", ["adamw", "madgrad", "lookahead_adamw"])
def test_an_optimizer_of_timm_keeps_the_merge(validator: ScriptedValidator, name: str) -> None:
    script = f"""
import timm.optim, torch, murmuration
model = torch.nn.Linear(4, 4, bias=False)
optimizer = timm.optim.create_optimizer_v2(model, "{name}", lr=1e-4)
murmuration.join(model, optimizer, evaluate=lambda: model.weight.sum())
while True:
    model.weight.grad = torch.ones(4, 4)
    optimizer.step()
"""
    first = begin(validator, script, localSteps=50).weights
    validator.train(first, 1)
    merged = {"weight": first["weight"] + 10}
    assert distance(merged, validator.train(merged, 2).weights) < 0.2


def test_a_base_in_buffers_is_frozen() -> None:
    """GPTQ and AWQ keep the packed matrix and its scales in buffers."""

    def adapted(seed: int) -> Any:
        layer = torch.nn.Linear(4, 4)
        layer.base = torch.nn.Module()
        layer.base.register_buffer("qweight", torch.full((512, 4096), seed, dtype=torch.int32))
        layer.base.register_buffer("scales", torch.ones(32, 4096, dtype=torch.float16))
        return wrap(layer)

    one, other = adapted(1), adapted(2)
    with torch.profiler.profile(profile_memory=True) as profile:
        one.evaluate()
    assert sum(event.cpu_memory_usage for event in profile.events() if event.name == "aten::clone") < 2**20
    assert list(one.shapes) == ["weight", "bias"]
    assert one.frozen_digest() != other.frozen_digest()


def test_a_base_of_torchao_has_a_digest() -> None:
    from torchao.quantization import Int8WeightOnlyConfig, quantize_

    def digest(seed: int) -> str:
        torch.manual_seed(seed)
        model = torch.nn.Sequential(torch.nn.Linear(64, 64, bias=False).requires_grad_(False))
        quantize_(model, Int8WeightOnlyConfig())
        return wrap(model.append(torch.nn.Linear(64, 1))).frozen_digest()

    assert digest(1) == digest(1) != digest(2)
