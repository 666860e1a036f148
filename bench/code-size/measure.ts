/** Trains a large Model with code on an embedded cluster of its own, and reads the peak memory of its validators. Needs Linux. */
import { execFile } from 'node:child_process';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { codeMemoryBytes, codeVolumeBytes } from '../../src/api/index.ts';
import { newFleet } from '../../src/cli/train/fleet.ts';
import { numpyPython, torchPython } from '../../test/code/python.ts';
import { Home } from '../../test/scenario/cluster.ts';

const run = promisify(execFile);
const NAME = 'large';
const BERT = 'google-bert/bert-base-uncased';
const BERT_WEIGHTS = 110e6;
const DOWNLOAD = `from huggingface_hub import snapshot_download
print(snapshot_download("${BERT}", allow_patterns=["config.json", "model.safetensors", "tokenizer*.json", "vocab.txt"]))`;

export interface Trial {
  /** `bert`, or the number of weights in NumPy arrays. */
  readonly weights: 'bert' | number;
  readonly validators: number;
  readonly rounds: number;
}

export interface Measured {
  /** The size of the pulled weights. */
  readonly weightBytes: number;
  /** VmHWM of each validator's process, in bytes. */
  readonly peaks: readonly number[];
  /** What `murmur train` has printed. */
  readonly progress: string;
}

/** @throws if the training fails, a validator restarts, or the pulled weights are not trained */
export async function measure({ weights, validators, rounds }: Trial): Promise<Measured> {
  const isBert = weights === 'bert';
  const python = await (isBert ? torchPython() : numpyPython());
  const env = { ...process.env, HF_HUB_DISABLE_TELEMETRY: '1', PYTHONPATH: join(import.meta.dirname, '../../python') };
  const base = isBert ? [(await run(python, ['-c', DOWNLOAD], { env })).stdout.trim()] : [];
  const script = join(import.meta.dirname, isBert ? 'bert' : 'arrays', 'train.py');
  const home = await Home.make();
  try {
    await startFleet(home, validators, isBert ? BERT_WEIGHTS : weights);
    const settings = isBert
      ? ['--config', `base=${base[0]}`, '--local-steps', '2']
      : ['--config', `weights=${weights}`];
    const flags = ['--name', NAME, '--python', python, '--rounds', String(rounds), ...settings];
    const { err: progress } = await home.done('train', script, ...flags);
    const folder = join(home.folder, 'pulled');
    await home.done('pull', NAME, '--out', folder);
    await run(python, [script, folder, ...base], { env });
    if ((await home.restarts('default')) > 0) throw new Error('A container has restarted, so its peak is not known.');
    return { weightBytes: (await stat(join(folder, 'model.safetensors'))).size, peaks: await peaksOf(home), progress };
  } finally {
    await home.remove();
  }
}

async function startFleet(home: Home, replicas: number, weights: number): Promise<void> {
  const needs = { memoryBytes: codeMemoryBytes(weights), storageBytes: codeVolumeBytes(weights, undefined, replicas) };
  const manifest = join(home.folder, 'fleet.json');
  await writeFile(manifest, JSON.stringify(newFleet({ name: 'flock', network: 'default', replicas, needs })));
  await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
}

async function peaksOf(home: Home): Promise<readonly number[]> {
  const validators = (await home.processes()).filter(({ words }) => words.split(' ').includes('validator'));
  const statuses = await Promise.all(validators.map(({ pid }) => readFile(`/proc/${pid}/status`, 'utf8')));
  return statuses.map((status) => 1024 * Number(/VmHWM:\s+(\d+)/.exec(status)?.[1]));
}
