"""Parses names, numbers and missing values as src/ml/data/text/values.ts does. Text that does not fit gives None."""

import re
import unicodedata
from itertools import groupby
from typing import Literal

_MISSING = {"", "?", "na", "n/a", "nan", "null", "#n/a", "<na>", "-", "--"}
_SPREADSHEET_ERRORS = {"#div/0!", "#value!", "#ref!", "#name?", "#num!", "#null!"}
_NULL_WORDS = {"none", "nil", "missing", "undefined", "nat", "-nan", "n.a.", "#na", "\\n", ".", "\u2013", "\u2014"}
_TRUTH = {"true": 1.0, "yes": 1.0, "1": 1.0, "false": 0.0, "no": 0.0, "0": 0.0}
_INVISIBLE = re.compile("[\u00ad\u200b\u200e\u200f\u202a-\u202e\u2060\u2066-\u2069\ufeff]")
_PLAIN = re.compile(r"[+-]?(\d+(\.\d*)?|\.\d+)([eE][+-]?\d+)?", re.ASCII)
_GROUPED = {
    ".": re.compile(r"[+-]?\d{1,3}([,'\u2019 ])\d{3}(\1\d{3})*(\.\d+)?"),
    ",": re.compile(r"[+-]?\d{1,3}([.'\u2019 ])\d{3}(\1\d{3})*(,\d+)?"),
}
_MAX_FLOAT32 = 3.4028235e38
# More combining marks in a row than any language has.
_MAX_MARKS = 30


def _normalized(text: str, form: Literal["NFC", "NFKC"]) -> str:
    """Applies Unicode normalization, unless the text has a long run of marks, which takes quadratic time to sort."""
    if text.isascii():
        return text
    runs = groupby(text, lambda one: unicodedata.category(one)[0] == "M" or one in "\uff9e\uff9f")
    has_many_marks = any(is_mark and len(list(run)) > _MAX_MARKS for is_mark, run in runs)
    return text if has_many_marks else unicodedata.normalize(form, text)


def plain_text(text: str) -> str:
    """Removes invisible characters, replaces special spaces with plain ones, and normalizes to NFC."""
    if text.isascii():
        return text
    visible = _INVISIBLE.sub("", _normalized(text, "NFC"))
    return "".join(" " if unicodedata.category(one) == "Zs" else one for one in visible).strip()


def folded(name: str) -> str:
    """The form in which names are compared."""
    return _normalized(plain_text(name), "NFKC").lower()


def is_missing(cell: str) -> bool:
    return cell.lower() in _MISSING or cell.lower() in _SPREADSHEET_ERRORS


def is_null_word(cell: str) -> bool:
    """Whether a cell is a missing value among numbers and dates. Among categories, it is an ordinary text."""
    return cell.lower() in _NULL_WORDS


def is_listed(cell: str, texts: list[str]) -> bool:
    """Whether a cell is one of `data.missingValues`. Numbers are compared by value."""
    if not texts or cell in texts:
        return bool(texts)
    value = plain_number(cell.replace(",", ".", 1))
    return value is not None and not re.search(r",\d{3}$", cell) and value in map(plain_number, texts)


def boolean_of(cell: str) -> float | None:
    return _TRUTH.get(cell.lower())


def plain_number(cell: str) -> float | None:
    """A number without separators that is finite as float32."""
    return float(cell) if _PLAIN.fullmatch(cell) and abs(float(cell)) <= _MAX_FLOAT32 else None


def number_of(cell: str, decimal: str) -> float | None:
    """A number, also with thousands separators or the digits of another script. `decimal` is "." or ","."""
    text = cell if cell.isascii() else _in_ascii(cell, decimal)
    grouped = _GROUPED[decimal].fullmatch(text)
    digits = text.replace(grouped[1], "") if grouped else text
    if decimal == ".":
        return plain_number(digits)
    return None if "." in digits or digits.endswith(",") else plain_number(digits.replace(",", "."))


def _in_ascii(cell: str, decimal: str) -> str:
    text = unicodedata.normalize("NFKC", plain_text(cell))
    text = text.replace("\u2212", "-").replace("\u066c", "").replace("\u066b", decimal)
    return "".join(str(unicodedata.decimal(one, one)) for one in text)


def split_unit(cell: str) -> tuple[str | None, str]:
    """Splits a cell into its currency or percent sign, if it has one, and the rest."""
    sign = cell[:1] if cell[:1] in ("+", "-") else ""
    rest = cell[len(sign) :]
    if rest and unicodedata.category(rest[0]) == "Sc":
        return rest[0], sign + rest[1:].removeprefix(" ")
    if rest and (rest[-1] == "%" or unicodedata.category(rest[-1]) == "Sc"):
        return rest[-1], cell[:-1].removesuffix(" ")
    return None, cell
