"""The command vllm on a CPU, with the worker of torch_worker.py."""

import multiprocessing
import os
import sys

os.environ.update(
    VLLM_TARGET_DEVICE="cpu",
    VLLM_CPU_OMP_THREADS_BIND="nobind",
    VLLM_ENABLE_V1_MULTIPROCESSING="0",
    VLLM_NO_USAGE_STATS="1",
    HF_HUB_OFFLINE="1",
    OMP_NUM_THREADS="1",
    # The temporary folder of an embedded pod is too long for sockets.
    VLLM_RPC_BASE_PATH="/tmp",
)

from vllm.entrypoints.cli.main import main  # noqa: E402
from vllm.model_executor.models import registry  # noqa: E402
from vllm.platforms import CpuArchEnum  # noqa: E402
from vllm.platforms.cpu import CpuPlatform  # noqa: E402

# On x86, vLLM demands Triton for CPUs.
CpuPlatform.get_cpu_architecture = classmethod(lambda _: CpuArchEnum.OTHER)
# New interpreters would import everything again.
registry._run_in_subprocess = lambda work: work()
forking = multiprocessing.get_context("fork")
multiprocessing.get_context = lambda _method=None: forking

sys.argv += ["--worker-cls=torch_worker.Worker", "--enforce-eager", "--no-async-scheduling", "--gpu-memory-utilization=0.05"]
main()
