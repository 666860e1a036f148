"""LoRA with the Trainer, on a tiny language model. With a pulled folder, it prints the loss of that adapter."""

import sys

import torch
from peft import LoraConfig, PeftModel, get_peft_model
from transformers import LlamaConfig, LlamaForCausalLM, Trainer, TrainingArguments

import murmuration.huggingface


def base() -> LlamaForCausalLM:
    torch.manual_seed(0)
    return LlamaForCausalLM(
        LlamaConfig(
            vocab_size=32,
            hidden_size=32,
            intermediate_size=64,
            num_hidden_layers=1,
            num_attention_heads=2,
            initializer_range=0.2,
        )
    )


def texts(count: int) -> list[dict[str, list[int]]]:
    counting = [[(first + step) % 32 for step in range(8)] for first in range(count)]
    return [{"input_ids": tokens, "labels": tokens} for tokens in counting]


LORA = LoraConfig(r=4, target_modules=["q_proj", "v_proj", "down_proj"], task_type="CAUSAL_LM")
if len(sys.argv) > 1:
    tokens = torch.tensor([text["input_ids"] for text in texts(32)])
    print(PeftModel.from_pretrained(base(), sys.argv[1])(tokens, labels=tokens).loss.item())
else:
    settings = murmuration.settings()
    arguments = TrainingArguments(
        "out", max_steps=150, learning_rate=0.01, report_to=[], use_cpu=True, disable_tqdm=True
    )
    trainer = Trainer(
        get_peft_model(base(), LORA),
        arguments,
        train_dataset=texts(320)[settings.index :: settings.of],
        eval_dataset=texts(32),
    )
    trainer.add_callback(murmuration.huggingface.Join(trainer))
    trainer.train()
    trainer.save_model(murmuration.outputs() / "adapter")
