"""Trains with peft in float32. The task comes as JSON on stdin, and the figures go to stdout."""

import json
import math
import sys
import time

import torch
from peft import LoraConfig, get_peft_model
from transformers import AutoModelForCausalLM


def loss_of(model: torch.nn.Module, row: list[int]) -> torch.Tensor:
    tokens = torch.tensor(row)
    logits = model(input_ids=tokens[None, :-1], use_cache=False).logits[0]
    return torch.nn.functional.cross_entropy(logits, tokens[1:])


def main() -> None:
    task = json.load(sys.stdin)
    torch.set_num_threads(task["threads"])
    base = AutoModelForCausalLM.from_pretrained(task["folder"], dtype=torch.float32)
    targets = sorted({name.split(".lora_")[0] for name in task["adapter"]})
    config = LoraConfig(r=task["rank"], lora_alpha=2 * task["rank"], target_modules=targets)
    model = get_peft_model(base, config)
    trained = {name: one for name, one in model.named_parameters() if one.requires_grad}
    for name, one in trained.items():
        values = task["adapter"][name.removeprefix("base_model.model.").replace(".default", "")]
        one.data.copy_(torch.tensor(values).view_as(one))
    optimizer = torch.optim.AdamW(trained.values(), lr=task["rate"], weight_decay=task["weightDecay"])
    wall, cpu = time.perf_counter(), time.process_time()
    for row in task["training"]:
        optimizer.zero_grad()
        loss_of(model, row).backward()
        torch.nn.utils.clip_grad_norm_(trained.values(), task["maxNorm"])
        optimizer.step()
    times = {"seconds": time.perf_counter() - wall, "cpuSeconds": time.process_time() - cpu}
    with torch.no_grad():
        losses = [loss_of(model, row).item() for row in task["heldOut"]]
    print(json.dumps({**times, "perplexity": math.exp(sum(losses) / len(losses))}))


if __name__ == "__main__":
    main()
