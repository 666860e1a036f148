"""Records the losses and gradients that peft computes for the tiny models. It needs torch, transformers and peft."""

import json
from pathlib import Path

import peft
import torch
import transformers as hf
from torch.nn import functional

HERE = Path(__file__).parent
# The lengths differ so much that the rows need several micro-batches.
LENGTHS = [60, 9, 7, 3]
TARGETS = {
    "gpt2": None,
    "llama": None,
    "qwen2": ["k_proj", "o_proj", "gate_proj", "up_proj", "down_proj"],
    "qwen3": ["q_proj", "k_proj"],
    "mistral": None,
    "gemma3_text": None,
    "phi3": ["qkv_proj", "gate_up_proj"],
}
WEIGHTS = [1.0, 2.0, 0.5, 1.0]


def pattern(shape, phase):
    """Numbers that the test computes too."""
    steps = torch.arange(torch.Size(shape).numel(), dtype=torch.float64)
    return (0.2 * torch.sin(steps * steps * 0.37 + phase)).float().reshape(shape)


def tokens_of(length):
    return [5 + (7 * at + length) % 90 for at in range(length)]


def adapt(kind, name, targets=None):
    model = kind.from_pretrained(HERE / "models" / name, dtype=torch.float32)
    model = peft.get_peft_model(model, peft.LoraConfig(r=2, lora_alpha=6, target_modules=targets)).eval()
    trained = {
        key.removeprefix("base_model.model.").replace(".default", ""): tensor
        for key, tensor in model.named_parameters()
        if tensor.requires_grad
    }
    return model, trained


def fill(trained):
    for name, tensor in trained.items():
        tensor.data = pattern(tensor.shape, len(name))


def result(loss, trained):
    """Each gradient is recorded as its norm, and its product with a pattern."""
    loss.backward()
    summary = {name: [t.grad.norm(), (t.grad * pattern(t.shape, 1)).sum()] for name, t in trained.items()}
    rounded = {name: [float(f"{x.item():.6g}") for x in numbers] for name, numbers in summary.items()}
    return {"loss": float(f"{loss.item():.7g}"), "gradients": rounded}


def decoder(name):
    model, trained = adapt(hf.AutoModelForCausalLM, name, TARGETS[name])
    fill(trained)
    loss = 0
    for length in LENGTHS:
        ids = torch.tensor([tokens_of(length)])
        labels = ids.masked_fill(torch.arange(length) % 3 == 1, -100)
        loss += model(input_ids=ids, labels=labels).loss * (labels[0, 1:] != -100).sum()
    return result(loss, trained) | {"targetModules": TARGETS[name]}


def encoder(name, units):
    model, trained = adapt(hf.AutoModel, name, ["query", "value"] if name == "bert" else ["q_proj", "v_proj"])
    size = model.config.hidden_size
    trained["head/kernel"] = torch.zeros(size, units, requires_grad=True)
    trained["head/bias"] = torch.zeros(units, requires_grad=True)
    fill(trained)
    loss = 0
    for row, (length, weight) in enumerate(zip(LENGTHS, WEIGHTS, strict=True)):
        if name == "bert":
            hidden = model(input_ids=torch.tensor([tokens_of(min(length, 48))])).last_hidden_state
            embedding = functional.normalize(hidden.mean(1))
        else:
            side = model.config.image_size
            embedding = model(pixel_values=pattern([1, 3, side, side], length)).last_hidden_state[:, 0]
        outputs = embedding @ trained["head/kernel"] + trained["head/bias"]
        target = torch.tensor([row % 3])
        loss += weight * (functional.cross_entropy(outputs, target) if units > 1 else (outputs - target).square().sum())
    return result(loss, trained)


recorded = {name: decoder(name) for name in TARGETS} | {"bert": encoder("bert", 3), "vit": encoder("vit", 1)}
(HERE / "recorded" / "lora.json").write_text(json.dumps(recorded) + "\n")
