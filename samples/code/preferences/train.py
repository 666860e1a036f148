"""Preference tuning with DPO: a LoRA adapter teaches SmolLM2 to answer briefly. It needs trl and peft.

Run it on a fleet with `murmur train samples/code/preferences/train.py --local-steps 2`. Only the adapter is
exchanged. To use the result, call `murmuration.load(adapted_model(), "preferences")` after `murmur pull preferences`.

The pairs in pairs.jsonl and held-out.jsonl were written by a language model.
"""

import json
import tempfile
from pathlib import Path

import torch
from datasets import Dataset
from peft import LoraConfig, PeftModel, get_peft_model
from transformers import AutoModelForCausalLM, AutoTokenizer
from trl import DPOConfig, DPOTrainer

import murmuration
import murmuration.huggingface

BASE = "HuggingFaceTB/SmolLM2-135M-Instruct"
# The default system message is longer than a question with its answer, and would double the work.
SYSTEM = {"role": "system", "content": "Be helpful."}


def adapted_model() -> PeftModel:
    base = AutoModelForCausalLM.from_pretrained(BASE, dtype=torch.float32)
    # Adapting only the last ten of 30 layers spares a CPU most of the backward pass.
    layers = list(range(20, 30))
    lora = LoraConfig(
        task_type="CAUSAL_LM",
        r=8,
        lora_alpha=16,
        target_modules=["q_proj", "v_proj", "down_proj"],
        layers_to_transform=layers,
    )
    return get_peft_model(base, lora)


def read_pairs(name: str) -> Dataset:
    pairs = [json.loads(line) for line in Path(__file__).with_name(name).read_text().splitlines()]
    conversations = [
        {
            "prompt": [SYSTEM, {"role": "user", "content": pair["prompt"]}],
            "chosen": [{"role": "assistant", "content": pair["chosen"]}],
            "rejected": [{"role": "assistant", "content": pair["rejected"]}],
        }
        for pair in pairs
    ]
    return Dataset.from_list(conversations)


def main() -> None:
    settings = murmuration.settings()
    arguments = DPOConfig(
        output_dir=tempfile.gettempdir(),
        max_steps=int(settings.config.get("steps", "8")),
        learning_rate=float(settings.config.get("learning-rate", "0.005")),
        per_device_train_batch_size=2,
        gradient_accumulation_steps=2,
        # Validators evaluate several times in each round. This way, the reference model runs only once.
        precompute_ref_log_probs=True,
        gradient_checkpointing=False,
        bf16=False,
        seed=settings.seed,
        save_strategy="no",
        report_to="none",
        disable_tqdm=True,
        logging_steps=2,
    )
    trainer = DPOTrainer(
        adapted_model(),
        args=arguments,
        train_dataset=read_pairs("pairs.jsonl").shard(settings.of, settings.index),
        eval_dataset=read_pairs("held-out.jsonl"),
        processing_class=AutoTokenizer.from_pretrained(BASE),
    )
    trainer.add_callback(murmuration.huggingface.Join(trainer))
    trainer.train()


if __name__ == "__main__":
    main()
