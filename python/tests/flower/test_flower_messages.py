"""What a strategy sends, and to whom, has its effect or is refused."""

from typing import Any

import numpy as np
import pytest
from scripted_validator import COMMON, Result, ScriptedValidator, train_alone, write_pulled

import murmuration

APP = """
import numpy as np
from flwr.app import ArrayRecord, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.serverapp import ServerApp, strategy

client, server = ClientApp(), ServerApp()

@client.train()
def train(message, context):
    weights, other = message.content["arrays"].to_numpy_ndarrays()
    metrics = MetricRecord({{"num-examples": 10, "share": 0.75}})
    arrays = ArrayRecord([weights + 1, {trained}])
    return Message(RecordDict({{"arrays": arrays, "metrics": metrics}}), reply_to=message)

class Own(strategy.FedAvg):
    def configure_train(self, number, arrays, config, grid):
        {sending}
        return [one for one in super().configure_train(number, arrays, config, grid) if {addressed}]

@server.main()
def main(grid, context):
    {chosen}.start(grid, ArrayRecord([np.zeros(20, np.float32), {first}]), num_rounds=3)
"""
PLAIN = {"trained": "other", "sending": "pass", "addressed": "True", "chosen": "Own()", "first": "np.ones(2)"}
LAST_SITS_OUT_ONCE = "number != 2 or one.metadata.dst_node_id != max(grid.get_node_ids())"
HALVES = "arrays = ArrayRecord([one / 2 for one in arrays.to_numpy_ndarrays()])"


def start(validator: ScriptedValidator, parts: dict[str, str], **fields: Any) -> Result:
    (validator.folder / "app.py").write_text(APP.format(**{**PLAIN, **parts}))
    components = '[tool.flwr.app.components]\nclientapp = "app:client"\nserverapp = "app:server"\n'
    (validator.folder / "pyproject.toml").write_text(components)
    validator.run(".")
    return validator.start(**{**COMMON, "of": 7, **fields})


@pytest.mark.parametrize(("index", "rows"), [(0, 10), (6, 0)])
def test_a_node_that_is_left_out_of_a_round_does_not_count(validator: ScriptedValidator, index: int, rows: int) -> None:
    first = start(validator, {"addressed": LAST_SITS_OUT_ONCE}, index=index).weights
    results = [validator.train(first, round) for round in (1, 2, 3)]
    assert [one.fields["rows"] for one in results] == [10, rows, 10]
    assert results[1].weights["0"][0] == rows / 10


@pytest.mark.parametrize(
    ("parts", "fields", "said"),
    [
        ({"addressed": LAST_SITS_OUT_ONCE}, {"index": 6, "secureSum": True}, "leaves nodes out"),
        ({"sending": HALVES}, {}, "changes the weights that it sends"),
        ({"sending": f"if number == 3: {HALVES}"}, {}, "changes the weights that it sends"),
        ({"chosen": "strategy.MultiKrum(num_malicious_nodes=2, num_nodes_to_select=5)"}, {}, "in its own way"),
    ],
)
def test_what_cannot_have_its_effect_is_refused(
    validator: ScriptedValidator, parts: dict[str, str], fields: dict[str, Any], said: str
) -> None:
    assert said in start(validator, parts, **fields).fields["error"]


def test_changed_weights_can_be_left_out_as_advised(validator: ScriptedValidator) -> None:
    first = start(validator, {"sending": HALVES}, ignoreStrategy=True).weights
    assert train_alone(validator, first, range(1, 4))["0"][0] == 3


def test_a_share_below_one_is_refused(validator: ScriptedValidator) -> None:
    first = start(validator, {"chosen": "Own(weighted_by_key='share')"}).weights
    assert "Report a whole number" in validator.train(first).fields["error"]


@pytest.mark.parametrize(
    ("first", "trained", "pulled"),
    [
        ("np.zeros(2, np.complex64)", "other + 1 + 2j", [[3, 6], [3, 6]]),
        ("np.zeros(2, np.int32)", "other + 2", [6, 6]),
        ("np.zeros(2, bool)", "np.array([True, other[1]])", [1, 0]),
        ("np.full(2, np.inf)", "np.minimum(other, 5) - 1", [2, 2]),
    ],
)
def test_arrays_of_any_type_are_merged_and_pulled(
    validator: ScriptedValidator, first: str, trained: str, pulled: list[Any]
) -> None:
    weights = train_alone(validator, start(validator, {"first": first, "trained": trained}).weights, range(1, 4))
    assert murmuration.load_weights(write_pulled(validator.folder, weights))["1"].tolist() == pulled


def test_an_infinite_constant_stays_as_it_is_and_is_saved_at_its_site(validator: ScriptedValidator) -> None:
    parts = {"first": "np.array([1, -np.inf])", "trained": "other if other[1] == -np.inf else None"}
    weights = train_alone(validator, start(validator, parts).weights, range(1, 4))
    assert all(np.isfinite(one).all() for one in weights.values())
    validator.finish(weights, 3)
    folder = write_pulled(validator.folder, weights, local=validator.outputs["local.safetensors"])
    assert list(murmuration.load_weights(folder)) == ["0"]
    assert murmuration.load_weights(folder / "outputs/north/local.safetensors")["1"].tolist() == [1, -np.inf]
