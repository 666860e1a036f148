"""Lets vLLM's wheel for CUDA run on a CPU: --worker-cls=torch_worker.Worker.

Server, scheduler, grammars and the loaders of weights and adapters stay those of vLLM.
Only its kernels are replaced, by transformers and peft, without a key-value cache.
Of the sampling parameters it applies temperature, seed and logit_bias.
"""

from dataclasses import dataclass
from functools import cache
from typing import Any

import torch
from peft import PeftModel
from transformers import AutoModelForCausalLM
from vllm.v1.core.sched.output import GrammarOutput, NewRequestData, SchedulerOutput
from vllm.v1.outputs import LogprobsTensors, ModelRunnerOutput
from vllm.v1.worker.worker_base import CompilationTimes

torch.ops._C.init_cpu_memory_env = lambda _nodes: None

from vllm.v1.worker.cpu_worker import CPUWorker  # noqa: E402

MAX_LOGPROBS = 20


@dataclass
class Sequence:
    request: NewRequestData
    tokens: list[int]
    computed: int
    random: torch.Generator


@cache
def model_of(base: str, adapter: str | None) -> torch.nn.Module:
    model = AutoModelForCausalLM.from_pretrained(base, dtype=torch.float32)
    return PeftModel.from_pretrained(model, adapter) if adapter else model


def scored(logits: torch.Tensor, tokens: list[int], count: int) -> LogprobsTensors:
    logprobs = logits.log_softmax(-1)
    ids = torch.cat([torch.tensor(tokens)[:, None], logprobs.topk(count).indices], 1)
    values = logprobs.gather(1, ids)
    return LogprobsTensors(ids, values, (logprobs >= values[:, :1]).sum(1))


def choose(sequence: Sequence, logits: torch.Tensor, mask: Any) -> int:
    params = sequence.request.sampling_params
    for token, bias in (params.logit_bias or {}).items():
        logits[token] += bias
    if mask is not None:
        bits = (torch.tensor(mask)[:, None] >> torch.arange(32)) & 1
        logits[bits.flatten()[: len(logits)] == 0] = -torch.inf
    if params.temperature == 0:
        return int(logits.argmax())
    weights = (logits / params.temperature).softmax(-1)
    return int(weights.multinomial(1, generator=sequence.random))


class Worker(CPUWorker):
    def determine_available_memory(self) -> int:
        return 2**28

    def initialize_from_config(self, _config: Any) -> None:
        self.sequences: dict[str, Sequence] = {}

    def compile_or_warm_up_model(self) -> CompilationTimes:
        return CompilationTimes(0, 0)

    def execute_model(self, step: SchedulerOutput) -> ModelRunnerOutput | None:
        for name in step.finished_req_ids:
            self.sequences.pop(name, None)
        for new in step.scheduled_new_reqs:
            random = torch.Generator().manual_seed(new.sampling_params.seed or 0)
            self.sequences[new.req_id] = Sequence(new, list(new.prefill_token_ids), new.num_computed_tokens, random)
        self.scheduled = step.num_scheduled_tokens
        return None if self.scheduled else ModelRunnerOutput([])

    @torch.no_grad()
    def sample_tokens(self, grammar: GrammarOutput | None) -> ModelRunnerOutput:
        masks = dict(zip(grammar.structured_output_request_ids, grammar.grammar_bitmask)) if grammar else {}
        output, rows, chosen = ModelRunnerOutput(list(self.scheduled)), [], []
        for name, count in self.scheduled.items():
            sequence = self.sequences[name]
            request, tokens = sequence.request, sequence.tokens
            model = model_of(self.model_config.model, request.lora_request and request.lora_request.lora_path)
            logits = model(torch.tensor([tokens])).logits[0]
            sequence.computed += count
            rows.append(logits[-1])
            chosen.append(choose(sequence, logits[-1].clone(), masks.get(name)))
            sampled = chosen[-1:] if sequence.computed >= len(tokens) else []
            wanted = request.sampling_params.prompt_logprobs
            if sampled and wanted is not None and tokens == request.prompt_token_ids:
                output.prompt_logprobs_dict[name] = scored(logits[:-1], tokens[1:], wanted)
            output.sampled_token_ids.append(sampled)
            tokens.extend(sampled)
        output.logprobs = scored(torch.stack(rows), chosen, MAX_LOGPROBS).tolists()
        return output
