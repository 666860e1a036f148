"""Trains all weights of BERT-base to tell praise from complaints, on a few made-up sentences.

With a folder as its argument, it checks the weights that were pulled into it.
"""

import itertools
import sys

import torch
from transformers import AutoModelForSequenceClassification, AutoTokenizer

import murmuration

# With two arguments, the second is the folder of BERT.
base = sys.argv[2] if len(sys.argv) > 2 else murmuration.settings().config["base"]
torch.manual_seed(1)
tokenizer = AutoTokenizer.from_pretrained(base)
model = AutoModelForSequenceClassification.from_pretrained(base, num_labels=2)


def batch_of(thing: str) -> dict[str, torch.Tensor]:
    texts = [f"the {thing} was terrible", f"the {thing} was wonderful"]
    return {**tokenizer(texts, padding=True, return_tensors="pt"), "labels": torch.tensor([0, 1])}


def evaluate() -> float:
    return float(model(**batch_of("concert")).loss)


def check(folder: str) -> None:
    before = {name: tensor.clone() for name, tensor in model.named_parameters()}
    murmuration.load(model, folder)
    same = [name for name, tensor in model.named_parameters() if torch.equal(tensor, before[name])]
    # The bias of keys has no effect on attention, and so no gradient.
    assert all(name.endswith("key.bias") for name in same), f"these tensors were not trained: {same}"
    with torch.no_grad():
        assert model.eval() and evaluate() < 1


def train() -> None:
    optimizer = torch.optim.SGD(model.parameters(), lr=0.002)
    run = murmuration.join(model.train(), optimizer, evaluate=evaluate)
    for thing in itertools.cycle(run.shard(["film", "book", "meal", "hotel", "play", "trip", "game", "song"])):
        model(**batch_of(thing)).loss.backward()
        optimizer.step()
        optimizer.zero_grad()


if len(sys.argv) > 1:
    check(sys.argv[1])
else:
    train()
