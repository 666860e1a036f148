"""Loops as people write them: each gives the result of FedAvg, or is refused with the fix."""

import numpy as np
import pytest
from scripted_validator import (
    ScriptedValidator,
    begin,
    distance,
    train_alone,
    with_and_without_restart,
    write_pulled,
)

import murmuration

torch = pytest.importorskip("torch")

# Each step of SGD adds 1 to the weight.
COUNTING = """
import copy, torch, murmuration

model = torch.nn.Linear(1, 1, bias=False)
optimizer = torch.optim.SGD(model.parameters(), lr=1)
evaluate = lambda: model(torch.ones(1))[0]

def step(optimizer):
    model.zero_grad()
    (-model(torch.ones(1))).backward()
    optimizer.step()
"""
JOIN = "run = murmuration.join(model, optimizer, evaluate=evaluate)\n"

SCHEDULED = """
import torch, murmuration

torch.manual_seed(0)
model = torch.nn.Sequential(torch.nn.Linear(3, 4), torch.nn.BatchNorm1d(4), torch.nn.Linear(4, 1))
rows = torch.randn(12, 4, 3)
optimizer = torch.optim.Adam(model.parameters(), lr=0.1)
run = murmuration.join(model, optimizer, evaluate=lambda: model(rows[0]).square().mean(), local=LOCAL)
schedule = torch.optim.lr_scheduler.CosineAnnealingLR(optimizer, 12)
for epoch in EPOCHS:
    for batch in rows[2 * epoch : 2 * epoch + 2]:
        optimizer.zero_grad()
        (model(batch) - 1).square().mean().backward()
        optimizer.step()
        schedule.step()
run.finish()
torch.save(model.state_dict(), murmuration.outputs() / "model.pt")
"""


def weight(value: float) -> murmuration.Weights:
    return {"weight": np.full((1, 1), value, np.float32)}


def scheduled(epochs: str = "run.epochs(6)", local: str = "[]") -> str:
    return SCHEDULED.replace("EPOCHS", epochs).replace("LOCAL", local)


def test_a_round_is_an_epoch_of_any_length(validator: ScriptedValidator) -> None:
    loop = "for epoch in run.epochs(range(1, 5), local_epochs=2):\n    for _ in range(epoch): step(optimizer)"
    begin(validator, COUNTING + JOIN + loop, localSteps=50)
    assert validator.train(weight(10), 1).weights["weight"].item() == 13
    assert validator.train(weight(20), 2).weights["weight"].item() == 27
    assert validator.train(weight(30), 3).fields.items() >= {"finished": True, "idle": True}.items()


@pytest.mark.parametrize("epochs", ["run.epochs(6)", "range(6)"])
@pytest.mark.parametrize("local", ["[]", "[torch.nn.BatchNorm1d]"])
def test_a_replaced_pod_goes_on_with_its_optimizer_schedule_and_place(
    validator: ScriptedValidator, epochs: str, local: str
) -> None:
    assert distance(*with_and_without_restart(validator, scheduled(epochs, local), rounds=6, killed_after=3)) < 1e-6


LATER = "torch.optim.SGD(model.parameters(), lr=10, momentum=0.5)"
WITH_ADAM = f"{COUNTING}model.weight.data.zero_()\noptimizer = torch.optim.Adam(model.parameters())\n{JOIN}"
SWITCHING = f"{WITH_ADAM}for epoch in run.epochs(9):\n    if epoch == 1: optimizer = {LATER}\n    step(optimizer)"


def test_a_replaced_pod_repeats_the_epoch_that_makes_its_optimizer(validator: ScriptedValidator) -> None:
    assert distance(*with_and_without_restart(validator, SWITCHING, rounds=5, killed_after=3)) < 1e-6


def test_epochs_that_take_too_long_to_repeat_are_refused_with_a_fix_that_works(validator: ScriptedValidator) -> None:
    hurried = "import murmuration.resume\nmurmuration.resume._SHARE_OF_TIMEOUT = 0\n"
    weights = train_alone(validator, begin(validator, hurried + SWITCHING).weights, range(1, 4))
    validator.replace_pod()
    begin(validator, hurried + SWITCHING)
    assert "Make both optimizers before the loop" in validator.train(weights, 4).fields["error"]

    validator.replace_pod()
    loop = f"second = {LATER}\nfor epoch in run.epochs(9): step(second if epoch >= 1 else optimizer)"
    assert distance(*with_and_without_restart(validator, hurried + WITH_ADAM + loop, rounds=5, killed_after=3)) < 1e-6


