"""Records what transformers and sentence-transformers compute, for the tests of encoders.

    python record-encoders.py           writes tiny random models to models/, and their results to recorded/
    python record-encoders.py FOLDER    writes the results of the real models in FOLDER/<name> to test/models/recorded/

It needs torch, torchvision, pillow, transformers, sentence-transformers and peft.
"""

import base64
import io
import json
import shutil
import string
import sys
from pathlib import Path

import numpy as np
import peft
import tokenizers
import torch
import transformers as tf
from PIL import Image
from sentence_transformers import CrossEncoder, SentenceTransformer
from sentence_transformers.sentence_transformer.modules import Normalize, Pooling, Transformer

HERE = Path(__file__).resolve().parent
REAL = [
    "sentence-transformers/all-MiniLM-L6-v2",
    "intfloat/e5-small-v2",
    "distilbert/distilbert-base-uncased-finetuned-sst-2-english",
    "FacebookAI/roberta-base",
    "sentence-transformers/all-mpnet-base-v2",
    "answerdotai/ModernBERT-base",
    "cross-encoder/ms-marco-MiniLM-L6-v2",
    "google/vit-base-patch16-224",
    "facebook/dinov2-small",
]
TEXTS = [
    "The card is good.",
    " Crème brûlée in São Paulo 😀, 東京 <pad> [SEP]!\n",
    "",
    "My card was lost, so I want a new one. " * 70,
]
PAIRS = [
    ["How do I reset my password?", "Open Settings, choose Security and click Reset password."],
    ["How do I reset my password?", "A password must have twelve characters."],
    ["How do I reset my password?", "Our office is closed on Sundays."],
    ["a [SEP] b", ""],
    ["my card", "the bank is good " * 150],
    ["a red cat " * 30, "a dog"],
    ["a red cat " * 14, "a dog " * 17],
    ["a dog " * 17, "a red cat " * 14],
]
WORDS = "the a is was my i not and card money bank good bad great film lost new want red green blue cat dog".split()
SIZES = dict(hidden_size=32, num_hidden_layers=2, num_attention_heads=4)
LORA = dict(rank=2, alpha=6)


