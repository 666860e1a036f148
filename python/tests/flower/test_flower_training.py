"""What a Flower app receives and returns, with both of Flower's APIs."""

import os
import re
import sys
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace

import numpy as np
import pytest

from murmuration import flower
from murmuration.errors import CodeError
from murmuration.protocol import Start, Trainer

Edit = Callable[[str, str, str], None]


def trainer_of(folder: Path, index: int = 0, seed: int = 1, **config: str) -> Trainer:
    """The trainer that `run` gives to the protocol."""
    start = Start(seed=seed, index=index, of=2, config=config)
    made: list[Trainer] = []
    with pytest.MonkeyPatch.context() as patches:
        patches.setattr(flower, "serve_trainer", lambda make: made.append(make(start)))
        flower.run(folder)
    return made[0]


def test_two_partitions_of_the_sample_learn_together(app: Path) -> None:
    trainers = [trainer_of(app, index) for index in range(2)]
    weights = trainers[0].first_weights()
    for round in range(1, 11):
        one, other = (trainer.train(weights, round) for trainer in trainers)
        weights = {name: (one.weights[name] + other.weights[name]) / 2 for name in weights}
    assert list(weights) == ["hidden.weight", "hidden.bias", "output.weight", "output.bias"]
    assert one.rows == 400
    metrics = trainers[0].evaluate(weights, 10)
    assert set(metrics) == {"val_loss", "accuracy"}
    assert metrics["accuracy"] > 0.9
    assert metrics != trainers[1].evaluate(weights, 10)


@pytest.mark.parametrize(("fixture", "tensor"), [("app", "hidden.weight"), ("legacy_app", "11")])
def test_the_seed_decides_the_first_weights(request: pytest.FixtureRequest, fixture: str, tensor: str) -> None:
    folder = request.getfixturevalue(fixture)
    first, same, other = (
        trainer_of(folder, index, seed).first_weights()[tensor] for index, seed in [(0, 1), (1, 1), (0, 2)]
    )
    assert np.array_equal(first, same)
    assert not np.array_equal(first, other)


def test_the_seed_does_not_tell_the_noise_of_training(app: Path) -> None:
    def trained() -> list[float]:
        trainer = trainer_of(app)
        return list(trainer.train(trainer.first_weights(), 1).weights["output.bias"])

    assert trained() != trained()


@pytest.mark.parametrize(("fixture", "module"), [("app", "clientapp"), ("legacy_app", "client")])
def test_local_dp_is_secret_in_an_app_that_sets_a_seed_in_each_call(
    request: pytest.FixtureRequest, edit: Edit, fixture: str, module: str
) -> None:
    folder = request.getfixturevalue(fixture)
    if fixture == "legacy_app":
        # The mod cannot clip an integer.
        edit("client", "np.array(0)", "np.zeros(1)")
    mods = f"""import numpy as np
from flwr.{module}.mod import LocalDpMod

def seeding(message, context, call_next):
    np.random.seed(0)
    return call_next(message, context)

app = ClientApp(mods=[LocalDpMod(1, 1, 1, 0.1), seeding], """
    edit("client", "app = ClientApp(", mods)
    trainer = trainer_of(folder)
    one, other = (trainer.train(trainer.first_weights(), 1).weights for _ in range(2))
    assert str(one) != str(other)


def test_evaluations_draw_the_same_rows_but_training_does_not(legacy_app: Path, edit: Edit) -> None:
    edit("client", "float(parameters[10][0])", "np.random.rand()")
    edit("client", '"train_loss": 0.5', '"train_loss": np.random.rand()')
    trainer = trainer_of(legacy_app)
    weights = trainer.first_weights()
    drawn = [(trainer.evaluate(weights, round)["loss"], trainer.train(weights, round).loss) for round in (1, 2)]
    assert drawn[0][0] == drawn[1][0]
    assert drawn[0][1] != drawn[1][1]


