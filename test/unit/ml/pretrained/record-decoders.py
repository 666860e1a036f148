"""Records what transformers computes, for the tests of decoders. It needs torch, transformers and peft.

record-decoders.py                        writes tiny random models to models/, and their results to recorded/
record-decoders.py REPOSITORY[=FOLDER]... writes the greedy tokens of real models to test/models/recorded/
"""

import base64
import copy
import json
import sys
from pathlib import Path

import torch
import transformers as hf
from tokenizers import Tokenizer, decoders, models, pre_tokenizers, trainers

HERE = Path(__file__).parent
PROMPTS = [
    "The capital of France is",
    "def fibonacci(n):\n",
    (
        "Grüße aus 東京 🐦! Starlings fly in flocks of thousands, and each bird watches only its seven nearest neighbours. "
        "No bird leads, and yet the flock turns as one."
    ),
]
MESSAGES = [{"role": "user", "content": "Why do birds fly in flocks?"}]
TEMPLATE = (
    "{% for message in messages %}"
    "{% if message.role not in ['system', 'user', 'assistant'] %}{{ raise_exception('Unknown role') }}{% endif %}"
    "{{ bos_token + message.role + '\n' + message.content + eos_token + '\n' }}{% endfor %}"
    "{% if add_generation_prompt %}{{ bos_token + 'assistant\n' }}{% endif %}"
)
COMMON = {"vocab_size": 288, "bos_token_id": 1, "eos_token_id": 2}
LLAMA = COMMON | {
    "hidden_size": 32,
    "intermediate_size": 64,
    "num_hidden_layers": 2,
    "num_attention_heads": 4,
    "num_key_value_heads": 2,
    "max_position_embeddings": 256,
}
GEMMA = {"head_dim": 16, "query_pre_attn_scalar": 24, "sliding_window": 8, "sliding_window_pattern": 2}
PHI = {"partial_rotary_factor": 0.75, "original_max_position_embeddings": 192, "sliding_window": 40, "pad_token_id": 0}
TINY = {
    "gpt2": (hf.GPT2Config(n_embd=32, n_inner=32, n_layer=2, n_head=2, n_positions=160, **COMMON), torch.float32),
    "llama": (hf.LlamaConfig(head_dim=16, tie_word_embeddings=True, rope_theta=500.0, **LLAMA), torch.bfloat16),
    "qwen2": (hf.Qwen2Config(tie_word_embeddings=False, **LLAMA), torch.float16),
    "qwen3": (hf.Qwen3Config(head_dim=16, tie_word_embeddings=True, **LLAMA), torch.bfloat16),
    "mistral": (hf.MistralConfig(sliding_window=8, **LLAMA), torch.bfloat16),
    "gemma3_text": (hf.Gemma3TextConfig(**GEMMA, **LLAMA), torch.bfloat16),
    "phi3": (hf.Phi3Config(**PHI, **LLAMA), torch.bfloat16),
}
YARN = {"rope_type": "yarn", "factor": 4.0, "original_max_position_embeddings": 64}
LONGROPE = {"type": "longrope", "short_factor": [1.1, 1.5, 2.5], "long_factor": [2.0, 9.0, 30.0]}
LLAMA3 = {"factor": 8.0, "low_freq_factor": 1.0, "high_freq_factor": 4.0, "original_max_position_embeddings": 64}
# Changes of config.json. Those with rope_scaling have the form of transformers 4.
VARIANTS = {
    "gpt2": [{"activation_function": "gelu"}, {"activation_function": "relu"}],
    "llama": [
        {"rope_parameters": {"rope_type": "llama3", "rope_theta": 500.0, **LLAMA3}},
        {"rope_parameters": None, "rope_theta": 900.0, "rope_scaling": {"type": "linear", "factor": 4.0}},
        {"rope_parameters": None, "rope_theta": 900.0, "rope_scaling": None},
    ],
    "qwen2": [{"use_sliding_window": True, "sliding_window": 8, "max_window_layers": 1, "layer_types": None}],
    "qwen3": [
        {"rope_parameters": None, "rope_theta": 900.0, "rope_scaling": YARN},
        {"rope_parameters": YARN | {"beta_fast": 4.0, "beta_slow": 0.5, "truncate": False, "attention_factor": 1.3}},
        {"rope_parameters": YARN | {"mscale": 2.0, "mscale_all_dim": 0.5}},
    ],
    "mistral": [{"sliding_window": None}],
    "gemma3_text": [
        {
            "layer_types": None,
            "sliding_window_pattern": 2,
            "rope_parameters": None,
            "rope_theta": 900.0,
            "rope_local_base_freq": 50.0,
            "rope_scaling": {"rope_type": "linear", "factor": 8.0},
        }
    ],
    "phi3": [
        {"rope_parameters": None, "partial_rotary_factor": 1.0},
        {"rope_parameters": None, "partial_rotary_factor": 0.75, "rope_scaling": LONGROPE},
    ],
}


