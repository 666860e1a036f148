"""Makes a task that is cheap to train. Reads {"folder"} from stdin.

base/ gets a Llama of 140,000 weights, pretrained on the language reference that Python ships.
rows.json gets pieces of the source code of Python's standard library, in random order.
"""

import json
import random
import re
import sys
import sysconfig
from pathlib import Path
from pydoc_data.topics import topics

import torch
from tokenizers import ByteLevelBPETokenizer, Tokenizer
from transformers import LlamaConfig, LlamaForCausalLM, PreTrainedTokenizerFast

END = "<|endoftext|>"
VOCABULARY = 512
LENGTH = 128
STEPS = 500
BATCH_SIZE = 4
ROWS = 12_000
ROW_TOKENS = 100


def pretrain(tokens: torch.Tensor) -> LlamaForCausalLM:
    config = LlamaConfig(
        vocab_size=VOCABULARY,
        hidden_size=64,
        intermediate_size=192,
        num_hidden_layers=2,
        num_attention_heads=2,
        max_position_embeddings=2 * LENGTH,
        tie_word_embeddings=True,
        bos_token_id=0,
        eos_token_id=0,
    )
    model = LlamaForCausalLM(config)
    optimizer = torch.optim.AdamW(model.parameters(), betas=(0.9, 0.95), weight_decay=0.1)
    schedule = torch.optim.lr_scheduler.OneCycleLR(optimizer, 0.006, STEPS, pct_start=0.1, cycle_momentum=False)
    windows = tokens.unfold(0, LENGTH, 1)
    for _ in range(STEPS):
        batch = windows[torch.randint(len(windows), (BATCH_SIZE,))]
        optimizer.zero_grad()
        model(input_ids=batch, labels=batch, use_cache=False).loss.backward()
        torch.nn.utils.clip_grad_norm_(model.parameters(), 1)
        optimizer.step()
        schedule.step()
    return model


def rows_of(tokenizer: Tokenizer) -> list[str]:
    rows: set[str] = set()
    for file in Path(sysconfig.get_path("stdlib")).glob("[a-o]*.py"):
        ids = tokenizer.encode(re.sub(" +", " ", file.read_text("ascii", "ignore"))).ids
        rows.update(tokenizer.decode(ids[at : at + ROW_TOKENS]) for at in range(0, len(ids) - ROW_TOKENS, ROW_TOKENS))
    return random.Random(1).sample(sorted(rows), min(ROWS, len(rows)))


def main(folder: Path) -> None:
    torch.manual_seed(1)
    torch.set_flush_denormal(True)
    prose = re.sub(r"[-=*+~|]{4,}| +", " ", "\n\n".join(dict.fromkeys("\n\n".join(topics.values()).split("\n\n"))))
    trained = ByteLevelBPETokenizer()
    trained.train_from_iterator([prose], VOCABULARY, show_progress=False, special_tokens=[END])
    tokenizer = Tokenizer.from_str(trained.to_str())
    PreTrainedTokenizerFast(tokenizer_object=tokenizer, bos_token=END, eos_token=END).save_pretrained(folder / "base")
    pretrain(torch.tensor(tokenizer.encode(prose).ids)).save_pretrained(folder / "base")
    (folder / "rows.json").write_text(json.dumps(rows_of(tokenizer)))
    print(json.dumps(str(folder)))


if __name__ == "__main__":
    main(Path(json.load(sys.stdin)["folder"]))