def test_tensorflow_trains_without_a_global_seed(app: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    seeds: list[int | None] = []
    monkeypatch.setitem(sys.modules, "tensorflow", SimpleNamespace(random=SimpleNamespace(set_seed=seeds.append)))
    trainer = trainer_of(app, seed=5)
    assert (seeds[0], seeds[-1]) == (5, None)
    trainer.evaluate(trainer.first_weights(), 0)
    assert seeds[-1] is None


def test_the_guide_puts_pulled_tensors_in_their_places(legacy_app: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    pulled = trainer_of(legacy_app).first_weights()
    monkeypatch.setitem(sys.modules, "safetensors.numpy", SimpleNamespace(load_file=lambda _: pulled))
    guide = (Path(__file__).parents[3] / "docs/guides/flower.md").read_text()
    names = {"model": SimpleNamespace(get_weights=lambda: ["own"] * 13)}
    exec(re.findall(r"```python\n(from safetensors.numpy.*?)```", guide, re.DOTALL)[0], names)
    *floats, counter = names["parameters"]
    assert [one[0] for one in floats[:11]] == list(range(11))
    assert counter == "own"


def test_a_numpy_client_keeps_its_order_types_and_counter(legacy_app: Path) -> None:
    trainer = trainer_of(legacy_app)
    sent = {name: one.astype(np.float32) for name, one in sorted(trainer.first_weights().items())}
    assert set(sent) == {str(index) for index in range(12)}
    trained = trainer.train(sent, 2)
    assert (trainer.rounds, trained.rows, trained.loss) == (3, 7, 0.5)
    assert trainer.evaluate(trained.weights, 2) == {"loss": 12, "counter": 1}


def test_an_evaluation_has_the_config_of_the_round_of_its_weights(legacy_app: Path, edit: Edit) -> None:
    edit("server", "FedAvg(", 'FedAvg(on_evaluate_config_fn=lambda round: {"round": round}, ')
    edit("client", "float(parameters[10][0])", 'float(config["round"])')
    trainer = trainer_of(legacy_app)
    assert trainer.evaluate(trainer.first_weights(), 0)["loss"] == 1
    assert trainer.evaluate(trainer.train(trainer.first_weights(), 3).weights, 2)["loss"] == 2


def test_further_rounds_have_the_config_of_the_last(legacy_app: Path) -> None:
    trainer = trainer_of(legacy_app)
    assert trainer.train(trainer.first_weights(), 50).weights["0"][0] == 3


def test_a_node_gets_its_own_config_and_the_term_of_fedprox(app: Path, edit: Edit) -> None:
    strategy = """
from flwr.app import Message, RecordDict
from flwr.serverapp.strategy import FedProx

class EachItsOwn(FedProx):
    def configure_train(self, server_round, arrays, config, grid):
        for sent in super().configure_train(server_round, arrays, config, grid):
            node = sent.metadata.dst_node_id
            own = ConfigRecord({**sent.content["config"], "node": node})
            yield Message(RecordDict({"arrays": arrays, "config": own}), node, "train")

app = ServerApp()"""
    edit("server", "app = ServerApp()", strategy)
    edit("server", "FedAvg()", "EachItsOwn(proximal_mu=0.25)")
    checks = """config = request.content["config"]
    assert (config["node"], config["server-round"]) == (context.node_id, 12)
    loss = config["proximal-mu"]"""
    edit("client", "loss, _ = task.measure(model, rows)", checks)
    for index in range(2):
        trainer = trainer_of(app, index)
        assert trainer.train(trainer.first_weights(), 12).loss == 0.25


def test_only_training_changes_the_state_of_a_node(app: Path, edit: Edit) -> None:
    count = """calls = context.state.metric_records.get("calls", {"n": 0})["n"] + 1
    context.state["calls"] = MetricRecord({"n": calls})
    metrics = MetricRecord({"calls": calls, """
    edit("client", "metrics = MetricRecord({", count)
    trainer = trainer_of(app)
    weights = trainer.train(trainer.first_weights(), 1).weights
    assert [trainer.evaluate(weights, 1)["calls"] for _ in range(2)] == [2, 2]


def test_settings_get_the_types_of_their_defaults(app: Path, edit: Edit) -> None:
    edit("pyproject", "step-size = 0.3", 'step-size = 0.3\nname = "a"\ndata.skewed = true')
    expected = "[10, 2, 1.0, '7', False]"
    edit("server", "    result =", f"    assert str([*context.run_config.values()]) == {expected!r}\n    result =")
    settings = {"local-epochs": "2", "step-size": "1", "name": "7", "data.skewed": "false"}
    assert trainer_of(app, 0, 1, **settings).rounds == 10


def test_the_server_app_reads_files_but_changes_none(app: Path, edit: Edit) -> None:
    (app / "rounds.txt").write_text("4")
    files = """from pathlib import Path
    rounds = int(Path("rounds.txt").read_text())
    Path("rounds.txt").write_text("overwritten")
    Path("outputs").mkdir()
    result ="""
    edit("server", "result =", files)
    edit("server", 'context.run_config["num-server-rounds"]', "rounds")
    edit("server", '"spirals.npz"', repr(str(app / "spirals.npz")))
    before = set(app.iterdir())
    assert trainer_of(app).rounds == 4
    assert set(app.iterdir()) == before
    assert (app / "rounds.txt").read_text() == "4"


def test_tensors_that_training_changes_are_refused(legacy_app: Path, edit: Edit) -> None:
    edit("client", "counter + 1", "counter + 0.5")
    trainer = trainer_of(legacy_app)
    with pytest.raises(CodeError, match="tensor 12 was without floats before training"):
        trainer.train(trainer.first_weights(), 1)


def test_telemetry_is_switched_off(app: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("FLWR_TELEMETRY_ENABLED", raising=False)
    trainer_of(app)
    assert os.environ["FLWR_TELEMETRY_ENABLED"] == "0"


def test_what_an_app_draws_when_it_is_imported_is_its_owners_secret(app: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("MURMURATION_TOKEN_FILE", str(app / "token"))
    drawn, load = [], flower.trainer.load_components
    monkeypatch.setattr(
        flower.trainer, "load_components", lambda *given: drawn.append(np.random.rand()) or load(*given)
    )
    first = []
    for owner in ("north", "south"):
        (app / "seed").write_text(owner)
        first.append(trainer_of(app).first_weights()["hidden.weight"])
    assert drawn[0] != drawn[1]
    assert np.array_equal(*first)
