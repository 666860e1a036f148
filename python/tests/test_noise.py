import random
from pathlib import Path

import numpy as np
from repeated import assert_drawn, run_twice, shown_at_start

SCRIPT = """
import random, numpy as np, murmuration

show("rows", [np.random.permutation(20), random.random()])

def train(weights, round):
    show("python", random.random())
    show("numpy", np.random.normal())
    # More
    return weights

def evaluate(weights):
    random.seed(0)
    np.random.seed(0)
    return 1

murmuration.serve({"w": np.random.normal(size=3)}, train, evaluate)
"""
WARNING = "sets a seed within a round"


def test_functions_share_first_weights_and_rows_but_no_noise(tmp_path: Path) -> None:
    both = run_twice(tmp_path, SCRIPT)
    assert_drawn(both, same="first rows", secret="python numpy")
    assert WARNING not in both[0].log


def test_a_seed_within_a_round_holds_and_gets_advice_that_works(tmp_path: Path) -> None:
    advised = "np.random.default_rng()"
    more = f"np.random.seed(0); show('split', np.random.permutation(20)); show('advised', {advised}.normal())"
    both = run_twice(tmp_path, SCRIPT.replace("# More", more))
    assert_drawn(both, same="split", secret="numpy advised")
    assert both[0].log.count(WARNING) == both[0].log.count(advised) == 1


BEFORE_TRAINING = """
import random, murmuration, numpy as np
show("numpy", np.random.random()), show("python", random.random())
murmuration.serve({"w": np.zeros(1)}, None, None)
"""


def test_what_a_script_draws_first_is_its_sites_secret_and_survives_a_restart(tmp_path: Path) -> None:
    places = [("a", "north"), ("b", "north"), ("a", "south"), ("a", "north")]
    *others, restarted = (shown_at_start(tmp_path, BEFORE_TRAINING, *place) for place in places)
    assert restarted == others[0]
    of_seed = {"numpy": np.random.RandomState(7).random_sample(), "python": random.Random(7).random()}
    for name, known in of_seed.items():
        assert len({str(known), *(one[name] for one in others)}) == 4, name


def test_validators_that_divide_common_rows_draw_the_same_split_which_other_owners_do_not_know(tmp_path: Path) -> None:
    (tmp_path / "rows.py").write_text("part = lambda rows, settings: rows[settings.index :: settings.of]")
    places = [("a", "north"), ("b", "north"), ("a", "south")]
    one, sibling, stranger = (shown_at_start(tmp_path, BEFORE_TRAINING, *place)["numpy"] for place in places)
    assert one == sibling != stranger
