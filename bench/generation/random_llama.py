"""random_llama.py BASE OUT: writes a model with the shapes of Llama 3.2 1B, random weights, and the tokenizer of BASE."""

import json
import math
import sys
from pathlib import Path

import numpy as np

HIDDEN, INNER, LAYERS, HEADS, KV_HEADS, VOCABULARY = 2048, 8192, 16, 32, 8, 128256
KV = KV_HEADS * HIDDEN // HEADS
LAYER = {
    "self_attn.q_proj": [HIDDEN, HIDDEN],
    "self_attn.k_proj": [KV, HIDDEN],
    "self_attn.v_proj": [KV, HIDDEN],
    "self_attn.o_proj": [HIDDEN, HIDDEN],
    "mlp.gate_proj": [INNER, HIDDEN],
    "mlp.up_proj": [INNER, HIDDEN],
    "mlp.down_proj": [HIDDEN, INNER],
    "input_layernorm": [HIDDEN],
    "post_attention_layernorm": [HIDDEN],
}


def write_settings(base: Path, out: Path) -> None:
    config = json.loads((base / "config.json").read_bytes())
    config.update(hidden_size=HIDDEN, intermediate_size=INNER, num_hidden_layers=LAYERS, vocab_size=VOCABULARY)
    config.update(num_attention_heads=HEADS, num_key_value_heads=KV_HEADS, tie_word_embeddings=True)
    (out / "config.json").write_text(json.dumps(config))
    # Every token needs a text, or a stream would not show it.
    tokenizer = json.loads((base / "tokenizer.json").read_bytes())
    vocabulary = tokenizer["model"]["vocab"]
    vocabulary.update({f"word{token}": token for token in range(len(vocabulary), VOCABULARY)})
    (out / "tokenizer.json").write_text(json.dumps(tokenizer))
    (out / "tokenizer_config.json").write_bytes((base / "tokenizer_config.json").read_bytes())


def write_weights(out: Path) -> None:
    shapes = {"embed_tokens": [VOCABULARY, HIDDEN], "norm": [HIDDEN]}
    shapes |= {f"layers.{layer}.{name}": shape for layer in range(LAYERS) for name, shape in LAYER.items()}
    index, end = {}, 0
    for name, shape in shapes.items():
        start, end = end, end + 2 * math.prod(shape)
        index[f"model.{name}.weight"] = {"dtype": "BF16", "shape": shape, "data_offsets": [start, end]}
    header = json.dumps(index).encode()
    header += b" " * (-len(header) % 8)
    random = np.random.default_rng(1)
    with open(out / "model.safetensors", "wb") as file:
        file.write(len(header).to_bytes(8, "little") + header)
        for shape in shapes.values():
            values = np.ones(shape, np.float32) if len(shape) == 1 else (random.random(shape, np.float32) - 0.5) / 16
            file.write((values.view(np.uint32) >> 16).astype(np.uint16))


if __name__ == "__main__":
    source, target = map(Path, sys.argv[1:])
    target.mkdir(parents=True, exist_ok=True)
    write_settings(source, target)
    write_weights(target)
