"""What a check says about a Flower app, and what it refuses."""

import importlib.metadata
import json
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from murmuration.flower import check

Edit = Callable[[str, str, str], None]

STRATEGIES = "import flwr.serverapp.strategy as strategies\napp = ServerApp()"

SUBCLASS = """
class Own(FedAvg):
    def aggregate_train(self, number, replies):
        arrays, metrics = super().aggregate_train(number, replies)
        LINE
        return arrays, metrics

app = ServerApp()
"""

FEDERATIONS = """
[tool.flwr.federations]
default = "small"
large.options.num-supernodes = 100
small.options.num-supernodes = 10
"""

WORKFLOW = """
from flwr.server import LegacyContext, workflow
app = ServerApp()

@app.main()
def main(grid, context):
    parts = components(context)
    workflow.DefaultWorkflow()(grid, LegacyContext(context, parts.config, parts.strategy))
    raise AssertionError("The ServerApp would save here.")
"""


def refusal(folder: Path, ignore_strategy: bool = False) -> str:
    return str(check(folder, {}, None, ignore_strategy)["error"])


def ignored(folder: Path, ignore_strategy: bool = False) -> list[str]:
    """The first word of each sentence on what has no effect."""
    report = check(folder, {}, None, ignore_strategy)
    assert "error" not in report
    return [sentence.split()[0] for sentence in report["ignored"]]


def test_the_command_describes_the_sample(app: Path) -> None:
    command = ["-m", "murmuration", "check", str(app), "--config", "num-server-rounds=3"]
    output = subprocess.check_output([sys.executable, *command], cwd=Path(__file__).parents[2], timeout=120)
    report = json.loads(output)
    assert report.pop("ignored") == []
    assert report == {"kind": "flower", "rounds": 3, "tensors": 4, "weights": 195, "loss": "val_loss"}


def test_names_what_has_no_effect(app: Path, edit: Edit) -> None:
    edit("server", "FedAvg()", "FedAvg(0.5, 0.0, train_metrics_aggr_fn=lambda *_: 1 / 0)")
    edit("server", "grid=grid,", "grid=grid, evaluate_fn=lambda *_: 1 / 0,")
    fractions = ["fraction_train=0.5", "fraction_evaluate=0.0"]
    assert ignored(app) == [*fractions, "train_metrics_aggr_fn", "evaluate_fn"]


def test_names_what_has_no_effect_with_a_numpy_client(legacy_app: Path, edit: Edit) -> None:
    edit("server", "FedAvg(", "FedAvg(fraction_fit=0.5, evaluate_fn=lambda *_: 1 / 0, ")
    assert ignored(legacy_app) == ["fraction_fit=0.5", "min_available_clients=9", "evaluate_fn", "These"]


def test_names_the_nodes_of_the_default_federation(app: Path, edit: Edit) -> None:
    edit("pyproject", "[tool.flwr.app.config]", f"{FEDERATIONS}\n[tool.flwr.app.config]")
    assert ignored(app) == ["num-supernodes=10"]


def test_an_own_aggregation_needs_consent(app: Path, edit: Edit) -> None:
    edit("server", "FedAvg", "FedMedian")
    assert "FedMedian.aggregate_train aggregates in its own way" in refusal(app)
    assert "FedMedian.aggregate_train" in ignored(app, ignore_strategy=True)


@pytest.mark.parametrize(
    ("strategy", "kind"),
    [
        ("FedAdam()", "adam"),
        ("FedYogi(eta=0.5)", "yogi"),
        ("FedAdagrad()", "adagrad"),
        ("FedAvgM(server_momentum=0.9)", "momentum"),
        ("FedProx(proximal_mu=0.1)", None),
    ],
)
def test_finds_the_server_optimizer(app: Path, edit: Edit, strategy: str, kind: str | None) -> None:
    edit("server", "app = ServerApp()", STRATEGIES)
    edit("server", "FedAvg()", f"strategies.{strategy}")
    report = check(app, {}, None, False)
    assert (report.get("error"), report.get("server", {}).get("kind")) == (None, kind)


@pytest.mark.parametrize(
    ("line", "is_accepted"),
    [
        ("print(number); arrays.to_numpy_ndarrays()[0].tofile('saved')", True),
        ("arrays = replies[0].content['arrays']", False),
        ("arrays = replies[0].content['arrays'] if number > 5 else arrays", False),
    ],
)
def test_a_subclass_is_judged_by_what_it_computes(app: Path, edit: Edit, line: str, is_accepted: bool) -> None:
    edit("server", "FedAvg()", "Own()")
    edit("server", "app = ServerApp()", SUBCLASS.replace("LINE", line))
    assert ("aggregates in its own way" not in check(app, {}, None, False).get("error", "")) == is_accepted
    assert not (app / "saved").exists()


def test_an_own_legacy_aggregation_needs_consent(legacy_app: Path, edit: Edit) -> None:
    edit("server", "FedAvg", "FedMedian")
    assert "FedMedian.aggregate_fit aggregates in its own way" in refusal(legacy_app)
    assert "FedMedian.aggregate_fit" in ignored(legacy_app, ignore_strategy=True)


