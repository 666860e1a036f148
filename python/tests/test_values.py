"""Tensors, metrics and errors on their way to the validator."""

from pathlib import Path

import numpy as np
import pytest

from murmuration import CodeError, load_weights
from murmuration.errors import describe_in_full
from murmuration.metrics import evaluation_result
from murmuration.tensors import as_float32, decode, encode

TENSORS = {"matrix": np.arange(6.0).reshape(2, 3).T, "scalar": np.float16(2), "empty": np.zeros((0, 2))}


def test_tensors_are_those_of_the_safetensors_library() -> None:
    library = pytest.importorskip("safetensors.numpy")
    theirs = library.load(b"".join(encode(TENSORS)))
    ours = decode(bytearray(library.save(theirs, metadata={"a": "b"})))
    for name, tensor in TENSORS.items():
        np.testing.assert_array_equal(theirs[name], np.float32(tensor), strict=True)
        np.testing.assert_array_equal(ours[name], np.float32(tensor), strict=True)


def test_tensors_are_sent_as_bfloat16_only_if_that_loses_nothing() -> None:
    tensors = {"half": np.float32([[1, -2.5, 256]]), "fine": np.float32([257]), "other": np.float32([1])}
    pieces = encode(tensors, bfloat16=["half", "fine"])
    assert [piece.nbytes for piece in pieces[1:]] == [6, 4, 4]
    for name, tensor in decode(bytearray().join(pieces)).items():
        np.testing.assert_array_equal(tensor, tensors[name], strict=True)


def test_float32_tensors_are_not_copied() -> None:
    tensor = np.ones(4, np.float32)
    assert np.shares_memory(np.asarray(encode({"w": tensor})[1]), tensor)


def test_integer_tensors_are_refused_by_name() -> None:
    with pytest.raises(CodeError, match="steps has the type int64"):
        as_float32({"steps": np.zeros(1, np.int64)})


@pytest.mark.parametrize("length", [0, 20, -1])
def test_a_truncated_file_is_refused(tmp_path: Path, length: int) -> None:
    (tmp_path / "model.safetensors").write_bytes(b"".join(encode(TENSORS))[:length])
    with pytest.raises(CodeError, match="Pull the Model again"):
        load_weights(tmp_path)


@pytest.mark.parametrize(
    ("reported", "wanted", "result"),
    [
        (np.float32(0.5), None, {"loss": 0.5}),
        ({"loss": 1, "aux_loss": 2}, None, {"loss": 1, "metrics": {"aux_loss": 2}}),
        ({"val_loss": 1, "eval_acc": 0.5}, None, {"loss": 1, "metrics": {"accuracy": 0.5}}),
        ({"mse": 1, "name": "a", "matrix": np.eye(2)}, "mse", {"loss": 1}),
        ({"loss": np.inf, "train_acc": np.nan}, None, {"loss": None, "metrics": {"train_acc": None}}),
    ],
)
def test_the_loss_and_the_accuracy_are_found(reported: object, wanted: str | None, result: object) -> None:
    assert evaluation_result(reported, wanted) == result


@pytest.mark.parametrize(
    ("reported", "wanted", "error"),
    [
        ({"a_loss": 1, "b_loss": 2}, None, "set code.loss to one of a_loss, b_loss"),
        ({"loss": 1}, "mse", "code.loss is mse"),
        ("good", None, "evaluate returned str"),
        ({"loss": 1, **{f"class {number}": 0.5 for number in range(999)}}, None, "Report fewer"),
    ],
)
def test_unusable_metrics_are_refused(reported: object, wanted: str | None, error: str) -> None:
    with pytest.raises(CodeError, match=error):
        evaluation_result(reported, wanted)


def test_an_error_is_one_short_line() -> None:
    line = describe_in_full(ValueError("first\nsecond " + "\U0001f600" * 400))
    assert line.startswith("ValueError: first second")
    assert len(line.encode("utf-16-le")) <= 800
