"""Records the ids that transformers gives to chats, for families.test.ts. It does not need torch.

python record.py > recorded.json              # made-up tokenizers and templates with the traits of each family
python record.py FOLDER... > published.json   # those of the models in these folders instead
RECORDED_CHATS=published.json npx vitest run --project unit pretrained/families
"""

import json
import sys
import tempfile
from pathlib import Path

from tokenizers import AddedToken, Regex, Tokenizer, decoders, models, normalizers, pre_tokenizers, trainers
from transformers import AutoTokenizer, PreTrainedTokenizerBase

HERE = Path(__file__).parent
FILES = ["config.json", "tokenizer.json", "tokenizer_config.json", "chat_template.jinja"]
SIZES = {
    "vocab_size": 512,
    "hidden_size": 32,
    "intermediate_size": 64,
    "num_hidden_layers": 1,
    "num_attention_heads": 4,
    "num_key_value_heads": 4,
    "max_position_embeddings": 4096,
}
GPT2_SIZES = {"vocab_size": 512, "n_embd": 32, "n_layer": 1, "n_head": 4, "n_positions": 4096}
WORDS = (
    r"(?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\r\n\p{L}\p{N}]?\p{L}+|\p{N}| ?[^\s\p{L}\p{N}]+[\r\n]*|\s*[\r\n]+|\s+(?!\S)|\s+"
)

PORT = {"type": "object", "properties": {"port": {"type": "string"}}}
TOOL = {"type": "function", "function": {"name": "tide", "description": "Gives the next flood.", "parameters": PORT}}
CALL = {"id": "abcDEF123", "type": "function", "function": {"name": "tide", "arguments": {"port": "Tromsø"}}}
SYSTEM = {"role": "system", "content": "Be a pirate."}


def user(content: str) -> dict:
    return {"role": "user", "content": content}


def assistant(content: str, **more: object) -> dict:
    return {"role": "assistant", "content": content, **more}


CHATS = {
    "one turn": {"messages": [user("What now?"), assistant("Ahoy")]},
    "a system message and several turns": {
        "messages": [SYSTEM, user(" Grüße\n\n 世界 🙂 1234"), assistant("Aye."), user("It's\tlate?"), assistant("No.")]
    },
    "thoughts": {
        "messages": [
            user("What is 1 + 2?"),
            assistant("3", reasoning_content="I count."),
            user("Twice that?"),
            assistant("6", reasoning_content="I count on."),
        ]
    },
    "tools": {
        "tools": [TOOL],
        "messages": [
            SYSTEM,
            user("When do we sail?"),
            assistant("", tool_calls=[CALL], reasoning_content="I look it up."),
            {"role": "tool", "tool_call_id": CALL["id"], "content": "noon"},
            assistant("At noon."),
        ],
    },
}
TEXTS = [message["content"] for chat in CHATS.values() for message in chat["messages"]]


def byte_level(special: list[str], ordinary: tuple[str, ...] = (), has_own_words: bool = True) -> Tokenizer:
    tokenizer = Tokenizer(models.BPE())
    words = [pre_tokenizers.Split(Regex(WORDS), "isolated")] if has_own_words else []
    as_bytes = pre_tokenizers.ByteLevel(add_prefix_space=False, use_regex=not has_own_words)
    tokenizer.pre_tokenizer = pre_tokenizers.Sequence([*words, as_bytes])
    tokenizer.decoder = decoders.ByteLevel()
    trainer = trainers.BpeTrainer(vocab_size=330, initial_alphabet=as_bytes.alphabet(), show_progress=False)
    tokenizer.train_from_iterator(TEXTS, trainer)
    tokenizer.add_special_tokens(special)
    tokenizer.add_tokens(list(ordinary))
    return tokenizer


