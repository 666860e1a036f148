"""Small Flower apps in temporary folders. Without Flower, the tests of this folder are left out."""

import importlib.util
import shutil
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

collect_ignore_glob = [] if importlib.util.find_spec("flwr") else ["test_*.py"]

SAMPLE = Path(__file__).parents[3] / "samples" / "code" / "flower"

# Twelve tensors, so that their order differs from that of their sorted names, and a counter as BatchNorm has.
NUMPY_CLIENT = """
import numpy as np
from flwr.client import ClientApp, NumPyClient

class Client(NumPyClient):
    def get_parameters(self, config):
        return [np.full(2, i, np.float16) for i in range(11)] + [np.random.randn(2), np.array(0)]

    def fit(self, parameters, config):
        assert parameters[0].dtype == np.float16
        *floats, counter = parameters
        trained = [one + config["step"] for one in floats]
        return [*trained, np.array(counter + 1)], 7, {"train_loss": 0.5}

    def evaluate(self, parameters, config):
        return float(parameters[10][0]), 3, {"counter": int(parameters[-1]), "note": "text"}

app = ClientApp(client_fn=lambda context: Client().to_client())
"""

LEGACY_SERVER = """
from flwr.server import ServerApp, ServerAppComponents, ServerConfig
from flwr.server.strategy import FedAvg

def components(context):
    strategy = FedAvg(min_available_clients=9, on_fit_config_fn=lambda round: {"step": round})
    return ServerAppComponents(strategy=strategy, config=ServerConfig(num_rounds=3))

app = ServerApp(server_fn=components)
"""


@pytest.fixture
def app(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """A copy of the sample, which uses the Message API."""
    monkeypatch.setattr(sys, "path", list(sys.path))
    ignore = shutil.ignore_patterns("__pycache__")
    yield Path(shutil.copytree(SAMPLE, tmp_path / "app", ignore=ignore))
    for name in [name for name in sys.modules if name.partition(".")[0] == "spirals"]:
        del sys.modules[name]


@pytest.fixture
def legacy_app(app: Path) -> Path:
    """The same folder with a NumPyClient."""
    (app / "spirals/client_app.py").write_text(NUMPY_CLIENT)
    (app / "spirals/server_app.py").write_text(LEGACY_SERVER)
    return app


@pytest.fixture
def edit(app: Path) -> Callable[[str, str, str], None]:
    """Replaces a text in the one file of the app whose name begins with a word."""

    def replace(word: str, old: str, new: str) -> None:
        [file] = [one for one in app.rglob(f"{word}*") if one.suffix in (".py", ".toml")]
        assert old in file.read_text()
        file.write_text(file.read_text().replace(old, new))

    return replace
