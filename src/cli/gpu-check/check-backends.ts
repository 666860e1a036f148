import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { extname, join, resolve } from 'node:path';
import type { ClientIo } from '../../client/io.ts';
import type { BaseModel } from '../../ml/learning/index.ts';
import type { Finding } from '../doctor/finding.ts';
import { type CheckedBackend, compare, type Outcome, type Workload } from './compare.ts';
import { writeRandomModel } from './random-model.ts';

/** For one backend. vLLM compiles its kernels first. */
const BACKEND_MS = 420_000;

export interface CheckOptions {
  /** Folder of a decoder. Default: one with random weights. */
  readonly model?: string | undefined;
  /** Folder that is shared with a sidecar. Only that is checked then, since it has the GPU. */
  readonly vllm?: string | undefined;
}

export interface BackendTask extends Pick<CheckOptions, 'vllm'> {
  readonly backend: CheckedBackend;
  readonly workloads: readonly Workload[];
  readonly base: BaseModel;
}

type Plan = readonly Pick<BackendTask, 'backend' | 'workloads'>[];
const BUILT_IN: Plan = [
  { backend: 'webgpu', workloads: ['float32', 'int8', 'int4', 'LoRA'] },
  { backend: 'tensorflow-gpu', workloads: ['float32', 'LoRA'] },
];
const SIDECAR: Plan = [
  { backend: 'vllm', workloads: ['adapter'] },
  { backend: 'vllm', workloads: ['int8'] },
];

/** Compares the GPU backends of this machine with its CPU. */
export async function checkBackends({ model, vllm }: CheckOptions, io: ClientIo): Promise<readonly Finding[]> {
  const scratch = await mkdtemp(join(tmpdir(), 'murmur-gpu-'));
  try {
    const folder = resolve(io.folder, model ?? join(scratch, 'model'));
    const base = { cid: 'check', folder, cache: join(scratch, 'cache') };
    if (model === undefined) await writeRandomModel(folder);
    const outcomes: (readonly [CheckedBackend, Outcome])[] = [];
    for (const task of vllm === undefined ? BUILT_IN : SIDECAR)
      outcomes.push([task.backend, await outcomeOf({ ...task, base, vllm }, io)]);
    const workloads = [...new Set(outcomes.flatMap(([, { results }]) => Object.keys(results) as Workload[]))];
    const cpu = workloads.length > 0 && (await outcomeOf({ backend: 'onnxruntime', workloads, base }, io));
    return compare(cpu || { results: {} }, outcomes);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

async function outcomeOf(task: BackendTask, { env, signal, note }: ClientIo): Promise<Outcome> {
  note(`Measuring ${task.backend}.`);
  const entry = new URL(`./backend-worker${extname(import.meta.url)}`, import.meta.url);
  const child = fork(entry, [JSON.stringify(task)], {
    env,
    signal,
    execArgv: [],
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    timeout: BACKEND_MS,
    killSignal: 'SIGKILL',
  });
  let outcome: Outcome = { results: {} };
  let log = '';
  child.stderr?.on('data', (bytes) => {
    log = (log + bytes).slice(-300);
  });
  child.on('message', (news: Partial<Outcome>) => {
    outcome = { ...outcome, ...news, results: { ...outcome.results, ...news.results } };
  });
  const [code, killedBy] = await once(child, 'close');
  if (code === 0) return outcome;
  const end = child.killed
    ? `took more than ${BACKEND_MS / 60_000} minutes`
    : `ended with ${killedBy ?? `exit code ${code}`}`;
  return { failure: `its process ${end}. ${log.replaceAll(/\s+/g, ' ')}`.trim(), ...outcome };
}
