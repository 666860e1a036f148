"""The first weights, the number of rounds, and the config of each round."""

import numpy as np
from flwr.app import Array, ArrayRecord, ConfigRecord, Context
from flwr.serverapp import Grid, ServerApp
from flwr.serverapp.strategy import FedAvg

from spirals import task

app = ServerApp()


@app.main()
def main(grid: Grid, context: Context) -> None:
    result = FedAvg().start(
        grid=grid,
        initial_arrays=ArrayRecord({name: Array(one) for name, one in task.new_model().items()}),
        num_rounds=context.run_config["num-server-rounds"],
        train_config=ConfigRecord({"step-size": context.run_config["step-size"]}),
    )
    np.savez("spirals.npz", **{name: array.numpy() for name, array in result.arrays.items()})
