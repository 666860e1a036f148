"""Records the sums of clipped gradients that Opacus computes for adapters. It needs torch, transformers, peft and opacus."""

import json
from pathlib import Path

import peft
import torch
import transformers as hf
from opacus import GradSampleModule
from opacus.optimizers import DPOptimizer
from torch.nn import functional

HERE = Path(__file__).parent
# The lengths of the pieces of each row.
ROWS = {"llama": [[9], [30, 29, 28, 27, 26, 5], [3], [12, 11]], "bert": [[40], [9], [7], [3]]}
CLASS_WEIGHTS = [1.0, 2.0, 0.5]


def pattern(shape: torch.Size, phase: int) -> torch.Tensor:
    """Numbers that the test computes too."""
    steps = torch.arange(shape.numel(), dtype=torch.float64)
    return (0.2 * torch.sin(steps * steps * 0.37 + phase)).float().reshape(shape)


def record(name: str) -> dict[str, object]:
    kind = hf.AutoModel if name == "bert" else hf.AutoModelForCausalLM
    base = kind.from_pretrained(HERE / "../../pretrained/models" / name, dtype=torch.float32)
    model = peft.get_peft_model(base, peft.LoraConfig(r=2, lora_alpha=6))
    head = torch.nn.Linear(model.config.hidden_size, 3)
    trained = {
        key.removeprefix("base_model.model.").replace(".default", ""): tensor
        for key, tensor in model.named_parameters()
        if tensor.requires_grad
    } | ({"head/kernel": head.weight, "head/bias": head.bias} if name == "bert" else {})

    def stored(key: str, tensor: torch.Tensor) -> torch.Tensor:
        return tensor.t() if key == "head/kernel" else tensor

    for key, tensor in trained.items():
        tensor.data = stored(key, pattern(stored(key, tensor).shape, len(key)))
    # Opacus watches only layers that are in training, and dropout must stay off.
    for module in GradSampleModule(torch.nn.ModuleList([model, head]).train(), loss_reduction="sum").modules():
        module.training = isinstance(module, torch.nn.Linear)

    lengths = torch.tensor([length for row in ROWS[name] for length in row])[:, None]
    row_of = torch.tensor([at for at, row in enumerate(ROWS[name]) for _ in row])
    positions = torch.arange(lengths.max())
    ids, mask = 5 + (7 * positions + lengths) % 90, positions < lengths
    output = model(input_ids=ids, attention_mask=mask.long())
    if name == "bert":
        logits = head(functional.normalize((output.last_hidden_state * mask[..., None]).sum(1)))
        loss = functional.cross_entropy(logits, row_of % 3, torch.tensor(CLASS_WEIGHTS), reduction="sum")
    else:
        losses = functional.cross_entropy(output.logits[:, :-1].transpose(1, 2), ids[:, 1:], reduction="none")
        predicted = torch.tensor([sum(row) - len(row) for row in ROWS[name]])
        loss = ((losses * mask[:, 1:]).sum(1) / predicted[row_of]).sum()
    loss.backward()
    for tensor in trained.values():
        tensor.grad_sample = torch.zeros(len(ROWS[name]), *tensor.shape).index_add(0, row_of, tensor.grad_sample)
    # Half of the rows are clipped.
    clip = torch.cat([t.grad_sample.flatten(1) for t in trained.values()], 1).norm(dim=1).quantile(0.5).item()
    optimizer = torch.optim.SGD(trained.values())
    DPOptimizer(optimizer, noise_multiplier=0, max_grad_norm=clip, expected_batch_size=1).pre_step()
    sums = {key: stored(key, tensor.grad) for key, tensor in trained.items()}
    summary = {key: [g.norm().item(), (g * pattern(g.shape, 1)).sum().item()] for key, g in sums.items()}
    return {"rows": ROWS[name], "clip": clip, "sums": summary}


(HERE / "recorded").mkdir(exist_ok=True)
(HERE / "recorded" / "opacus.json").write_text(json.dumps({name: record(name) for name in ROWS}) + "\n")
