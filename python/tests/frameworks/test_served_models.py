"""Each framework trains a round, and answers with its result as the plain model does."""

import numpy as np
import pytest
from scripted_validator import ScriptedValidator, begin
from served_layer import ROWS, assert_serves_linear_layer, trained
from serving_validator import ServingValidator

TORCH = """
import torch, murmuration
torch.manual_seed(0)
layers = [torch.nn.Linear(3, 3), torch.nn.BatchNorm1d(3), torch.nn.Dropout(0.5), torch.nn.Linear(3, 2)]
model = torch.nn.Sequential(*layers)
model[0].requires_grad_(False)
model.register_buffer("of_site", torch.tensor([float(murmuration.settings().index)]))
optimizer = torch.optim.SGD(model.parameters(), 0.1)
run = murmuration.join(model, optimizer, evaluate=lambda: 1.0, predict=model)
for epoch in run.epochs(2):
    model(torch.randn(8, 3)).square().mean().backward()
    optimizer.step()
"""

LIGHTNING = """
import lightning, torch, murmuration.lightning

class Module(lightning.LightningModule):
    def __init__(self):
        super().__init__()
        self.layer, self.dropout = torch.nn.Linear(3, 2), torch.nn.Dropout(0.5)

    def forward(self, x):
        return self.dropout(self.layer(x))

    def training_step(self, batch, number):
        return self(batch).square().mean()

    def configure_optimizers(self):
        return torch.optim.SGD(self.parameters(), 0.1)

module = Module()
join = murmuration.lightning.Join(lambda: 1.0, local_epochs=1, predict=module)
lightning.Trainer(max_epochs=2, callbacks=[join]).fit(module, torch.utils.data.DataLoader(torch.randn(8, 3), 4))
"""

TRAINER = """
import torch, transformers, murmuration.huggingface

class Model(torch.nn.Linear):
    def forward(self, x, labels=None):
        logits = super().forward(x)
        loss = None if labels is None else logits.square().mean()
        return transformers.modeling_outputs.SequenceClassifierOutput(loss=loss, logits=logits)

model = Model(3, 2)
arguments = transformers.TrainingArguments("out", num_train_epochs=2, report_to=[], save_strategy="no", use_cpu=True)
trainer = transformers.Trainer(model, arguments, train_dataset=[{"x": torch.ones(3), "labels": 0}] * 4)
trainer.add_callback(murmuration.huggingface.Join(trainer, lambda: 1.0, local_epochs=1, predict=model))
trainer.train()
"""


@pytest.mark.parametrize(
    ("package", "script", "output"),
    [("lightning", LIGHTNING, "outputs"), ("transformers", TRAINER, "logits")],
    ids=["Lightning", "Trainer"],
)
def test_a_callback_serves_each_version(validator: ScriptedValidator, package: str, script: str, output: str) -> None:
    pytest.importorskip(package)
    assert_serves_linear_layer(validator, script, output, lambda kernel: kernel.T)


@pytest.mark.parametrize(
    ("package", "script"), [("lightning", LIGHTNING), ("transformers", TRAINER)], ids=["Lightning", "Trainer"]
)
def test_a_callback_scores_the_weights_of_others(validator: ScriptedValidator, package: str, script: str) -> None:
    pytest.importorskip(package)
    first = begin(validator, script.replace(" predict=", " validation=(torch.eye(3), [0, 1, 0]), predict="))
    assert first.fields["scores"] is True
    weights = {name: np.full_like(one, 2) for name, one in first.weights.items()}
    assert validator.ask({"do": "score"}, weights).weights["scores"].tolist() == [[4, 4]] * 3


def test_a_module_answers_in_evaluation_mode_with_the_frozen_tensors_of_its_training(
    validator: ScriptedValidator,
) -> None:
    torch = pytest.importorskip("torch")
    weights, frozen = trained(validator, TORCH)
    torch.manual_seed(0)
    hidden = torch.nn.Linear(3, 3)(torch.from_numpy(ROWS)).detach().numpy()
    normal = (hidden - weights["1.running_mean"]) / np.sqrt(weights["1.running_var"] + 1e-5)
    expected = (normal * weights["1.weight"] + weights["1.bias"]) @ weights["3.weight"].T + weights["3.bias"]
    with ServingValidator(validator.folder, TORCH) as pod:
        assert "other frozen weights" in str(pod.load("other", weights, frozen="0" * 64))
        assert pod.load("one", weights, frozen=frozen) is None
        for rows in (ROWS, ROWS.astype(np.float64)):
            np.testing.assert_allclose(pod.predict("one", True, x=rows)["outputs"], expected, rtol=1e-4, atol=1e-6)


def test_a_server_refuses_a_version_of_which_each_site_has_its_own_constants(validator: ScriptedValidator) -> None:
    pytest.importorskip("torch")
    started = begin(validator, TORCH)
    weights = validator.train({**started.weights, "of_site": np.array([7], np.float32)}, 1).weights
    with ServingValidator(validator.folder, TORCH) as pod:
        assert "own value of of_site" in str(pod.load("one", weights, frozen=started.fields["frozen"], hasRows=False))
        assert pod.load("one", weights, frozen=started.fields["frozen"]) is None


IDS = """
import torch, murmuration
model = torch.nn.Linear(1, 1).to(torch.DTYPE)
predict = lambda id, amount: {"id": id.long(), "scaled": model(amount)}
run = murmuration.join(model, torch.optim.SGD(model.parameters(), 0.1), evaluate=lambda: 1.0, predict=predict)
"""


@pytest.mark.parametrize("typed", [False, True])
@pytest.mark.parametrize(("dtype", "number"), [("float32", 123456789.0), ("bfloat16", 1001.0)])
def test_a_whole_number_is_rounded_only_for_a_layer_that_needs_that(
    validator: ScriptedValidator, dtype: str, number: float, typed: bool
) -> None:
    pytest.importorskip("torch")
    weights = {"weight": np.array([[2]], np.float32), "bias": np.zeros(1, np.float32)}
    with ServingValidator(validator.folder, IDS.replace("DTYPE", dtype)) as pod:
        assert pod.load("one", weights) is None
        outputs = pod.predict("one", typed, id=np.array([number]), amount=np.array([[number]]))
    assert (outputs["id"].item(), outputs["scaled"].item()) == (number, pytest.approx(2 * number, rel=0.01))
