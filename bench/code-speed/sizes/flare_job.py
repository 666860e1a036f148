"""flare_job.py MEMBERS TENSORS ROUNDS SEED FOLDER trains in NVFlare's simulator, with a process for each client."""

import sys
from pathlib import Path

import numpy as np
from bowl.task import first_weights
from nvflare.app_common.np.recipes.fedavg import NumpyFedAvgRecipe
from nvflare.recipe import SimEnv


def main(members: int, tensors: int, rounds: int, seed: int, folder: Path) -> None:
    first = folder / "first.npy"
    np.save(first, np.stack(first_weights(seed, tensors)))
    recipe = NumpyFedAvgRecipe(
        initial_ckpt=str(first),
        min_clients=members,
        num_rounds=rounds,
        train_script=str(Path(__file__).with_name("flare_client.py")),
        train_args=f"{seed} {folder}",
        key_metric="loss",
        key_metric_mode="min",
    )
    recipe.execute(SimEnv(num_clients=members, workspace_root=str(folder / "workspace")))


if __name__ == "__main__":
    main(*map(int, sys.argv[1:5]), Path(sys.argv[5]))
