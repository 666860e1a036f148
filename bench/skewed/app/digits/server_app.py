"""Plain FedAvg with all nodes in each round."""

from flwr.app import Array, ArrayRecord, ConfigRecord, Context
from flwr.serverapp import Grid, ServerApp
from flwr.serverapp.strategy import FedAvg

from digits import task

app = ServerApp()


@app.main()
def main(grid: Grid, context: Context) -> None:
    run = context.run_config
    first = ArrayRecord({name: Array(tensor) for name, tensor in task.new_model(run["seed"]).items()})
    result = FedAvg().start(
        grid, first, run["num-server-rounds"], train_config=ConfigRecord({"step-size": run["step-size"]})
    )
    context.state["arrays"] = result.arrays
