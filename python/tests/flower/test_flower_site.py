"""What belongs to one site of a Flower app: its node config, its state, and the files that the ServerApp saves."""

from pathlib import Path

import numpy as np
from scripted_validator import COMMON, ScriptedValidator

CLIENT = """
from flwr.app import ArrayRecord, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp

app = ClientApp()

@app.train()
def train(message, context):
    seen = context.state.setdefault("seen", MetricRecord({"rounds": 0}))
    seen["rounds"] += 1
    (weights,) = message.content["arrays"].to_numpy_ndarrays()
    arrays = ArrayRecord([weights + seen["rounds"] * context.node_config["step"]])
    metrics = MetricRecord({"num-examples": len(context.node_config["path"])})
    return Message(RecordDict({"arrays": arrays, "metrics": metrics}), reply_to=message)
"""

SERVER = """
import numpy as np
from flwr.app import ArrayRecord, MetricRecord
from flwr.serverapp import ServerApp
from flwr.serverapp.strategy import FedAvg

app = ServerApp()

@app.main()
def main(grid, context):
    evaluate = lambda round, arrays: MetricRecord({"dice": float(arrays.to_numpy_ndarrays()[0][0])})
    result = FedAvg().start(grid, ArrayRecord([np.zeros(1, np.float32)]), num_rounds=3, evaluate_fn=evaluate)
    np.savetxt("final.txt", result.arrays.to_numpy_ndarrays()[0], "%g")
"""


def weights(value: float) -> dict[str, np.ndarray]:
    return {"0": np.full(1, value, np.float32)}


def test_an_app_goes_on_with_its_state_and_saves_the_result(app: Path, validator: ScriptedValidator) -> None:
    (app / "spirals/client_app.py").write_text(CLIENT)
    (app / "spirals/server_app.py").write_text(SERVER)
    fields = {**COMMON, "nodeConfig": {"step": "10", "path": "a.csv"}}
    validator.run(app)
    validator.start(**fields)
    assert validator.train(weights(0), 1).fields["rows"] == 5
    validator.replace_pod()
    validator.run(app)
    validator.start(**fields)
    assert validator.train(weights(0), 2).weights["0"].item() == 20
    assert validator.evaluate(weights(0.5), 2).fields == {"metrics": {"dice": 0.5}}
    assert "error" not in validator.finish(weights(7), 2).fields
    assert validator.outputs == {"final.txt": b"7\n"}