def png(width, height, mode):
    """Waves and sharp edges, which show differences in resizing."""
    y, x = np.mgrid[:height, :width]
    planes = [x * 255 // width, (x // 7 + y // 5) % 2 * 255, y * 255 // height, x // 9 % 4 * 85]
    file = io.BytesIO()
    Image.fromarray(np.stack(planes, -1).astype(np.uint8)).convert(mode).save(file, "PNG", optimize=True)
    return file.getvalue()


def rounded(rows):
    return [[round(value, 6) for value in row] for row in rows.tolist()]


def add_adapter(model, targets):
    """Element i of the tensor n, in the order of the names, is sin(i + n) / 4."""
    config = peft.LoraConfig(r=LORA["rank"], lora_alpha=LORA["alpha"], target_modules=targets)
    peft.inject_adapter_in_model(config, model).eval()
    tensors = sorted((name.replace(".default", ""), p) for name, p in model.named_parameters() if "lora_" in name)
    for n, (_, tensor) in enumerate(tensors):
        tensor.copy_(torch.sin(torch.arange(tensor.numel()) + n).reshape(tensor.shape) / 4)
    return [name for name, _ in tensors]


def record(folder, images, targets=None):
    folder = str(folder)
    has_classifier = tf.AutoConfig.from_pretrained(folder).architectures[0].endswith("Classification")
    if Path(folder, "preprocessor_config.json").exists():
        result = {"images": [base64.b64encode(image).decode() for image in images]}
        pictures = [Image.open(io.BytesIO(image)) for image in images]
        inputs = tf.AutoImageProcessor.from_pretrained(folder)(pictures, do_convert_rgb=True, return_tensors="pt")
        model, classifier = tf.AutoModel.from_pretrained(folder), tf.AutoModelForImageClassification

        def embed():
            return model(**inputs).last_hidden_state[:, 0]
    else:
        result = {"texts": TEXTS}
        sentences = SentenceTransformer(folder, device="cpu")
        inputs = sentences.tokenizer(TEXTS, padding=True, truncation=True, return_tensors="pt")
        model, classifier = sentences[0].auto_model, tf.AutoModelForSequenceClassification

        def embed():
            return sentences.encode(TEXTS, batch_size=1)

    result["embeddings"] = rounded(embed())
    if has_classifier:
        result["logits"] = rounded(classifier.from_pretrained(folder)(**inputs).logits)
    if has_classifier and "texts" in result:
        logits = CrossEncoder(folder, device="cpu").predict(PAIRS, activation_fn=torch.nn.Identity())
        result["paired"] = {"pairs": PAIRS, "logits": rounded(logits.reshape(len(PAIRS), -1))}
    if targets is not None:
        result["adapted"] = {"lora": LORA, "tensors": add_adapter(model, targets), "embeddings": rounded(embed())}
    return result


def write(file, result):
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(json.dumps(result, ensure_ascii=False, separators=(",", ":")) + "\n")


def word_pieces(limit=64):
    letters = string.ascii_lowercase + string.digits
    tokens = ["[PAD]", "[UNK]", "[CLS]", "[SEP]", "[MASK]", *letters, *".,!?'-", *(f"##{c}" for c in letters), *WORDS]
    vocabulary = {token: at for at, token in enumerate(dict.fromkeys(tokens))}
    return tf.BertTokenizer(vocab=vocabulary, model_max_length=limit)


def byte_pairs():
    trained = tokenizers.ByteLevelBPETokenizer()
    trained.train_from_iterator(TEXTS, vocab_size=280, special_tokens=["<s>", "<pad>", "</s>", "<unk>", "<mask>"])
    model = json.loads(trained.to_str())["model"]
    return tf.RobertaTokenizer(vocab=model["vocab"], merges=[tuple(m) for m in model["merges"]], model_max_length=32)


def labels(*names):
    return dict(id2label=dict(enumerate(names)), label2id={name: at for at, name in enumerate(names)})


def tiny_models():
    """Name, model, preprocessor, and the targets of LoRA."""
    pieces, pairs = word_pieces(), byte_pairs()
    bert = dict(**SIZES, vocab_size=len(pieces), intermediate_size=48, max_position_embeddings=64)
    small = dict(hidden_size=8, num_hidden_layers=1, num_attention_heads=2, intermediate_size=12)
    yield "bert", tf.BertModel(tf.BertConfig(**bert)), pieces, ["query", "value"]
    config = tf.BertConfig(**bert | small, hidden_act="gelu_new", problem_type="regression", **labels("score"))
    yield "bert-regression", tf.BertForSequenceClassification(config), pieces, ["query", "value"]
    config = tf.DistilBertConfig(
        **SIZES, vocab_size=len(pieces), hidden_dim=48, max_position_embeddings=64, **labels("bad", "neutral", "good")
    )
    yield "distilbert", tf.DistilBertForSequenceClassification(config), pieces, ["q_lin", "v_lin"]
    config = tf.RobertaConfig(
        **SIZES | dict(hidden_size=16, vocab_size=len(pairs), intermediate_size=24, max_position_embeddings=34),
        **dict(type_vocab_size=1, problem_type="multi_label_classification", **labels("urgent", "polite")),
    )
    yield "roberta", tf.RobertaForSequenceClassification(config), pairs, ["query", "value"]
    narrow = SIZES | dict(hidden_size=16, num_attention_heads=2, vocab_size=len(pieces), intermediate_size=24)
    # 128 tokens reach the last of MPNet's buckets of distances.
    longer = word_pieces(128)
    config = tf.MPNetConfig(**narrow, max_position_embeddings=130, **labels("bad", "good"))
    yield "mpnet", tf.MPNetForSequenceClassification(config), longer, ["q", "v"]
    config = tf.ModernBertConfig(
        **narrow | dict(pad_token_id=0, bos_token_id=2, cls_token_id=2, eos_token_id=3, sep_token_id=3),
        **dict(max_position_embeddings=128, local_attention=8, classifier_pooling="mean", **labels("score")),
    )
    yield "modernbert", tf.ModernBertForSequenceClassification(config), longer, ["Wqkv"]
    config = tf.ViTConfig(**SIZES, intermediate_size=48, image_size=16, patch_size=4, **labels("cat", "dog", "bird"))
    processor = tf.ViTImageProcessor(size={"height": 16, "width": 16})
    yield "vit", tf.ViTForImageClassification(config), processor, ["q_proj", "v_proj"]
    config = tf.Dinov2Config(**SIZES, mlp_ratio=2, image_size=28, patch_size=4, **labels("day", "night"))
    processor = tf.BitImageProcessor(size={"shortest_edge": 19}, crop_size={"height": 16, "width": 16})
    yield "dinov2", tf.Dinov2ForImageClassification(config), processor, ["q_proj", "v_proj"]


def record_tiny():
    images = [png(45, 31, "RGB"), png(11, 14, "L"), png(40, 57, "RGBA")]
    for name, model, preprocessor, targets in tiny_models():
        torch.manual_seed(0)
        # The usual initial values are so small, or so regular, that a wrong tensor would hardly show.
        for key, tensor in model.named_parameters():
            is_scale = "lambda" in key or ("norm" in key.lower() and key.endswith("weight"))
            tensor.normal_(1 if is_scale else 0, 0.2)
        folder = HERE / "models" / name
        shutil.rmtree(folder, ignore_errors=True)
        model.save_pretrained(folder)
        preprocessor.save_pretrained(folder)
        result = {}
        if name == "bert":
            body = Transformer(str(folder), max_seq_length=48)
            result["pooled"] = {
                mode: rounded(SentenceTransformer(modules=[body, Pooling(32, mode)], device="cpu").encode(TEXTS))
                for mode in ["cls", "mean", "max", "mean_sqrt_len_tokens"]
            }
            sentences = SentenceTransformer(modules=[body, Pooling(32), Normalize()], device="cpu")
            sentences.save(str(folder), create_model_card=False)
        if name == "modernbert":
            CrossEncoder(str(folder), device="cpu").save(str(folder), create_model_card=False)
        write(HERE / "recorded" / f"{name}.json", record(folder, images, targets) | result)


def record_real(parent):
    for hub in REAL:
        name = hub.split("/")[1]
        result = record(parent / name, [png(301, 270, "RGB"), png(60, 83, "RGBA")])
        write(HERE.parents[2] / "models" / "recorded" / f"{name}.json", {"hub": hub} | result)


if __name__ == "__main__":
    with torch.no_grad():
        record_real(Path(sys.argv[1])) if len(sys.argv) > 1 else record_tiny()
