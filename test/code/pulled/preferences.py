"""Prints for how many new pairs a pulled adapter of samples/code/preferences has moved towards the brief answer."""

import sys

import pytest
import torch
from train import BASE, SYSTEM, adapted_model
from transformers import AutoTokenizer

import murmuration

# A language model wrote these. Neither the training nor the votes have seen them.
PAIRS = [
    ("What is the capital of Spain?", "Madrid.", "The capital of Spain is Madrid."),
    ("How many legs has a horse?", "Four.", "A horse has four legs."),
    ("What do spiders spin?", "Webs.", "Spiders spin webs."),
    ("Which season follows spring?", "Summer.", "The season after spring is summer."),
]

model, tokenizer = adapted_model().eval(), AutoTokenizer.from_pretrained(BASE)


@torch.no_grad()
def log_probability(question: str, answer: str) -> float:
    """It includes the question, whose part is the same for both answers."""
    messages = [SYSTEM, {"role": "user", "content": question}, {"role": "assistant", "content": answer}]
    tokens = tokenizer.apply_chat_template(messages, return_tensors="pt", return_dict=True)["input_ids"]
    return -model(tokens, labels=tokens).loss.item() * (tokens.shape[1] - 1)


def margins() -> torch.Tensor:
    return torch.tensor([log_probability(ask, brief) - log_probability(ask, long) for ask, brief, long in PAIRS])


before = margins()
murmuration.load(model, sys.argv[1])
after = margins()
print("The margins of the brief answers have gone from", before, "to", after)
assert before.mean() < 0 < after.mean()

model.get_input_embeddings().weight[0, 0] += 1
with pytest.raises(murmuration.CodeError, match="other frozen weights"):
    murmuration.load(model, sys.argv[1])
print((after > before).float().mean().item())
