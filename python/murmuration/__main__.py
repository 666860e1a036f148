"""`python -m murmuration run PATH` trains with a script or a Flower app. `check` inspects one without a validator."""

import argparse
import importlib
import json
import os
import runpy
import sys
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from .connection import is_in_pod
from .errors import CodeError, describe_in_full, log_error
from .log_relay import needs_relay, run_with_relay
from .loop import Loop
from .noise import protect_opacus
from .script import end_after_training, known_settings, script_session, settings
from .seeding import begin_in_secret
from .serving import is_serving
from .session import Session
from .torchrun import run_ranks

# When a rank fails, the others fail too, since they lose their connection to it. torchrun ends them within this time.
_OTHER_RANK_SECONDS = 3


def main(arguments: Sequence[str]) -> int:
    """Runs a command, and returns its exit code."""
    parser = argparse.ArgumentParser(prog="python -m murmuration")
    commands = parser.add_subparsers(dest="command", required=True)
    run = commands.add_parser("run", help="train with a script or a Flower app")
    run.add_argument("--processes", type=int, default=1, help="run a script as so many ranks of torchrun")
    run.add_argument("path", type=Path, help="a script, or the folder of a Flower app")
    run.add_argument("arguments", nargs=argparse.REMAINDER, help="arguments of the script")
    check = commands.add_parser("check", help="print as JSON whether the code can be trained")
    check.add_argument("path", type=Path, help="a script, or the folder of a Flower app")
    check.add_argument("--config", action="append", default=[], metavar="NAME=VALUE", help="a setting of the code")
    check.add_argument("--loss", metavar="NAME", help="the metric that is the loss")
    check.add_argument("--node-config", action="append", default=[], metavar="NAME=VALUE", help="one of its site")
    check.add_argument("--best-metric", metavar="NAME", help="the metric by which the best version is chosen")
    check.add_argument("--secure-sum", action="store_true", help="check for a Model with learning.secureSum")
    check.add_argument("--ignore-strategy", action="store_true", help="accept a strategy with its own aggregation")
    options = parser.parse_args(arguments)
    if options.command == "run" and needs_relay():
        return run_with_relay()
    if options.command == "run":
        return _run(options.path, options.arguments, options.processes)
    return _check(options)


def _run(path: Path, arguments: Sequence[str], processes: int) -> int:
    # Under torchrun, only the first rank speaks to the validator.
    is_first_rank = os.environ.get("RANK", "0") == "0"
    has_validator = is_in_pod() and is_first_rank and not is_serving()
    try:
        if processes != 1:
            if processes < 1 or path.is_dir():
                raise CodeError("--processes needs a number of at least 1, and a script instead of a Flower app.")
            return run_ranks(path, arguments, 1 if is_serving() else processes)
        if not path.is_dir():
            _run_script(path, arguments, has_validator)
        elif arguments:
            raise CodeError("A Flower app takes no arguments. Put its settings in code.config.")
        else:
            _flower().run(path)
        end_after_training()
    except KeyboardInterrupt:
        if Session.latest is not None:
            Session.latest.is_closed = True
        return 130
    except Exception as error:
        is_over = Loop.joined is not None and Loop.joined.is_over
        if not is_first_rank and not is_over:
            time.sleep(_OTHER_RANK_SECONDS)
        log_error(error)
        if end_after_training(error) or is_over:
            return 0
        if is_in_pod() and not is_serving():
            (Session.latest or Session()).fail(error)
        return 1
    return 0


def _run_script(path: Path, arguments: Sequence[str], has_validator: bool) -> None:
    _compile(path)
    session = script_session() if has_validator else None
    start = settings() if is_serving() else known_settings() if session is None else session.start
    if start is not None:
        begin_in_secret(start.seed, _import_folders(path.resolve()))
        protect_opacus()
    sys.argv = [str(path), *arguments]
    sys.path[:0] = _import_folders(path.resolve())
    try:
        runpy.run_path(str(path.absolute()), run_name="__main__")
    except SystemExit as end:
        if end.code not in (None, 0):
            if session is None or session.is_closed:
                raise
            raise _exit_error(end) from None
    if is_serving():
        raise CodeError("The script has ended without joining. A serving pod needs join, serve or the callback too.")
    if Loop.joined is not None:
        Loop.joined.finish()
    elif session is not None and not session.is_closed and session.task.do != "finish":
        raise CodeError(
            "The script ended without joining the training. Call murmuration.join(model, optimizer, evaluate=...) "
            "before a PyTorch loop, or murmuration.serve(weights, train, evaluate)."
        )


def _import_folders(script: Path) -> list[str]:
    """A script below the root of its project finds the packages there, as if the project were installed."""
    root = Path.cwd().resolve()
    is_below = root in script.parent.parents
    return [str(folder) for folder in (script.parent, *([root, root / "src"] if is_below else [])) if folder.is_dir()]


def _check(options: argparse.Namespace) -> int:
    path = options.path
    report: dict[str, Any] = {"kind": "flower" if path.is_dir() else "script", "ignored": []}
    try:
        config, node_config = (dict(map(_setting, texts)) for texts in (options.config, options.node_config))
        more = dict(
            node_config=node_config,
            best_metric=options.best_metric,
            secure_sum=options.secure_sum,
        )
        if path.is_dir():
            report.update(_flower().check(path, config, options.loss, options.ignore_strategy, **more))
        else:
            _compile(path)
    except SystemExit as end:
        report["error"] = describe_in_full(_exit_error(end))
    except Exception as error:
        log_error(error)
        report["error"] = describe_in_full(error)
    # The app may have printed an unfinished line.
    print(f"\n{json.dumps(report)}", flush=True)
    return 1 if "error" in report else 0


def _setting(text: str) -> tuple[str, str]:
    name, equals, value = text.partition("=")
    if not name or not equals:
        raise CodeError(f"--config {text} is not a setting. Write it as NAME=VALUE.")
    return name, value


def _compile(path: Path) -> None:
    if not path.is_file():
        raise CodeError(f"{path} does not exist in {Path.cwd()}. Name a Python script or the folder of a Flower app.")
    compile(path.read_bytes(), str(path), "exec", dont_inherit=True)


def _exit_error(end: SystemExit) -> CodeError:
    if end.code is None or isinstance(end.code, int):
        return CodeError(f"The code exited with the status {end.code or 0}. Its log may say why.")
    return CodeError("The code exited", quote=end.code)


def _flower() -> Any:
    """Only a Flower app needs Flower to be installed."""
    return importlib.import_module("murmuration.flower")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
