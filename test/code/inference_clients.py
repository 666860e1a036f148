"""Asks the model `digits` at an address with the clients of Triton and KServe, and prints their results as JSON."""

import asyncio
import json
import sys
from typing import Any

import kserve
import numpy as np
import tritonclient.http as triton

ADDRESS, TAKES = sys.argv[1:]
TENSORS = {
    "images": {"inputs": ("FP32", np.arange(12, dtype=np.float32).reshape(2, 2, 3))},
    "table": {"weight": ("INT64", np.array([80, 60])), "plan": ("BYTES", np.array(["yearly", "monthly"], object))},
}[TAKES]


def with_triton(binary: bool, compression: str | None = None) -> Any:
    client = triton.InferenceServerClient(ADDRESS)
    inputs = [
        triton.InferInput(name, list(one.shape), kind).set_data_from_numpy(one, binary)
        for name, (kind, one) in TENSORS.items()
    ]
    outputs = None if binary else [triton.InferRequestedOutput("outputs", binary_data=False)]
    result = client.infer("digits", inputs, outputs=outputs, request_compression_algorithm=compression)
    assert ("data" not in result.get_output("outputs")) == binary
    assert client.is_server_live() and client.is_server_ready() and client.is_model_ready("digits", "100")
    assert not client.is_model_ready("other")
    assert "binary_tensor_data" in client.get_server_metadata()["extensions"]
    return result.as_numpy("outputs").tolist()


async def with_kserve(binary: bool) -> Any:
    client = kserve.InferenceRESTClient(kserve.RESTConfig(protocol="v2"))
    inputs = [kserve.InferInput(name, list(one.shape), kind) for name, (kind, one) in TENSORS.items()]
    for given, (_, one) in zip(inputs, TENSORS.values(), strict=True):
        given.set_data_from_numpy(one, binary)
    request = kserve.InferRequest("digits", inputs, parameters={"binary_data_output": binary})
    url = f"http://{ADDRESS}"
    result = await client.infer(url, request, model_name="digits")
    assert await client.is_server_ready(url) and await client.is_model_ready(url, "digits")
    return result.outputs[0].as_numpy().tolist()


answers = [with_triton(True), with_triton(False), with_triton(True, "gzip"), with_triton(True, "deflate")]
answers += [asyncio.run(with_kserve(binary)) for binary in (True, False)]
print(
    json.dumps(
        {"answers": answers, "inputs": triton.InferenceServerClient(ADDRESS).get_model_metadata("digits")["inputs"]}
    )
)
