"""Reads the pyproject.toml of a Flower app, and checks that this Python can run the app."""

from __future__ import annotations

import contextlib
import functools
import importlib
import importlib.metadata
import os
import re
import sys
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from murmuration.errors import CodeError

OLDEST_FLOWER = (1, 22)

# Packages whose name for pip differs from that of their module.
PACKAGE_OF_MODULE = {
    "PIL": "pillow",
    "cv2": "opencv-python",
    "flwr_datasets": "flwr-datasets",
    "skimage": "scikit-image",
    "sklearn": "scikit-learn",
    "yaml": "pyyaml",
}

Setting = bool | int | float | str


@dataclass(frozen=True)
class Project:
    """A Flower app. Its two components are references of the form `module:attribute`."""

    folder: Path
    client_app: str
    server_app: str
    run_config: Mapping[str, Setting]
    # The number of nodes that its default federation simulates.
    supernodes: Setting | None

    def load(self, reference: str) -> Any:
        """Imports a component of the app."""
        if str(self.folder) not in sys.path:
            sys.path.insert(0, str(self.folder))
        module_name, _, attribute = reference.partition(":")
        wrong = f"pyproject.toml names the component {reference}, which does not exist: correct it."
        try:
            module = importlib.import_module(module_name)
        except ModuleNotFoundError as error:
            if f"{module_name}.".startswith(f"{error.name}."):
                raise CodeError(wrong) from error
            raise
        try:
            return functools.reduce(getattr, attribute.split("."), module)
        except AttributeError as error:
            raise CodeError(wrong) from error


def open_project(folder: Path, overrides: Mapping[str, str]) -> Project:
    """Reads the app in `folder`. `overrides` replaces values of its run config."""
    # Flower reads these variables when it is imported.
    os.environ["FLWR_TELEMETRY_ENABLED"] = "0"
    os.environ["FLWR_DISABLE_UPDATE_CHECK"] = "1"
    _require_flower()
    document = _read_toml(folder / "pyproject.toml")
    tables = document.get("tool", {}).get("flwr", {})
    app = tables.get("app", {})
    federations = _flattened(tables.get("federations", {}))
    components = app.get("components", {})
    for name in ("clientapp", "serverapp"):
        if not isinstance(components.get(name), str):
            raise CodeError(
                f"pyproject.toml has no {name} in [tool.flwr.app.components]: "
                "add it, or name a script in place of the folder."
            )
    return Project(
        folder=folder,
        client_app=components["clientapp"],
        server_app=components["serverapp"],
        run_config=_overridden(_flattened(app.get("config", {})), overrides),
        supernodes=federations.get(f"{federations.get('default')}.options.num-supernodes"),
    )


@contextlib.contextmanager
def explaining_missing_packages() -> Iterator[None]:
    """Turns a failed import into a refusal with the command that installs the package."""
    try:
        yield
    except ModuleNotFoundError as error:
        if error.name is None or "." in error.name:
            raise
        package = PACKAGE_OF_MODULE.get(error.name, error.name)
        raise CodeError(
            f"The app imports {error.name}, which is not installed. Install all its dependencies with "
            f"pip install -e . in its folder, or only this one with: pip install {package}"
        ) from error


@contextlib.contextmanager
def working_in(folder: Path) -> Iterator[None]:
    """Changes the working directory for the duration of the block."""
    before = Path.cwd()
    os.chdir(folder)
    try:
        yield
    finally:
        os.chdir(before)


def typed(text: str) -> Setting:
    """Reads a value of a node config. As in Flower, 3 is a number, and "3" with its quotes is a text."""
    try:
        value = _toml().loads(f"value = {text}")["value"]
    except ValueError:
        return text
    return value if isinstance(value, bool | int | float | str) else text


def _toml() -> Any:
    """Flower brings tomli, which became tomllib in Python 3.11."""
    return importlib.import_module("tomllib" if sys.version_info >= (3, 11) else "tomli")


def _require_flower() -> None:
    oldest = ".".join(map(str, OLDEST_FLOWER))
    try:
        version = importlib.metadata.version("flwr")
    except importlib.metadata.PackageNotFoundError:
        raise CodeError("Flower is not installed. Install it with: pip install flwr") from None
    if tuple(int(number) for number in re.findall(r"\d+", version)[:2]) < OLDEST_FLOWER:
        raise CodeError(
            f"Flower {version} is too old, since {oldest} or later is needed. "
            "Upgrade it with: pip install --upgrade flwr"
        )


def _read_toml(file: Path) -> dict[str, Any]:
    toml = _toml()
    try:
        return dict(toml.loads(file.read_text(encoding="utf-8")))
    except FileNotFoundError:
        raise CodeError(
            "The folder has no pyproject.toml, so it is no Flower app: name the folder of the app, or a script."
        ) from None
    except toml.TOMLDecodeError as error:
        raise CodeError(f"pyproject.toml is not valid TOML: {error}.") from error


def _flattened(table: Mapping[str, Any], prefix: str = "") -> dict[str, Setting]:
    """Joins nested keys with dots, as Flower does: {"a": {"b": 1}} becomes {"a.b": 1}."""
    flat: dict[str, Setting] = {}
    for key, value in table.items():
        if isinstance(value, dict):
            flat.update(_flattened(value, f"{prefix}{key}."))
        else:
            flat[prefix + key] = value
    return flat


def _overridden(defaults: dict[str, Setting], overrides: Mapping[str, str]) -> dict[str, Setting]:
    for key in overrides:
        if key not in defaults:
            raise CodeError(f"The run config of the app has no setting {key}. It has: {', '.join(defaults) or 'none'}.")
    return defaults | {key: _converted(key, text, defaults[key]) for key, text in overrides.items()}


def _converted(key: str, text: str, default: Setting) -> Setting:
    """Gives a text the type of the setting's default."""
    if isinstance(default, str):
        return text
    if isinstance(default, bool):
        if text.lower() not in ("true", "false"):
            raise CodeError(f"The setting {key} must be true or false, but is {text!r}.")
        return text.lower() == "true"
    try:
        return int(text) if isinstance(default, int) else float(text)
    except ValueError:
        kind = "a whole number" if isinstance(default, int) else "a number"
        raise CodeError(f"The setting {key} must be {kind}, like its default {default}, but is {text!r}.") from None
