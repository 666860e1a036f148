import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stepSizeOf } from '../../../src/api/index.ts';
import { freePort } from '../../../test/free-port.ts';
import { looksUntil } from '../curve.ts';
import { deal, firstWeights } from './data.ts';
import { installPython } from './install-python.ts';
import type { Trained, TrainOptions } from './train.ts';

const FLOWER = { name: 'flwr', version: '1.41.0', modules: 'flwr.server, flwr.client, numpy' } as const;
const PYTHON = join(import.meta.dirname, '..', 'flower');
/** Disables telemetry, and limits each process to one thread, like ours. */
const ENVIRONMENT = {
  PYTHONPATH: join(PYTHON, '..', '..'),
  PYTHONDONTWRITEBYTECODE: '1',
  FLWR_TELEMETRY_ENABLED: '0',
  OMP_NUM_THREADS: '1',
  OPENBLAS_NUM_THREADS: '1',
  MKL_NUM_THREADS: '1',
};

/** Where a run of Flower is after a round. */
interface Round {
  readonly round: number;
  /** Accuracy of the averaged model on the held-out rows. */
  readonly accuracy: number;
  /** From the first round to the end of this one. */
  readonly seconds: number;
  /** Serialised models, in both directions. */
  readonly bytes: number;
}

/** Runs federated averaging with Flower: a server and several clients in separate processes, one round per update. */
export async function flower(options: TrainOptions): Promise<Trained> {
  const { updates, model, validators, folder, mounts, signal } = options;
  const python = installPython(FLOWER);
  const { localSteps, batchSize, optimizer } = model.spec.learning;
  const { tensors } = await firstWeights(model, mounts, signal);
  const config = join(folder, 'config.json');
  const given = {
    ...(await deal(model, validators, mounts, folder, signal)),
    address: `127.0.0.1:${await freePort()}`,
    looks: looksUntil(updates),
    localSteps,
    batchSize,
    ...stepSizeOf(optimizer),
    start: tensors.map(({ shape, data }) => ({ shape, values: [...data] })),
  };
  writeFileSync(config, JSON.stringify(given));
  const logs = ['server', ...given.parts.map((_, at) => `client-${at}`)].map((name) => join(folder, `${name}.log`));
  const [ofServer = '', ...ofClients] = logs;
  const children: ChildProcess[] = [];
  const start = (script: string, log: string, ...more: string[]): ChildProcess => {
    const file = openSync(log, 'w');
    const child = spawn(python, [join(PYTHON, script), config, ...more], {
      env: { ...process.env, ...ENVIRONMENT },
      stdio: ['pipe', 'pipe', file], // it ends when its stdin closes
      signal,
    });
    closeSync(file);
    child.on('error', () => undefined); // reported below
    children.push(child);
    return child;
  };
  try {
    const server = start('server.py', ofServer);
    let blamed = ofServer;
    ofClients.forEach((log, at) => {
      const client = start('client.py', log, String(at));
      client.stdout?.resume();
      client.once('exit', (code) => {
        if (code === 0) return;
        blamed = log;
        server.kill();
      });
    });
    let said = '';
    for await (const text of server.stdout?.setEncoding('utf8') ?? []) said += text;
    const line = said.trim().split('\n').at(-1) ?? '';
    if (!line.startsWith('[')) throw new Error(`Flower ended without a result:\n${endOf(blamed)}`);
    const rounds = JSON.parse(line) as Round[];
    const curve = rounds.map(({ round, seconds, accuracy }) => ({
      batches: round * localSteps,
      seconds,
      error: 1 - accuracy,
    }));
    const { accuracy, seconds, bytes } = rounds.at(-1) as Round;
    return { accuracies: [accuracy], seconds, bytes, curve };
  } finally {
    for (const child of children) child.kill();
    signal.throwIfAborted();
  }
}

const endOf = (file: string): string => readFileSync(file, 'utf8').trim().split('\n').slice(-10).join('\n');
