"""What PyTorch, the Trainer of Hugging Face and the real Opacus draw in a training pod."""

import re
from pathlib import Path

import numpy as np
import pytest
from repeated import assert_drawn, run_twice, shown_at_start
from scripted_validator import PACKAGE_FOLDER, write_pulled

import murmuration
from murmuration.noise import Secret

torch = pytest.importorskip("torch")
opacus = pytest.importorskip("opacus")

BEGINNING = """
import pickle, random, numpy as np, torch, murmuration
from torch.utils.data import DataLoader, TensorDataset, random_split

model = torch.nn.Linear(4, 1)
optimizer = torch.optim.SGD(model.parameters(), lr=0.1)
evaluate = lambda: model(torch.ones(1, 4)).abs().item()
split = lambda: random_split(range(20), [10, 10])[0].indices
"""
LOOP = """
show("before", split())
murmuration.join(model, optimizer, evaluate=evaluate)
pickle.dumps(model)
model(torch.ones(4))
show("after", split())
while True:
    random.seed(0), np.random.seed(0), torch.manual_seed(0)
    show("seeded", split())
    GRADIENTS
    show("python", random.random()), show("numpy", np.random.normal()), show("torch", torch.randn(4))
    optimizer.step()
"""
GRADIENTS = {
    "backward": "model(torch.ones(4)).backward()",
    "autograd": "torch.autograd.grad(model(torch.ones(4)), list(model.parameters()))",
    "compiled": "torch.compile(model, backend='aot_eager', fullgraph=True)(torch.ones(4)).backward()",
    "func": "torch.vmap(torch.func.grad(lambda p, x: torch.func.functional_call(model, p, x).sum()), (None, 0))"
    "(dict(model.state_dict()), torch.ones(2, 4))",
}


@pytest.mark.parametrize("way", GRADIENTS)
def test_a_loop_keeps_its_splits_and_has_secret_noise_despite_its_seeds(tmp_path: Path, way: str) -> None:
    both = run_twice(tmp_path, BEGINNING + LOOP.replace("GRADIENTS", GRADIENTS[way]))
    assert_drawn(both, same="first before after seeded", secret="python numpy torch")


ROWS = """
import opacus
torch.manual_seed(0)
loader = DataLoader(TensorDataset(torch.randn(400, 4), torch.arange(400)), batch_size=40, generator=torch.Generator())
"""
# The gradients are zero, so the weights change only by the noise.
PRIVATE_STEP = """
def step():
    torch.manual_seed(0)
    inputs, numbers = next(iter(loader))
    show("batch", numbers)
    optimizer.zero_grad()
    (0 * model(inputs).sum()).backward()
    show("torch", torch.randn(4)), show("numpy", np.random.normal())
    torch.manual_seed(0)
    optimizer.step()
"""
MAKE_PRIVATE, JOIN = re.findall(
    r"```python\n(model, optimizer, loader = .*?)(run = .*?)```",
    (PACKAGE_FOLDER.parent / "docs/reference/python.md").read_text(),
    re.DOTALL,
)[0]
STEPS = PRIVATE_STEP + "while True: step()"
SERVE = """
def train(weights, round):
    step()
    return {"noise": optimizer.params[0].grad.numpy()}

murmuration.serve({"noise": np.zeros((1, 4))}, train, lambda weights: 1)
"""


@pytest.mark.parametrize("script", [MAKE_PRIVATE + JOIN, JOIN + MAKE_PRIVATE], ids=["before join", "after join"])
def test_opacus_has_secret_noise_and_batches(tmp_path: Path, script: str) -> None:
    both = run_twice(tmp_path, BEGINNING + ROWS + script + STEPS)
    assert_drawn(both, same="first", secret="trained batch")
    assert (both[0].tensors, len(both[0].shown["batch"])) == ({"weight", "bias"}, 4)


def test_opacus_is_secret_in_a_function_that_sets_seeds_and_passes_a_generator(tmp_path: Path) -> None:
    private = MAKE_PRIVATE.replace("module=", "noise_generator=torch.Generator(), module=")
    both = run_twice(tmp_path, BEGINNING + ROWS + private + PRIVATE_STEP + SERVE)
    assert_drawn(both, same="torch", secret="trained batch")
    assert "sets a seed within a round" in both[0].log


def test_ranks_draw_in_secret_and_agree_where_their_seeds_did(tmp_path: Path) -> None:
    ranks = """
torch.distributed.init_process_group("gloo")
np.random.seed(torch.distributed.get_rank())
model = opacus.distributed.DifferentiallyPrivateDistributedDataParallel(model)
"""
    both = run_twice(tmp_path, BEGINNING + ROWS + ranks + MAKE_PRIVATE + JOIN + STEPS, processes=2)
    assert_drawn(both, same="first", secret="trained batch0 batch1 torch0 numpy0 numpy1")
    shown = both[0].shown
    assert shown["torch0"] == shown["torch1"]
    assert shown["numpy0"] != shown["numpy1"]
    assert both[0].tensors == {"weight", "bias"}