def sentence_pieces(special: list[str | AddedToken], prepends_space: bool) -> Tokenizer:
    merges = [("▁", letter) for letter in "ABINTW"] + [("\n", "\n"), ("a", "t")]
    letters = ["▁", "\n", *map(chr, range(33, 127))]
    tokens = ["<unk>", *(f"<0x{byte:02X}>" for byte in range(256)), *letters, *map("".join, merges)]
    vocabulary = {token: at for at, token in enumerate(tokens)}
    tokenizer = Tokenizer(models.BPE(vocabulary, merges, unk_token="<unk>", fuse_unk=True, byte_fallback=True))
    prefix = [normalizers.Prepend("▁")] if prepends_space else []
    tokenizer.normalizer = normalizers.Sequence([*prefix, normalizers.Replace(" ", "▁")])
    strip = [decoders.Strip(" ", 1, 0)] if prepends_space else []
    pieces = [decoders.Replace("▁", " "), decoders.ByteFallback(), decoders.Fuse()]
    tokenizer.decoder = decoders.Sequence([*pieces, *strip])
    tokenizer.add_special_tokens(special)
    return tokenizer


def made_up(family: str, tokenizer: Tokenizer, end_of_turn: str, **settings: object) -> dict[str, str]:
    sizes = GPT2_SIZES if family == "gpt2" else SIZES
    config = {"model_type": family, **sizes, "eos_token_id": tokenizer.token_to_id(end_of_turn)}
    settings = {"tokenizer_class": "PreTrainedTokenizerFast", "eos_token": end_of_turn, **settings}
    texts = [json.dumps(config), tokenizer.to_str(), json.dumps(settings), (HERE / f"{family}.jinja").read_text()]
    return dict(zip(FILES, texts, strict=True))


def made_up_families() -> list[dict[str, str]]:
    qwen, calls = ["<|im_start|>", "<|im_end|>"], ("<tool_call>", "</tool_call>")
    roles = [AddedToken(f"<|{name}|>", rstrip=True) for name in ["system", "user", "assistant", "end"]]
    gemma = sentence_pieces(["<bos>", "<eos>", "<start_of_turn>", "<end_of_turn>"], prepends_space=False)
    phi = sentence_pieces(["</s>", *roles], prepends_space=True)
    return [
        made_up("gpt2", byte_level(["<|endoftext|>"], has_own_words=False), "<|endoftext|>"),
        made_up("llama", byte_level(["<s>", "<|head|>", "<|body|>", "<|eot|>"]), "<|eot|>", bos_token="<s>"),
        made_up("qwen2", byte_level(qwen, calls), "<|im_end|>"),
        made_up("qwen3", byte_level(qwen, (*calls, "<think>", "</think>")), "<|im_end|>"),
        made_up("mistral", byte_level(["<s>", "</s>", "[INST]", "[/INST]", "[TOOL_CALLS]"]), "</s>", bos_token="<s>"),
        made_up("gemma3_text", gemma, "<end_of_turn>", bos_token="<bos>", eos_token="<eos>"),
        made_up("phi3", phi, "<|end|>", eos_token="</s>", tokenizer_class="LlamaTokenizer", legacy=False),
    ]


def answers_of(tokenizer: PreTrainedTokenizerBase, messages: list[dict], tools: list | None = None) -> list | None:
    """The ids before and after each answer, or None if the chat has tools and the template knows none."""
    if tools and "tool_calls" not in tokenizer.chat_template:
        return None

    def ids(count: int, **options: bool) -> str:
        found = tokenizer.apply_chat_template(messages[:count], tools, return_dict=False, **options)
        return " ".join(map(str, found))

    return [
        {
            "prompt": ids(at, add_generation_prompt=True),
            "promptWithoutThinking": ids(at, add_generation_prompt=True, enable_thinking=False),
            "whole": ids(at + 1),
        }
        for at, message in enumerate(messages)
        if message["role"] == "assistant"
    ]


def record(files: dict[str, str]) -> dict:
    with tempfile.TemporaryDirectory() as folder:
        for name, text in files.items():
            Path(folder, name).write_text(text)
        tokenizer = AutoTokenizer.from_pretrained(folder)
    answers = {name: answers_of(tokenizer, **chat) for name, chat in CHATS.items()}
    return {"family": json.loads(files["config.json"])["model_type"], "files": files, "answers": answers}


def files_in(folder: Path) -> dict[str, str]:
    return {name: (folder / name).read_text() for name in FILES if (folder / name).exists()}


if __name__ == "__main__":
    families = [files_in(Path(folder)) for folder in sys.argv[1:]] or made_up_families()
    print(json.dumps({"chats": CHATS, "models": [record(files) for files in families]}, ensure_ascii=False, indent=2))
