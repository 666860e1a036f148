"""Tells from the source of a ServerApp whether it may start a strategy again."""

from __future__ import annotations

import ast
import inspect
import linecache
from pathlib import Path
from types import FrameType

_LOOPS = (ast.For, ast.While, ast.ListComp, ast.DictComp, ast.SetComp, ast.GeneratorExp)
_LIBRARIES = ("site-packages", "dist-packages", str(Path(__file__).parents[1]))


def may_start_again() -> bool:
    """To be called within `start`. It is true if the app calls that in a loop, or has a further such call."""
    frame = inspect.currentframe()
    calls = 0
    while frame is not None:
        if not any(part in frame.f_code.co_filename for part in _LIBRARIES) and (function := _function_of(frame)):
            line = frame.f_lineno
            if any(isinstance(node, _LOOPS) and _has_line(node, line) for node in ast.walk(function)):
                return True
            calls += sum(_is_start(node) and node.lineno > line for node in ast.walk(function))  # type: ignore[attr-defined]
        frame = frame.f_back
    return calls > 0


def _function_of(frame: FrameType) -> ast.AST | None:
    try:
        tree = ast.parse("".join(linecache.getlines(frame.f_code.co_filename)))
    except SyntaxError:
        return None
    around = [node for node in ast.walk(tree) if isinstance(node, ast.FunctionDef) and _has_line(node, frame.f_lineno)]
    return around[-1] if around else None


def _has_line(node: ast.stmt | ast.expr, line: int) -> bool:
    return node.lineno <= line <= (node.end_lineno or node.lineno)


def _is_start(node: ast.AST) -> bool:
    return isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and node.func.attr == "start"
