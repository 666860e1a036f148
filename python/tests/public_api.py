"""Prints the public names of the package and their parameters. It reads the sources, and so needs no framework."""

import ast
import importlib.util
import json
from collections.abc import Iterator
from pathlib import Path

import murmuration

Parameters = list[str]
OF_MODULES = ["keras.Join", "keras.load", "huggingface.Join", "protocol.Trainer", "protocol.serve_trainer"]


def public_api() -> dict[str, Parameters]:
    """A parameter looks like `rounds=None`, and begins with `*` if it must be named."""
    modules = {name: getattr(murmuration, name).__module__ for name in murmuration.__all__}
    modules |= {name: f"murmuration.{name.partition('.')[0]}" for name in OF_MODULES}
    api: dict[str, Parameters] = {}
    for name, module in modules.items():
        if not module.startswith("murmuration"):
            api[name] = []
            continue
        source = ast.parse(Path(importlib.util.find_spec(module).origin).read_text())
        [node] = [one for one in source.body if getattr(one, "name", None) == name.rpartition(".")[2]]
        api.update(_describe(name, node))
    return api


def _describe(name: str, node: ast.ClassDef | ast.FunctionDef) -> Iterator[tuple[str, Parameters]]:
    if isinstance(node, ast.ClassDef):
        yield name, [_parameter(one.target.id, one.value) for one in node.body if isinstance(one, ast.AnnAssign)]
        for one in node.body:
            if isinstance(one, ast.FunctionDef) and (one.name == "__init__" or not one.name.startswith("_")):
                yield from _describe(f"{name}.{one.name}", one)
        return
    given = node.args
    names = [one.arg for one in given.args] + [f"*{one.arg}" for one in given.kwonlyargs]
    defaults = [None] * (len(given.args) - len(given.defaults)) + given.defaults + given.kw_defaults
    yield name, list(map(_parameter, names, defaults))


def _parameter(name: str, default: ast.expr | None) -> str:
    return name if default is None else f"{name}={ast.unparse(default)}"


if __name__ == "__main__":
    print(json.dumps(public_api(), indent=2))
