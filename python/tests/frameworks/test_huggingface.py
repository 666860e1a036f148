import importlib.util

import numpy as np
import pytest
from scripted_validator import ScriptedValidator

pytestmark = pytest.mark.skipif(importlib.util.find_spec("transformers") is None, reason="it needs transformers")

# Each step adds 1 to the weight, so that the test can count steps.
SCRIPT = """
import torch, transformers
import murmuration.huggingface

class Counter(torch.nn.Linear):
    def forward(self, x, labels):
        return {"loss": -super().forward(x).mean()}

rows = [{"x": torch.ones(1), "labels": 0}] * 10
arguments = transformers.TrainingArguments(
    "out", num_train_epochs=1, per_device_train_batch_size=1, gradient_accumulation_steps=2, optim="sgd",
    learning_rate=1, lr_scheduler_type="constant", max_grad_norm=0, save_strategy="no", report_to="none", use_cpu=True,
)
trainer = transformers.Trainer(Counter(1, 1, bias=False), arguments, train_dataset=rows, eval_dataset=rows)
trainer.add_callback(murmuration.huggingface.Join(trainer))
trainer.train()
"""


def run(validator: ScriptedValidator, script: str, processes: int = 1) -> None:
    validator.environment |= {"HF_HUB_OFFLINE": "1", "HF_HUB_DISABLE_TELEMETRY": "1"}
    (validator.folder / "train.py").write_text(script)
    validator.python("-m", "murmuration", "run", "--processes", str(processes), "train.py")


def test_a_restarted_trainer_goes_on_with_its_schedule_and_ends_with_it(validator: ScriptedValidator) -> None:
    run(validator, SCRIPT.replace('"constant"', '"linear"').replace("num_train_epochs=1", "max_steps=8"))
    validator.start()
    zero = {"weight": np.zeros((1, 1))}
    # The learning rate falls by an eighth with each step, and two rounds have had four of them.
    assert validator.train(zero, 3).weights["weight"].item() == (4 + 3) / 8
    last = validator.train(zero, 4)
    assert (last.fields, last.weights["weight"].item()) == ({"rows": 10, "finished": True}, (2 + 1) / 8)
    assert validator.stop() == 0


def test_a_trainer_runs_on_two_ranks_that_have_the_settings_before_their_group(validator: ScriptedValidator) -> None:
    run(validator, SCRIPT.replace("] * 10", "] * 4 * murmuration.settings().of"), processes=2)
    assert set(validator.start(of=3).weights) == {"weight"}
    weights = {"weight": np.full((1, 1), -10.0)}
    assert validator.train(weights).weights["weight"].item() == -8
    assert validator.evaluate(weights).fields == {"loss": 10}
    last = validator.train(weights, 2)
    assert (last.fields, last.weights["weight"].item()) == ({"rows": 12, "finished": True}, -9)
    assert validator.stop() == 0


def test_the_steps_of_a_trainer_are_divided_into_rounds(validator: ScriptedValidator) -> None:
    run(validator, SCRIPT)
    assert validator.start().fields == {}
    weights = {"weight": np.full((1, 1), -10.0)}
    assert validator.evaluate(weights).fields == {"loss": 10}
    for round in (1, 2):
        assert validator.train(weights, round).weights["weight"].item() == -8
        assert validator.evaluate(weights, round).fields == {"loss": 10}
    last = validator.train(weights, 3)
    assert (last.fields, last.weights["weight"].item()) == ({"rows": 10, "finished": True}, -9)
    assert validator.stop() == 0
