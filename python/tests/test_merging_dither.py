"""Whole numbers under a secure sum, whose weighted total could be split into its parts."""

import numpy as np

from murmuration.merging import MARKS, Merging, as_pulled
from murmuration.tensors import shapes_of

FIRST = {"counts": np.zeros(1000, np.int64), "flags": np.zeros(2, bool)}
ROWS = (613, 920)


def sent_by(counts: int, flags: list[bool], is_summed: bool = True) -> dict[str, np.ndarray]:
    merging = Merging(shapes_of(FIRST), FIRST, "", is_summed)
    merging.take(merging.give(FIRST))
    return dict(merging.give({"counts": np.full(1000, counts), "flags": np.array(flags)}))


def test_they_leave_the_grid_and_are_merged_as_before() -> None:
    one, other = sent_by(7, [True, False]), sent_by(7, [False, False])
    mean = {name: np.average([one[name], other[name]], 0, ROWS).astype(np.float32) for name in one}
    assert np.histogram(one["counts"], 4, (6.5, 7.5))[0].min() > 180
    # The two marks of changes are new, and those of the types stay as they were.
    assert (len({*one[MARKS][one[MARKS] > 0]}), one[MARKS][0, 2]) == (3, other[MARKS][0, 2])
    pulled = as_pulled(mean)
    assert ({*pulled["counts"]}, pulled["flags"].tolist()) == ({7}, [1, 0])


def test_they_stay_whole_without_a_secure_sum() -> None:
    assert {*sent_by(7, [True, False], is_summed=False)["counts"]} == {7}
