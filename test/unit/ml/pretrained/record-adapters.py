"""Saves adapters of the tiny models with peft, and records what it computes. It needs torch, transformers and peft."""

import json
from pathlib import Path

import peft
import torch
import transformers as hf
from torch.nn import functional

HERE = Path(__file__).parent
TOKENS = torch.tensor([[5 + 7 * at % 90 for at in range(12)]])


def adapted(kind: type, name: str, dtype: torch.dtype, config: peft.LoraConfig) -> peft.PeftModel:
    """Saves a random adapter, and loads it again."""
    folder = HERE / "adapters" / name
    torch.manual_seed(1)
    model = peft.get_peft_model(kind.from_pretrained(HERE / "models" / name, dtype=torch.float32), config)
    model.peft_config["default"].base_model_name_or_path = f"test/{name}"
    model.to(dtype).save_pretrained(folder, save_embedding_layers=False)
    (folder / "README.md").unlink()
    return peft.PeftModel.from_pretrained(kind.from_pretrained(HERE / "models" / name, dtype=torch.float32), folder).eval()


def decoder(name: str, dtype: torch.dtype, config: peft.LoraConfig) -> dict[str, object]:
    model = adapted(hf.AutoModelForCausalLM, name, dtype, config)
    loss = model(input_ids=TOKENS, labels=TOKENS).loss.item()
    stored = hf.AutoModelForCausalLM.from_pretrained(HERE / "models" / name, dtype="auto").dtype
    merged = model.merge_and_unload()
    for weight in merged.parameters():
        weight.data = weight.data.to(stored).float()
    return {"loss": loss, "mergedLoss": merged(input_ids=TOKENS, labels=TOKENS).loss.item()}


def encoder(config: peft.LoraConfig) -> dict[str, object]:
    model = adapted(hf.AutoModelForSequenceClassification, "bert", torch.float32, config)
    inputs = hf.AutoTokenizer.from_pretrained(HERE / "models" / "bert")("the card", return_tensors="pt")
    embedding = functional.normalize(model.bert(**inputs).last_hidden_state.mean(1))[0]
    return {"embedding": [round(x, 6) for x in embedding.tolist()]}


def factors(name: str) -> list[float]:
    optimizer = torch.optim.SGD([torch.zeros(1)], lr=1)
    schedule = hf.get_scheduler(name, optimizer, num_warmup_steps=4, num_training_steps=12)
    return [round(schedule.lr_lambdas[0](step), 6) for step in range(12)]


RANDOM = {"r": 2, "lora_alpha": 3, "init_lora_weights": False}
UNEVEN = {"use_rslora": True, "rank_pattern": {"v_proj": 3}, "alpha_pattern": {"mlp.up_proj": 5}}
recorded = {
    "llama": decoder("llama", torch.bfloat16, peft.LoraConfig(target_modules="all-linear", **RANDOM, **UNEVEN)),
    "gpt2": decoder("gpt2", torch.float16, peft.LoraConfig(target_modules=["c_attn"], layers_to_transform=[1], **RANDOM)),
    "bert": encoder(peft.LoraConfig(task_type="SEQ_CLS", target_modules="all-linear", **RANDOM)),
    "schedules": {name: factors(name) for name in ["linear", "cosine"]},
}
(HERE / "recorded" / "adapters.json").write_text(json.dumps(recorded) + "\n")
