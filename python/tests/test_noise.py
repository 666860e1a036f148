from pathlib import Path

from repeated import assert_drawn, run_twice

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
