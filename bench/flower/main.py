"""Trains Flower's quickstarts with Flower and with murmur, and prints their accuracies on the same held-out rows.

The active Python needs the packages that docs/benchmarks/flower.md lists.
"""

import argparse
import contextlib
import importlib
import multiprocessing
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

import tomllib

HERE = Path(__file__).resolve().parent
NAMES = ["pytorch", "tensorflow", "jax", "sklearn", "huggingface"]
# As many as a new embedded cluster has validators.
NODES = 2


def murmur(*words: object) -> None:
    command = ["node", HERE.parents[1] / "src/cli/main.ts", *words]
    subprocess.run([str(word) for word in command], check=True, stdout=sys.stderr)


def compare(name: str, examples: Path, work: Path, runs: int, encoder: str) -> str:
    """Returns the line of the table. It needs a process of its own, since it imports the app and its framework."""
    from quickstarts import QUICKSTARTS
    from simulation import simulate

    quickstart = QUICKSTARTS[name]
    app = Path(shutil.copytree(examples / f"quickstart-{name}", work / name))
    splits = quickstart.rows()
    for split, rows in splits.items():
        rows.to_parquet(app / quickstart.data_set / f"{split}.parquet")
    config = tomllib.loads((app / "pyproject.toml").read_text())["tool"]["flwr"]["app"]["config"]
    # With its own learning rate of 0.1, the app for PyTorch often diverges on these rows, on both sides.
    changed = {"pytorch": {"learning-rate": 0.03}, "huggingface": {"model-name": encoder}}.get(name, {})
    config.update(changed)
    flags = ["--embedded", "--python", sys.executable, *(f"--config={key}={value}" for key, value in changed.items())]
    if name == "jax":
        # Its data loading forks after JAX has started threads, and then hangs, also in Flower.
        task = app / quickstart.package / "task.py"
        task.write_text(task.read_text().replace("num_proc=2, ", ""))
    if name == "huggingface":
        (app / "accuracy").mkdir()
        shutil.copy(HERE / "accuracy.py", app / "accuracy")

    # Flower gets a copy, since its ServerApp saves a model there.
    os.chdir(shutil.copytree(app, work / f"{name}-flower"))
    sys.path.insert(0, os.getcwd())
    client_app, server_app = (
        importlib.import_module(f"{quickstart.package}.{part}_app").app for part in ("client", "server")
    )
    accuracies: dict[str, list[float]] = {"flower": [], "latest": [], "best": []}
    for run in range(1, runs + 1):
        model = f"{name}-{run}"
        files = {side: work / f"{model}-{side}" / "model.safetensors" for side in accuracies}
        files["flower"].parent.mkdir()
        with contextlib.redirect_stdout(sys.stderr):
            simulate(client_app, server_app, config, NODES, files["flower"])
        murmur("train", app, "--name", model, *flags)
        for version in ("latest", "best"):
            murmur("pull", model, "--version", version, "--out", files[version].parent)
        for side, file in files.items():
            accuracies[side].append(quickstart.accuracy(config, file, splits["test"]))
        print(model, accuracies, file=sys.stderr)
    cells = [f"{statistics.mean(one):.3f} ({min(one):.3f} to {max(one):.3f})" for one in accuracies.values()]
    return f"| {name} | {config['num-server-rounds']} | {' | '.join(cells)} |"


def main() -> None:
    parser = argparse.ArgumentParser(prog="npm run bench -- flower", description=__doc__)
    parser.add_argument("examples", type=Path, help="the folder examples of a checkout of Flower")
    parser.add_argument("--only", nargs="+", choices=NAMES, default=NAMES, help="the quickstarts to train")
    parser.add_argument("--runs", type=int, default=3, help="runs of each side (default: 3)")
    parser.add_argument("--encoder", default="prajjwal1/bert-tiny", help="the model of the quickstart huggingface")
    options = parser.parse_args()
    if options.runs < 1:
        parser.error("--runs must be at least 1.")
    for name in options.only:
        if not (options.examples / f"quickstart-{name}").is_dir():
            parser.error(f"{options.examples} has no folder quickstart-{name}.")

    os.environ.update(FLWR_TELEMETRY_ENABLED="0", HF_HUB_DISABLE_TELEMETRY="1")
    if "huggingface" in options.only:
        from huggingface_hub import snapshot_download

        snapshot_download(options.encoder, allow_patterns=["*.json", "*.txt", "*.safetensors", "pytorch_model.bin"])

    with tempfile.TemporaryDirectory(prefix="murmuration-bench-") as work:
        # The benchmark has a cluster of its own, and asks the hub for nothing more.
        os.environ.update(MURMURATION_CACHE=f"{work}/cluster", KUBECONFIG=f"{work}/cluster/kubeconfig-murmuration")
        os.environ.update(HF_HUB_OFFLINE="1", HF_DATASETS_CACHE=f"{work}/rows", HF_DATASETS_DISABLE_PROGRESS_BARS="1")
        print("| quickstart | rounds | Flower | last version | best version |\n|---|---|---|---|---|", flush=True)
        try:
            for name in options.only:
                with ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as process:
                    arguments = (name, options.examples.resolve(), Path(work), options.runs, options.encoder)
                    print(process.submit(compare, *arguments).result(), flush=True)
        finally:
            murmur("down", "--cluster", "embedded")


if __name__ == "__main__":
    main()
