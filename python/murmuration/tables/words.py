"""Splits a text into words as src/ml/data/words/split-words.ts does."""

import re
from collections.abc import Iterator

from .values import folded

# Spaces, punctuation, control characters, and what only changes the look of an emoji.
_BETWEEN = (
    r"\x00-\x2f\x3a-\x60\x7b-\xbf\xd7\xf7\u0589\u060c\u061b\u061f\u06d4\u0964\u0965\u1361-\u1368"
    r"\u2000-\u206f\u2e00-\u2e7f\u3000-\u3004\u3008-\u303f\u30fb\ud800-\udfff\ufe00-\ufe0f\ufff0-\uffff"
)
# Symbols, emoji, and scripts without spaces: Thai, Lao, Tibetan, Burmese, Khmer, Japanese and Chinese.
_ALONE = (
    r"\u0e00-\u109f\u1780-\u17ff\u20a0-\u2bff\u3005-\u3007\u3040-\u30fa\u30fc-\u9fff\uf900-\ufaff"
    r"\U0001f000-\U0001faff\U00020000-\U0003ffff"
)
# A longer run of letters is cut into pieces.
_MAX_LETTERS = 40
_WORD = re.compile(f"[{_ALONE}]|[^{_BETWEEN}{_ALONE}]{{1,{_MAX_LETTERS}}}")


def words_of(text: str) -> Iterator[str]:
    """The words of a text in lower case, and each pair of neighbours, which counts as a word too."""
    previous = None
    # Which of its two forms a Greek sigma gets in lower case depends on the characters around it.
    for word in _WORD.findall(folded(text).replace("\u03c2", "\u03c3")):
        yield word
        if previous is not None:
            yield f"{previous} {word}"
        previous = word
