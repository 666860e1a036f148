"""A Flower client that trains a LoRA adapter with peft, as a validator does: client.py CONFIG INDEX"""

import json
import sys

import flwr
import numpy as np
import torch
from learning.flower.task import Batches, end_with_bench
from peft import LoraConfig, get_peft_model
from torch.nn.utils.rnn import pad_sequence
from transformers import AutoModelForCausalLM

IGNORED = -100


class Client(flwr.client.NumPyClient):
    def __init__(self, given, index):
        torch.manual_seed(given["seed"])
        base = AutoModelForCausalLM.from_pretrained(given["model"], dtype=torch.float32)
        (targets,) = given.get("targetModules", [None])
        config = LoraConfig(r=given["rank"], lora_alpha=2 * given["rank"], target_modules=targets, fan_in_fan_out=True)
        # It stays in evaluation mode, since validators train without dropout.
        self._model = get_peft_model(base, config).eval()
        self._adapter = [one for _, one in sorted(self._model.named_parameters()) if one.requires_grad]
        self._optimizer = torch.optim.AdamW(
            self._adapter, given["learningRate"], betas=(given["momentum"], 0.99), weight_decay=given["weightDecay"]
        )
        self._rows = [torch.tensor(row) for row in given["parts"][index]]
        self._batches = Batches(np.arange(len(self._rows)), given["batchSize"], seed=1000 * given["seed"] + index)
        self._given = given

    def get_parameters(self, config):
        return [one.detach().numpy() for one in self._adapter]

    def fit(self, parameters, config):
        for own, averaged in zip(self._adapter, parameters, strict=True):
            own.data.copy_(torch.tensor(averaged))
        for _ in range(self._given["localSteps"]):
            labels = pad_sequence([self._rows[row] for row in self._batches.next()], True, IGNORED)
            logits = self._model(input_ids=labels[:, :-1].clamp(min=0), use_cache=False).logits
            self._optimizer.zero_grad()
            torch.nn.functional.cross_entropy(logits.flatten(0, 1), labels[:, 1:].flatten()).backward()
            torch.nn.utils.clip_grad_norm_(self._adapter, self._given["maxNorm"])
            self._optimizer.step()
        return self.get_parameters(config), 1, {}


if __name__ == "__main__":
    end_with_bench()
    torch.set_num_threads(1)
    with open(sys.argv[1], encoding="utf8") as file:
        settings = json.load(file)
    client = Client(settings, int(sys.argv[2]))
    flwr.client.start_client(server_address=settings["address"], client=client.to_client(), insecure=True)