def test_privacy_on_the_server_cannot_be_ignored(app: Path, edit: Edit) -> None:
    private = "DifferentialPrivacyServerSideFixedClipping"
    edit("server", "app = ServerApp()", STRATEGIES)
    edit("server", "FedAvg()", f"strategies.{private}(FedAvg(), 1.0, 1.0, 2)")
    assert f"uses {private}" in refusal(app, ignore_strategy=True)


def test_local_privacy_is_accepted(app: Path, edit: Edit) -> None:
    edit("client", "app = ClientApp()", "from flwr.clientapp.mod import LocalDpMod\napp = ClientApp()")
    edit("client", "app.train()", "app.train(mods=[LocalDpMod(1.0, 1.0, 1.0, 0.1)])")
    assert ignored(app) == []


@pytest.mark.parametrize("mod", ["secaggplus_mod", "secagg_mod", "fixedclipping_mod"])
@pytest.mark.parametrize("call", ["= ClientApp(", "@app.train("])
def test_refuses_mods_that_need_a_server(app: Path, edit: Edit, mod: str, call: str) -> None:
    edit("client", "from spirals", f"from flwr.client.mod import {mod}\nfrom spirals")
    edit("client", call, f"{call}mods=[{mod}]")
    assert f"The ClientApp uses {mod}" in refusal(app, ignore_strategy=True)


def test_runs_the_default_workflow(legacy_app: Path, edit: Edit) -> None:
    edit("server", "app = ServerApp(server_fn=components)", WORKFLOW)
    assert ignored(legacy_app) == ["What", "min_available_clients=9", "These"]


@pytest.mark.parametrize(
    ("file", "old", "new", "message"),
    [
        ("client", "from spirals", "import absent_package\nfrom spirals", "pip install absent_package"),
        ("client", "def train(", "def train((", "SyntaxError"),
        ("server", "result = FedAvg().start(", "return dict(", "runs no strategy"),
        ("server", "Array(one)", "Array(one.astype(int))", "nothing to average"),
        ("pyproject", "rounds = 10", "rounds = 0", "at least one round"),
        ("pyproject", "spirals.client_app", "spirals.absent", "spirals.absent:app, which does not"),
        ("pyproject", "server_app:app", "server_app:absent", "server_app:absent, which does not"),
        ("pyproject", "serverapp =", "other =", "has no serverapp"),
        ("pyproject", "[project]", "[project", "not valid TOML"),
    ],
)
def test_refuses(app: Path, edit: Edit, file: str, old: str, new: str, message: str) -> None:
    edit(file, old, new)
    assert message in refusal(app)


@pytest.mark.parametrize(("old", "new"), [("val_loss", "error"), ("@app.evaluate()", "")])
def test_needs_no_loss(app: Path, edit: Edit, old: str, new: str) -> None:
    edit("client", old, new)
    assert ignored(app) == []


def test_refuses_a_numpy_client_without_first_weights(legacy_app: Path, edit: Edit) -> None:
    edit("client", "def get_parameters", "def other")
    assert "does not implement `get_parameters`" in refusal(legacy_app)


def test_accepts_a_numpy_client_that_does_not_evaluate(legacy_app: Path, edit: Edit) -> None:
    edit("client", "def evaluate", "def other")
    assert "loss" not in check(legacy_app, {}, None, False)
    assert ignored(legacy_app) == ["min_available_clients=9", "These"]


def test_the_loss_can_be_named(app: Path, edit: Edit) -> None:
    edit("client", "val_loss", "error")
    assert check(app, {}, "error", False)["loss"] == "error"


def test_accepts_an_app_whose_rows_are_elsewhere(app: Path, edit: Edit) -> None:
    edit("task", "draw_rows(200, seed=2 * partition + 1)", "np.load('absent.npz')")
    assert set(check(app, {}, None, False)) == {"kind", "rounds", "tensors", "weights", "ignored"}


def test_accepts_an_app_whose_evaluation_hangs_here(app: Path, edit: Edit, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("murmuration.flower.EVALUATION_SECONDS", 1)
    edit("task", "draw_rows(200, seed=2 * partition + 1)", "__import__('signal').pause()")
    assert set(check(app, {}, None, False)) == {"kind", "rounds", "tensors", "weights", "ignored"}


@pytest.mark.parametrize(
    ("config", "message"),
    [
        ({"lr": "1"}, "no setting lr. It has: num-server-rounds, local-epochs, step-size."),
        ({"local-epochs": "1.5"}, "local-epochs must be a whole number"),
        ({"step-size": "fast"}, "step-size must be a number"),
    ],
)
def test_refuses_wrong_settings(app: Path, config: dict[str, str], message: str) -> None:
    assert message in check(app, config, None, False)["error"]


def test_refuses_an_old_flower(app: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(importlib.metadata, "version", lambda _: "1.9.0")
    assert "Flower 1.9.0 is too old" in refusal(app)


def test_says_how_to_install_flower(app: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "path", [])
    assert refusal(app).endswith("pip install flwr")
