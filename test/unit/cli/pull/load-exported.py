"""Loads pulled models with Keras and ONNX Runtime, for exported.long.test.ts.

Reads a list of {folder, rows} from stdin, and writes what each library answers for each folder to stdout.
"""

import json
import sys
import traceback
import warnings
from pathlib import Path

import keras
import numpy as np
import onnx
import onnxruntime


def by_keras(folder, rows):
    with warnings.catch_warnings():
        warnings.simplefilter("error", UserWarning)
        # Keras 3.16 says this of every recurrent layer behind a mask.
        warnings.filterwarnings("ignore", ".* was passed an input with a mask attached")
        model = keras.models.load_model(folder / "model.keras", safe_mode=True)
        return {"predictions": model.predict_on_batch(rows).tolist()}


def by_onnx_runtime(folder, rows):
    path = folder / "model.onnx"
    onnx.checker.check_model(path, full_check=True)
    session = onnxruntime.InferenceSession(path, providers=["CPUExecutionProvider"])
    [predictions] = session.run(None, {"features": rows})
    return {
        "predictions": predictions.tolist(),
        "output": session.get_outputs()[0].name,
        "metadata": session.get_modelmeta().custom_metadata_map,
    }


def attempt(load, case):
    try:
        return load(Path(case["folder"]), np.array(case["rows"], dtype=np.float32))
    except Exception:
        return {"error": traceback.format_exc()}


onnxruntime.disable_telemetry_events()
answers = [{"keras": attempt(by_keras, case), "onnx": attempt(by_onnx_runtime, case)} for case in json.load(sys.stdin)]
json.dump(answers, sys.stdout)