def test_the_seed_of_a_trainer_makes_its_first_weights_and_not_its_noise(tmp_path: Path) -> None:
    script = """
import torch, transformers, murmuration.huggingface

class Noisy(torch.nn.Linear):
    def forward(self, x, labels):
        if self.training:
            show("torch", torch.randn(4))
            transformers.set_seed(0)
        return {"loss": super().forward(x).abs().mean()}

arguments = transformers.TrainingArguments("out", max_steps=9, save_strategy="no", report_to="none", use_cpu=True)
rows = [{"x": torch.ones(1), "labels": 0}]
trainer = transformers.Trainer(model_init=lambda: Noisy(1, 1), args=arguments, train_dataset=rows, eval_dataset=rows)
trainer.add_callback(murmuration.huggingface.Join(trainer))
trainer.train()
"""
    offline = {"HF_HUB_OFFLINE": "1", "HF_HUB_DISABLE_TELEMETRY": "1"}
    assert_drawn(run_twice(tmp_path, script, environment=offline), same="first", secret="torch")


def test_pytorch_is_secret_if_the_first_round_imports_it(tmp_path: Path) -> None:
    script = """
import numpy as np, murmuration
murmuration.serve({"w": np.zeros(4)}, lambda *_: {"w": __import__("torch").randn(4).numpy()}, lambda _: 1)
"""
    assert_drawn(run_twice(tmp_path, script), same="first", secret="trained")


def test_no_seed_of_32_bits_gives_the_noise(monkeypatch: pytest.MonkeyPatch) -> None:
    cuda_seeds: list[int] = []
    monkeypatch.setattr(torch.cuda, "manual_seed_all", cuda_seeds.append)
    Secret().reseed()
    assert cuda_seeds[0] >= 2**32
    noise = torch.randn(100_000)
    assert (noise.mean().item(), noise.std().item()) == pytest.approx((0, 1), abs=0.03)
    torch.manual_seed(torch.initial_seed())
    assert abs(np.corrcoef(noise, torch.randn(100_000))[0, 1]) < 0.03


def test_a_loop_without_a_validator_keeps_its_seed() -> None:
    model = torch.nn.Linear(1, 1)
    optimizer = torch.optim.SGD(model.parameters())
    murmuration.join(model, optimizer, evaluate=lambda: 0)
    torch.manual_seed(5)
    model(torch.ones(1)).backward()
    optimizer.step()
    assert torch.initial_seed() == 5


@pytest.mark.parametrize("name", ["weight", "_module.weight"])
def test_a_model_of_opacus_loads_files_with_and_without_its_prefix(tmp_path: Path, name: str) -> None:
    plain = torch.nn.Linear(1, 1, bias=False)
    murmuration.load(opacus.GradSampleModule(plain), write_pulled(tmp_path, {name: np.full((1, 1), 7.0)}))
    assert plain.weight.item() == 7


BUILDING = """
import inspect, murmuration, numpy as np, torch, transformers
from torch import nn
show("noise", torch.randn(ROWS)[0])
class Base(nn.Module):
    def __init__(self):
        super().__init__()
        show("caller", inspect.stack()[1].function)
class Net(Base):
    def __init__(self):
        super().__init__()
        self.constants = torch.randn(2), np.random.normal()
        self.base, self.head = nn.Linear(2, 2).requires_grad_(False), nn.Linear(2, 1)
model = Net()
model.apply(lambda one: one.bias.data.normal_() if isinstance(one, nn.Linear) else None)
nn.init.orthogonal_(model.base.weight)
sizes = dict(vocab_size=4, hidden_size=2, num_hidden_layers=1, num_attention_heads=1, intermediate_size=2)
transformers.BertModel(transformers.BertConfig(**sizes)).save_pretrained("saved")
show("new head", transformers.BertForSequenceClassification.from_pretrained("saved").classifier.weight)
show("constants", model.constants), show("later noise", torch.randn(1))
torch.manual_seed(3)
show("seeded", nn.Linear(1, 1).weight.item())
murmuration.join(model, torch.optim.SGD(model.head.parameters(), lr=0.1), evaluate=lambda: 1.0)
"""


def test_owners_build_the_same_model_between_their_secret_draws(tmp_path: Path) -> None:
    owners = {"north": "5", "south": "9"}
    one, other = (shown_at_start(tmp_path, BUILDING.replace("ROWS", rows), "a", name) for name, rows in owners.items())
    assert {name for name in one if one[name] != other[name]} == {"noise", "later noise"}
    torch.manual_seed(3)
    assert (one["seeded"], one["caller"]) == (str(torch.nn.Linear(1, 1).weight.item()), "__init__")
