"""Trains an adapter with peft and Opacus as the JSON on standard input says, and measures it beside that of Murmuration."""

import json
import sys
import time
import warnings

import peft
import torch
import transformers as hf
from opacus import GradSampleModule
from opacus.accountants import RDPAccountant
from opacus.optimizers import DPOptimizer
from torch.nn.utils.rnn import pad_sequence

warnings.simplefilter("ignore")
hf.logging.disable_progress_bar()
torch.set_num_threads(1)
given = json.load(sys.stdin)
base = hf.AutoModelForCausalLM.from_pretrained(given["folder"], dtype=torch.float32, local_files_only=True)
model = peft.get_peft_model(base, peft.LoraConfig(r=given["lora"]["rank"], lora_alpha=given["lora"]["alpha"]))
trained = {name: tensor for name, tensor in model.named_parameters() if tensor.requires_grad}


def load(adapter: dict[str, list[float]]) -> None:
    for name, tensor in trained.items():
        numbers = adapter[name.removeprefix("base_model.model.").replace(".default", "")]
        tensor.data = torch.tensor(numbers, dtype=torch.float32).reshape(tensor.shape)


def losses(rows: list[list[int]]) -> tuple[torch.Tensor, torch.Tensor]:
    """For each row, the sum of its losses and their number."""
    ids = pad_sequence([torch.tensor(row) for row in rows], batch_first=True, padding_value=-100)
    logits, targets = model(input_ids=ids[:, :-1].clamp(min=0)).logits, ids[:, 1:]
    each = torch.nn.functional.cross_entropy(logits.flatten(0, 1), targets.flatten(), reduction="none")
    return each.reshape(targets.shape).sum(1), (targets >= 0).sum(1)


@torch.no_grad()
def perplexity() -> float:
    model.eval()
    sums, counts = losses(given["heldOut"])
    return (sums.sum() / counts.sum()).exp().item()


def train() -> dict[str, float]:
    privacy, rows = given["privacy"], given["own"]
    rate = float(privacy["samplingRate"])
    for module in GradSampleModule(model.train()).modules():
        module.training = isinstance(module, torch.nn.Linear)
    optimizer = DPOptimizer(
        torch.optim.Adam(trained.values(), lr=given["rate"], betas=(0.9, 0.99)),
        noise_multiplier=given["noise"],
        max_grad_norm=float(privacy["clip"]),
        expected_batch_size=round(rate * len(rows)),
    )
    accountant = RDPAccountant()
    optimizer.attach_step_hook(accountant.get_optimizer_hook_fn(rate))
    start = time.process_time()
    for _ in range(privacy["steps"]):
        optimizer.zero_grad()
        sums, counts = losses([row for row in rows if torch.rand(()) < rate])
        (sums / counts).mean().backward()
        optimizer.step()
    return {"seconds": time.process_time() - start, "epsilon": accountant.get_epsilon(float(privacy["delta"]))}


load(given["last"])
ours = perplexity()
load(given["first"])
print(json.dumps({"ours": ours, "base": perplexity(), **train(), "theirs": perplexity()}))
