"""Plain FedAvg, in which all nodes train and evaluate in each round."""

from flwr.common import Context, ndarrays_to_parameters
from flwr.server import ServerApp, ServerAppComponents, ServerConfig
from flwr.server.strategy import FedAvg

from bigrams import task


def server_fn(context: Context) -> ServerAppComponents:
    run = context.run_config
    strategy = FedAvg(
        initial_parameters=ndarrays_to_parameters([task.new_table(run["tokens"])]),
        on_fit_config_fn=lambda round: {"round": round},
    )
    return ServerAppComponents(strategy=strategy, config=ServerConfig(num_rounds=run["num-server-rounds"]))


app = ServerApp(server_fn=server_fn)
