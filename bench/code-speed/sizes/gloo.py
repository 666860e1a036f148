"""gloo.py MEMBERS TENSORS prints the seconds of a round with a bare all-reduce of PyTorch."""

import os
import sys
import tempfile
import time
from multiprocessing import get_context

import torch
import torch.distributed as group

SIZE = 250_000
ROUNDS = 10


def member(rank: int, members: int, tensors: int, meeting: str) -> None:
    torch.set_num_threads(1)
    group.init_process_group("gloo", init_method=meeting, rank=rank, world_size=members)
    weights, target, times = torch.randn(tensors, SIZE), torch.randn(SIZE), []
    for _ in range(ROUNDS + 2):
        times.append(time.monotonic())
        for tensor in weights:
            tensor += 0.1 * (target - tensor)
        group.all_reduce(weights)
        weights /= members
    if rank == 0:
        print((times[-1] - times[1]) / ROUNDS, flush=True)


def main(members: int, tensors: int) -> None:
    os.environ["GLOO_SOCKET_IFNAME"] = "lo"
    with tempfile.TemporaryDirectory() as folder:
        given = [(rank, members, tensors, f"file://{folder}/meeting") for rank in range(members)]
        processes = [get_context("fork").Process(target=member, args=one) for one in given]
        for process in processes:
            process.start()
        for process in processes:
            process.join()


main(int(sys.argv[1]), int(sys.argv[2]))
