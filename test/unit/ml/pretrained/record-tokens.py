"""Records the ids that Python gives to seeded texts, for tokens.test.ts. It needs transformers, but not torch.

    python record-tokens.py 40 > recorded-tokens.json    # small tokenizers that together have every step
    python record-tokens.py 5000 FOLDER... > many.json   # also the tokenizers in these folders
    RECORDED_TOKENS=many.json npx vitest run --project unit pretrained/tokens
"""

import json
import random
import sys
import tempfile
from pathlib import Path

from tokenizers import AddedToken, Regex, Tokenizer, models
from tokenizers import normalizers as n
from tokenizers import pre_tokenizers as p
from transformers import AutoTokenizer

PIECES = [
    *"a b ab A it's I'LL 1 12 ² ½ ٣ . ... ! _ $& ▁ ΟΣ İ ß é e\u0302\u0301 ｶﾞ Ａ ﬁ ㋿ 中 𠀋 한 \u1112\u1161 กำ कि 👩‍💻 ⹃ \u1abf".split(),
    *"<s> </s> <mask> [SEP] <|im_end|> <l> <r> word".split(),
    *" " * 8,
    *"\n\t\0\x04\x1c\x85\xa0\xad\u200b\u2028\u3000\ufeff\ufffd",
    "\r\n",
]
BEHAVIORS = ["removed", "isolated", "merged_with_previous", "merged_with_next", "contiguous"]
STEPS = {
    "BERT": (n.BertNormalizer(), p.BertPreTokenizer()),
    "words": (n.Sequence([n.NFKD(), n.StripAccents(), n.Lowercase()]), p.Whitespace()),
    "digits": (n.Sequence([n.NFKC(), n.Strip()]), p.Sequence([p.Digits(), p.Punctuation()])),
    "bytes": (n.NFC(), p.Sequence([p.Digits(True), p.ByteLevel()])),
    "first space": (None, p.Sequence([p.WhitespaceSplit(), p.Metaspace(prepend_scheme="first")])),
    "every space": (n.Replace("b", "$&"), p.Metaspace()),
    "inverted": (None, p.Split(Regex(r"\w+"), "isolated", invert=True)),
    **{behavior: (None, p.Split(Regex(r"\s"), behavior)) for behavior in BEHAVIORS},
}


def text_of(rng, is_wide):
    wide = [chr(rng.randrange(0x3400)) for _ in range(30)] if is_wide else []
    return "".join(rng.choices(PIECES + wide, k=rng.randint(1, 14)))


def word_pieces(normalizer, pre_tokenizer):
    """Its ids show where words begin."""
    tokenizer = Tokenizer(models.WordPiece())
    tokenizer.normalizer, tokenizer.pre_tokenizer = normalizer, pre_tokenizer
    text = " ".join(PIECES)
    words = pre_tokenizer.pre_tokenize_str(normalizer.normalize_str(text) if normalizer else text)
    letters = sorted({letter for word, _ in words for letter in word})
    vocabulary = ["[UNK]", *letters, *(f"##{letter}" for letter in letters)]
    tokenizer.model = models.WordPiece({token: at for at, token in enumerate(vocabulary)}, unk_token="[UNK]")
    tokenizer.add_special_tokens(["<s>", AddedToken("<l>", lstrip=True), AddedToken("<r>", rstrip=True)])
    tokenizer.add_tokens([AddedToken("[SEP]", single_word=True)])
    return tokenizer


def with_metaspace(model):
    tokenizer = Tokenizer(model)
    tokenizer.pre_tokenizer = p.Metaspace()
    tokenizer.add_special_tokens(["<unk>", "<s>", "</s>"])
    return tokenizer


def cases(folders):
    for name, steps in STEPS.items():
        yield name, word_pieces(*steps), {}
    tokens = ["<unk>", "<s>", "</s>", "▁", "a", "b", "ab", "▁a", *(f"<0x{byte:02X}>" for byte in range(256))]
    vocabulary, merges = {token: at for at, token in enumerate(tokens)}, [("a", "b"), ("▁", "a")]
    yield "Unigram", with_metaspace(models.Unigram([(one, -1.0) for one in tokens], 0, True)), {}
    yield "unknown characters", with_metaspace(models.BPE(vocabulary, merges)), {}
    llama = with_metaspace(models.BPE(vocabulary, merges, unk_token="<unk>", fuse_unk=True, byte_fallback=True))
    llama.normalizer, llama.pre_tokenizer = n.Sequence([n.Prepend("▁"), n.Replace(" ", "▁")]), None
    yield "Llama", llama, {}
    yield "legacy: false", llama, {"tokenizer_class": "LlamaTokenizer", "legacy": False}
    for folder in folders:
        tokenizer = Tokenizer.from_file(f"{folder}/tokenizer.json")
        tokenizer.no_padding()
        tokenizer.no_truncation()
        yield folder, tokenizer, {}


def record(name, tokenizer, config, texts):
    definition = json.loads(tokenizer.to_str())
    if config:
        with tempfile.TemporaryDirectory() as folder:
            tokenizer.save(f"{folder}/tokenizer.json")
            Path(folder, "tokenizer_config.json").write_text(json.dumps(config))
            tokenizer = AutoTokenizer.from_pretrained(folder).backend_tokenizer
    ids = [" ".join(map(str, tokenizer.encode(text).ids)) for text in texts]
    return {"name": name, "definition": json.dumps(definition, ensure_ascii=False), "config": config, "ids": ids}


if __name__ == "__main__":
    rng = random.Random(1)
    texts = [text_of(rng, at % 4 == 3) for at in range(int(sys.argv[1]))]
    recorded = {"texts": texts, "tokenizers": [record(*case, texts) for case in cases(sys.argv[2:])]}
    print(json.dumps(recorded, ensure_ascii=False, indent=2))
