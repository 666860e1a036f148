import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type LoraSettings, loraSettingsOf, TrainingSpec } from '../../src/api/index.ts';
import { RunningAverage } from '../../src/ml/learning/exchange/running-average.ts';
import type { NamedTensor } from '../../src/ml/learning/types.ts';
import { freePort } from '../../test/free-port.ts';
import { runFlower } from '../learning/processes/flower.ts';
import { monotonicMs } from '../learning/processes/messages.ts';
import { uidOf } from '../learning/processes/runs.ts';
import type { Context } from './context.ts';
import { CpuQuota } from './cpu-quota.ts';
import type { LanguageTask } from './language-task.ts';
import type { Run } from './scaling-settings.ts';
import { slowRelay } from './slow-link.ts';
import { modelOf, reported, startFleet } from './stage.ts';

const SETUP_SECONDS = 300;
/** The adapter is recorded after each of this many updates. */
const RECORDED_UPDATES = 2000;
const DELAYED_VALIDATOR = join(import.meta.dirname, '../pipeline/delayed-validator.ts');

export interface RunOptions extends Pick<Run, 'size' | 'link'> {
  readonly context: Context;
  readonly task: LanguageTask;
  readonly learning: object;
  readonly seed: number;
  readonly seconds: number;
  readonly share: number;
}

/** A run whose adapters are not evaluated yet. */
export interface Trained {
  readonly adapters: readonly { readonly seconds: number; readonly tensors: readonly NamedTensor[] }[];
  readonly usedShare?: number | undefined;
  /** Of one participant. */
  readonly rowsPerSecond: number;
  readonly certifiedAge?: number | undefined;
}

const settingsOf = ({ task, learning }: RunOptions): LoraSettings =>
  loraSettingsOf(TrainingSpec.parse(task.spec(learning)));

function speedOf(options: RunOptions, rounds: Trained['adapters']): number {
  const { batchSize, localSteps } = settingsOf(options);
  return (rounds.length * localSteps * batchSize) / (rounds.at(-1)?.seconds ?? options.seconds);
}

/** Starts a fleet. @returns a function that trains it, and records the adapter of its first validator */
export async function prepareFleet(options: RunOptions, stack: AsyncDisposableStack): Promise<() => Promise<Trained>> {
  const { context, task, learning, seed, seconds, share, size, link } = options;
  const signal = AbortSignal.timeout(1000 * Math.ceil(SETUP_SECONDS + seconds));
  const fleet = stack.use(
    await startFleet(context, {
      validators: size,
      model: { ...modelOf(task.spec(learning)), uid: uidOf(seed) },
      claims: task.claims,
      recorded: (validator) => (validator === 0 ? Array.from({ length: RECORDED_UPDATES }, (_, at) => at + 1) : []),
      script: () => link && [DELAYED_VALIDATOR, String(link.delayMs), String(link.megabits ?? 'Infinity')],
      signal,
    }),
  );
  return async () => {
    const processes = fleet.validators.map(({ process }) => process);
    if (link !== undefined) for (const process of processes) process.kill('SIGUSR2');
    const quota = stack.use(new CpuQuota(processes, share));
    const started = monotonicMs();
    fleet.go();
    await sleep(1000 * seconds);
    quota[Symbol.dispose]();
    const { certified } = await reported(fleet, signal, ([first]) => first);
    fleet.go(0);
    await fleet.finished();
    await fleet.stop();
    const { times = [], snapshots = [] } = fleet.recordings()[0] ?? {};
    const adapters = snapshots
      .map(({ tensors }, at) => ({ tensors, seconds: ((times[at] ?? Number.NaN) - started) / 1000 }))
      .filter((adapter) => adapter.seconds <= seconds);
    const rowsPerSecond = speedOf(options, adapters);
    return { adapters, rowsPerSecond, usedShare: quota.usedShare, certifiedAge: certified?.age };
  };
}

/**
 * Synchronous data parallelism with free messages. It equals one trainer with the batches of all, and is computed so.
 * @param rowsPerSecond of one participant
 */
export function trainSynchronously(
  { task, learning, seed, seconds, size }: RunOptions,
  rowsPerSecond: number,
): Trained {
  const adapters: Trained['adapters'][number][] = [];
  for (const { rows, tensors } of task.train(learning, seed)) {
    const time = rows / size / rowsPerSecond;
    if (time > seconds) break;
    adapters.push({ seconds: time, tensors });
  }
  return { adapters, rowsPerSecond };
}

/** Trains with Flower and peft. The server has no limit. It gets the running average that validators have. */
export async function trainFlower(options: RunOptions): Promise<Trained> {
  const { context, task, seed, seconds, share, size, link } = options;
  const settings = settingsOf(options);
  const folder = context.folder();
  const parts = Array.from({ length: size }, (_, part) => task.sequences.filter((_, row) => row % size === part));
  const learningRate = settings.learningRate(size);
  const { lora } = task.spec().architecture.pretrained;
  const given = { ...settings, ...lora, learningRate, model: task.claims.base, parts, seed, seconds, folder };
  let quota: CpuQuota | undefined;
  const onStarted = (clients: readonly ChildProcess[]): CpuQuota => {
    context.log(`Flower trains for ${seconds} s`);
    quota = new CpuQuota(clients, share);
    return quota;
  };
  const port = await freePort();
  using relay = link && (await slowRelay(port, link));
  const rounds = await runFlower<{ readonly seconds: number; readonly file: string }>({
    interpreter: context.python,
    scripts: join(import.meta.dirname, 'flower'),
    signal: AbortSignal.timeout(1000 * Math.ceil(SETUP_SECONDS + seconds)),
    given,
    folder,
    onStarted,
    placeOf: (client) => ({
      address: `127.0.0.1:${client === undefined ? port : (relay?.port ?? port)}`,
      command: (...command) => command,
    }),
  });
  let average: RunningAverage | undefined;
  const adapters = rounds.map((round) => {
    const weights = new Float32Array(new Uint8Array(readFileSync(round.file)).buffer);
    average ??= new RunningAverage(weights, false);
    average.observe(weights);
    return { seconds: round.seconds, tensors: task.adapterOf(average.flat.slice()) };
  });
  return { adapters, rowsPerSecond: speedOf(options, adapters), usedShare: quota?.usedShare };
}
