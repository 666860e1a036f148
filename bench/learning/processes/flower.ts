import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { stepSizeOf } from '../../../src/api/index.ts';
import { freePort } from '../../../test/free-port.ts';
import { evaluationPoints } from './curve.ts';
import { exportData, initialWeights } from './data.ts';
import { installPython } from './install-python.ts';
import { throttle } from './throttle.ts';
import { resultOf, type TrainOptions, type TrainResult } from './train.ts';

export const FLOWER = { name: 'flwr', version: '1.41.0', modules: 'flwr.server, flwr.client, numpy' } as const;
const PYTHON = join(import.meta.dirname, '..', 'flower');
/** Disables telemetry, and limits each process to one thread, like ours. */
export const ENVIRONMENT = {
  PYTHONPATH: join(PYTHON, '..', '..'),
  PYTHONDONTWRITEBYTECODE: '1',
  FLWR_TELEMETRY_ENABLED: '0',
  OMP_NUM_THREADS: '1',
  OPENBLAS_NUM_THREADS: '1',
  MKL_NUM_THREADS: '1',
};

/** Path of the interpreter, once it is installed. */
let python: string | undefined;

/** The state of a run of Flower after a round. */
export interface Round {
  /** Accuracy of the averaged model on the held-out rows. */
  readonly accuracy: number;
  /** From the first round to the end of this one. */
  readonly seconds: number;
  /** Serialised models, in both directions. */
  readonly bytes: number;
}

/** Runs federated averaging with Flower: a server and several clients in separate processes, one round per update. */
export async function trainFlower(options: TrainOptions): Promise<TrainResult> {
  const { updates, model, validators, hasStraggler, folder, mounts, signal } = options;
  python ??= installPython(FLOWER);
  const { localSteps, batchSize, optimizer } = model.spec.learning;
  const { tensors } = await initialWeights(model, mounts, signal);
  const given = {
    ...(await exportData(model, validators, mounts, folder, signal)),
    evaluatedRounds: evaluationPoints(updates),
    localSteps,
    batchSize,
    ...stepSizeOf(optimizer),
    start: tensors.map(({ shape, data }) => ({ shape, values: [...data] })),
  };
  const onStarted = (clients: readonly ChildProcess[]) => {
    const last = clients.at(-1);
    return hasStraggler && last !== undefined ? throttle(last) : undefined;
  };
  const rounds = await runFlower<Round>({ interpreter: python, given, folder, signal, onStarted });
  return resultOf(rounds, rounds.at(-1)?.bytes ?? 0);
}

export interface FlowerOptions {
  readonly interpreter: string;
  /** Folder with server.py and client.py. Default: those for small networks. */
  readonly scripts?: string;
  /** Their configuration, without the address. Each part gets a client. */
  readonly given: { readonly parts: readonly unknown[] };
  readonly folder: string;
  readonly signal: AbortSignal;
  /** Called when the first round begins. Its result is disposed at the end. */
  readonly onStarted?: (clients: readonly ChildProcess[]) => Disposable | undefined;
  /** Where a client runs, or without an index the server. Default: here, on loopback. */
  readonly placeOf?: (client?: number) => Place;
}

interface Place {
  /** Of the server, as seen from there. */
  readonly address: string;
  /** Returns a command that runs the given one there. */
  readonly command: (program: string, words: readonly string[]) => readonly [string, readonly string[]];
}

/** Runs a server and its clients, and returns the list that the server prints at the end. */
export async function runFlower<Result = Round>(options: FlowerOptions): Promise<readonly Result[]> {
  const { interpreter, scripts = PYTHON, given, folder, signal, onStarted, placeOf } = options;
  const here: Place = { address: `127.0.0.1:${await freePort()}`, command: (...command) => command };
  const logs = ['server', ...given.parts.map((_, at) => `client-${at}`)].map((name) => join(folder, `${name}.log`));
  const [ofServer = '', ...ofClients] = logs;
  const children: ChildProcess[] = [];
  const start = (script: string, log: string, client?: number): ChildProcess => {
    const { address, command } = placeOf?.(client) ?? here;
    const config = `${log}.json`;
    writeFileSync(config, JSON.stringify({ ...given, address }));
    const more = client === undefined ? [] : [String(client)];
    const file = openSync(log, 'w');
    const child = spawn(...command(interpreter, [join(scripts, script), config, ...more]), {
      env: { ...process.env, ...ENVIRONMENT },
      stdio: ['pipe', 'pipe', file], // it ends when its stdin closes
      signal,
    });
    closeSync(file);
    child.on('error', () => undefined); // reported below
    children.push(child);
    return child;
  };
  let throttled: Disposable | undefined;
  try {
    const server = start('server.py', ofServer);
    let failedLog = ofServer;
    ofClients.forEach((log, at) => {
      const client = start('client.py', log, at);
      client.stdout?.resume();
      client.once('exit', (code) => {
        if (code === 0) return;
        failedLog = log;
        server.kill();
      });
    });
    let result: string | undefined;
    for await (const line of server.stdout ? createInterface(server.stdout) : []) {
      if (line === 'started') throttled = onStarted?.(children.slice(1));
      if (line.startsWith('[')) result = line;
    }
    if (result === undefined) throw new Error(`Flower ended without a result:\n${endOf(failedLog)}`);
    return JSON.parse(result) as Result[];
  } finally {
    throttled?.[Symbol.dispose]();
    // The next run must not share the CPUs with these processes.
    await Promise.all(children.map(kill));
    signal.throwIfAborted();
  }
}

async function kill(child: ChildProcess): Promise<void> {
  if (child.kill('SIGKILL')) await new Promise((resolve) => child.once('exit', resolve));
}

const endOf = (file: string): string => readFileSync(file, 'utf8').trim().split('\n').slice(-10).join('\n');