def floats(tensor):
    return base64.b64encode(tensor.detach().numpy().astype("<f4").tobytes()).decode()


def write(path, record):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps(record, separators=(",", ":"), ensure_ascii=False) + "\n")


def last_logits(model, prompt):
    return floats(model(torch.tensor([prompt])).logits[0, -1])


def completions(model, tokenizer, count):
    cases = [{"text": text, "prompt": tokenizer(text).input_ids} for text in PROMPTS]
    if tokenizer.chat_template:
        prompt = tokenizer.apply_chat_template(MESSAGES, add_generation_prompt=True, return_dict=False)
        cases.append({"messages": MESSAGES, "prompt": prompt})
    for case in cases:
        ids = torch.tensor([case["prompt"]])
        output = model.generate(ids, attention_mask=torch.ones_like(ids), max_new_tokens=count, do_sample=False)
        case["tokens"] = output[0, ids.shape[1] :].tolist()
        case["completion"] = tokenizer.decode(
            case["tokens"], skip_special_tokens=True, clean_up_tokenization_spaces=False
        )
    return {"maxTokens": count, "cases": cases}


def tiny_tokenizer():
    tokenizer = Tokenizer(models.BPE())
    tokenizer.pre_tokenizer = pre_tokenizers.ByteLevel(add_prefix_space=False)
    tokenizer.decoder = decoders.ByteLevel()
    trainer = trainers.BpeTrainer(
        vocab_size=COMMON["vocab_size"],
        special_tokens=["<|endoftext|>", "<|im_start|>", "<|im_end|>"],
        initial_alphabet=pre_tokenizers.ByteLevel.alphabet(),
        show_progress=False,
    )
    tokenizer.train_from_iterator(PROMPTS, trainer)
    return hf.PreTrainedTokenizerFast(tokenizer_object=tokenizer, bos_token="<|im_start|>", eos_token="<|im_end|>")


def adapted(model, prompt):
    import peft

    # peft has no default for Phi-3.
    targets = ["qkv_proj"] if model.config.model_type == "phi3" else None
    config = peft.LoraConfig(r=2, lora_alpha=6, target_modules=targets, task_type="CAUSAL_LM")
    model = peft.get_peft_model(model, config).eval()
    tensors = []
    for name, tensor in peft.get_peft_model_state_dict(model).items():
        tensor.normal_(0, 0.1)
        name = name.removeprefix("base_model.model.")
        tensors.append({"name": name, "shape": list(tensor.shape), "data": floats(tensor)})
    return {"lora": {"rank": 2, "alpha": 6}, "tensors": tensors, "logits": last_logits(model, prompt)}


def record_tiny(family):
    config, dtype = TINY[family]
    folder = HERE / "models" / family
    torch.manual_seed(1)
    model = hf.AutoModelForCausalLM.from_config(config)
    # With the usual initialization, biases are 0 and scales 1, so that a test would not miss them.
    # Gemma adds 1 to its scales itself.
    for name, tensor in model.named_parameters():
        is_scale = tensor.dim() == 1 and name.endswith("weight") and family != "gemma3_text"
        tensor.normal_(1 if is_scale else 0, 0.25)
    model.to(dtype).save_pretrained(folder)
    tokenizer = tiny_tokenizer()
    if family == "llama":
        tokenizer.chat_template = TEMPLATE
    tokenizer.save_pretrained(folder)

    def load(changes):
        saved = json.loads((folder / "config.json").read_text()) | copy.deepcopy(changes)
        changed = type(config).from_dict({key: value for key, value in saved.items() if value is not None})
        return hf.AutoModelForCausalLM.from_pretrained(folder, config=changed, dtype=torch.float32)

    model = load({})
    record = completions(model, tokenizer, 12)
    for case in record["cases"]:
        case["logits"] = last_logits(model, case["prompt"])
    prompt = record["cases"][2]["prompt"]
    record["variants"] = [{"config": one, "logits": last_logits(load(one), prompt)} for one in VARIANTS[family]]
    record["adapter"] = adapted(model, prompt)
    write(HERE / "recorded" / f"{family}.json", record)


def record_real(argument):
    repository, _, folder = argument.partition("=")
    model = hf.AutoModelForCausalLM.from_pretrained(folder or repository, dtype=torch.float32)
    record = completions(model, hf.AutoTokenizer.from_pretrained(folder or repository), 24)
    write(HERE.parents[2] / "models" / "recorded" / f"{repository.split('/')[-1]}.json", {"hub": repository} | record)


if __name__ == "__main__":
    torch.set_grad_enabled(False)
    torch.set_num_threads(1)
    for argument in sys.argv[1:]:
        record_real(argument)
    if len(sys.argv) == 1:
        for family in TINY:
            record_tiny(family)
