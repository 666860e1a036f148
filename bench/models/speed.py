"""The work of speed.ts in PyTorch: eager, float32, one thread.

The first line on stdin has the settings. Each further line names a kind of work, which is done once, and its rate is printed.
"""

import json
import sys
import time

import torch
from peft import LoraConfig, get_peft_model
from transformers import AutoModel, AutoModelForCausalLM

given = json.loads(sys.stdin.readline())
torch.set_num_threads(1)


def rate_of(count, act):
    started = time.perf_counter()
    act()
    return count / (time.perf_counter() - started)


def tokens_of(rows, length):
    return 5 + torch.arange(rows)[:, None] + torch.arange(length)


def load_encoder():
    return AutoModel.from_pretrained(given["encoder"], dtype=torch.float32, add_pooling_layer=False).eval()


def encoder_work():
    model = load_encoder()
    batch = given["batch"]
    ids = tokens_of(batch, min(given["tokens"], model.config.max_position_embeddings))

    def embed(encoder):
        hidden = encoder(input_ids=ids, attention_mask=torch.ones_like(ids)).last_hidden_state
        return torch.nn.functional.normalize(hidden.mean(1))

    @torch.inference_mode()
    def embedding():
        return rate_of(batch, lambda: embed(model))

    # peft changes the model that it is given. It stays in evaluation mode, since validators train without dropout.
    adapted = get_peft_model(load_encoder(), LoraConfig(r=given["rank"], lora_alpha=2 * given["rank"])).eval()
    head = torch.nn.Linear(model.config.hidden_size, given["classes"])
    trained = [one for one in [*adapted.parameters(), *head.parameters()] if one.requires_grad]
    optimizer = torch.optim.AdamW(trained, lr=0.001)

    def step():
        optimizer.zero_grad()
        torch.nn.functional.cross_entropy(head(embed(adapted)), torch.arange(batch)).backward()
        torch.nn.utils.clip_grad_norm_(trained, 1)
        optimizer.step()

    return {"embedding": embedding, "lora": lambda: rate_of(batch, step)}


def decoding_work():
    model = AutoModelForCausalLM.from_pretrained(given["decoder"], dtype=torch.float32).eval()

    def decode(out):
        for _ in range(given["generated"]):
            out = model(out.logits[:, -1:].argmax(-1), past_key_values=out.past_key_values, use_cache=True)

    @torch.inference_mode()
    def measure():
        out = model(tokens_of(1, given["prompt"]), use_cache=True)
        return rate_of(given["generated"], lambda: decode(out))

    return measure


works = {**encoder_work(), "decoding": decoding_work()}
for line in sys.stdin:
    print(json.dumps({"rate": works[line.strip()]()}), flush=True)