def test_local_tensors_are_not_sent_and_come_back_with_the_pulled_file(validator: ScriptedValidator) -> None:
    started = begin(validator, scheduled(local='[torch.nn.BatchNorm1d, "2.*"]'))
    assert (list(started.weights), started.fields["hasLocal"]) == (["0.bias", "0.weight"], True)
    last = train_alone(validator, started.weights, range(1, 7))
    validator.finish(last, 6)
    pulled = write_pulled(validator.folder / "pulled", last, local=validator.outputs["local.safetensors"])
    model = torch.nn.Sequential(torch.nn.Linear(3, 4), torch.nn.BatchNorm1d(4), torch.nn.Linear(4, 1))
    murmuration.load(model, pulled)
    saved = torch.load(validator.folder / "outputs" / "model.pt")
    assert all(one.equal(saved[name]) for name, one in model.state_dict().items() if one.is_floating_point())
    write_pulled(pulled, started.weights, local=validator.outputs["local.safetensors"])
    with pytest.raises(murmuration.CodeError, match="another version"):
        murmuration.load(model, pulled)


def test_the_steps_of_a_later_optimizer_count(validator: ScriptedValidator) -> None:
    loop = "step(optimizer)\nlater = torch.optim.SGD(model.parameters(), lr=10)\nwhile True: step(later)"
    begin(validator, COUNTING + JOIN + loop)
    assert validator.train(weight(0), 1).weights["weight"].item() == 11
    assert validator.train(weight(0), 2).weights["weight"].item() == 20


BY_HAND = """
    model.zero_grad()
    (-model(torch.ones(1))).backward()
    model.weight.data -= model.weight.grad
"""


def test_updates_by_hand_are_refused_with_a_fix_that_works(validator: ScriptedValidator) -> None:
    begin(validator, f"{COUNTING}{JOIN}for epoch in range(20):{BY_HAND}")
    assert "run.epochs(N)" in validator.train(weight(0), 1).fields["error"]
    validator.replace_pod()
    begin(validator, f"{COUNTING}{JOIN}for epoch in run.epochs(20):{BY_HAND}")
    assert validator.train(weight(5), 1).weights["weight"].item() == 6


def test_a_loop_that_undoes_the_merge_is_refused(validator: ScriptedValidator) -> None:
    loop = """
for epoch in run.epochs(9):
    if epoch > 0:
        model.load_state_dict(own)
    step(optimizer)
    own = copy.deepcopy(model.state_dict())
"""
    begin(validator, COUNTING + JOIN + loop)
    validator.train(weight(0), 1)
    assert "put its own weights back" in validator.train(weight(10), 2).fields["error"]


def test_weights_that_the_script_loads_at_its_end_are_not_sent(validator: ScriptedValidator) -> None:
    loop = "for _ in range(3): step(optimizer)\nmodel.weight.data.fill_(-5)\nrun.finish()"
    begin(validator, COUNTING + JOIN + loop)
    validator.train(weight(0), 1)
    last = validator.train(weight(10), 2).fields
    assert last["idle"] is True
    assert "replaced its weights" in last["warnings"][0]


def test_an_evaluation_of_a_moving_average_is_marked(validator: ScriptedValidator) -> None:
    average = "average = copy.deepcopy(model)\nevaluate = lambda: average.weight.sum()\n"
    loop = "while True:\n    step(optimizer)\n    average.weight.data.lerp_(model.weight.data, 0.5)"
    first = begin(validator, COUNTING + average + JOIN + loop).weights
    validator.evaluate(first, 0)
    assert validator.evaluate(validator.train(first, 1).weights, 1).fields["blind"] is True


def test_a_moving_average_can_be_exchanged_beside_its_model(validator: ScriptedValidator) -> None:
    script = """
average = copy.deepcopy(model)
both = torch.nn.ModuleDict({"model": model, "average": average})
run = murmuration.join(both, optimizer, evaluate=lambda: average.weight.sum())
while True:
    step(optimizer)
    average.weight.data.lerp_(model.weight.data, 0.5)
"""
    first = begin(validator, COUNTING + script).weights
    zeros = {name: 0 * tensor for name, tensor in first.items()}
    trained = validator.train(zeros, 1)
    assert {name: one.item() for name, one in trained.weights.items()} == {"model.weight": 2, "average.weight": 0.5}
    assert "warnings" not in trained.fields
    assert validator.evaluate(trained.weights, 1).fields == {"loss": 0.5}
