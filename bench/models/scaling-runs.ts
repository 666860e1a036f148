import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { loraSettingsOf, TrainingSpec } from '../../src/api/index.ts';
import type { NamedTensor } from '../../src/learning/types.ts';
import { runFlower } from '../learning/processes/flower.ts';
import { monotonicMs } from '../learning/processes/messages.ts';
import type { Context } from './context.ts';
import { CpuQuota } from './cpu-quota.ts';
import { type LanguageTask, LORA, specOf } from './language-task.ts';
import { modelOf, reported, startFleet } from './stage.ts';

const SETUP_SECONDS = 300;
const RATES = [0.001, 0.002, 0.004, 0.008];
const BATCH_SIZES = [2, 4];
/** Each trial of the search trains on this many rows. */
const TRIAL_ROWS = 32;
/** The adapter is recorded after each of this many updates. */
const RECORDED_UPDATES = 2000;

export interface RunOptions {
  readonly context: Context;
  readonly task: LanguageTask;
  readonly seconds: number;
  readonly share: number;
}

/** A run whose adapters are not evaluated yet. */
export interface Trained {
  readonly adapters: readonly { readonly seconds: number; readonly tensors: readonly NamedTensor[] }[];
  readonly usedShare: number;
  /** Of one participant. */
  readonly steps: number;
  readonly certifiedAge?: number | undefined;
}

export interface Trial {
  readonly rate: number;
  readonly batchSize: number;
  readonly loss: number;
}

export const learningOf = ({ rate, batchSize }: Omit<Trial, 'loss'>) => ({
  batchSize,
  optimizer: { name: 'adam', learningRate: String(rate) },
});

/** Tries learning rates, and then larger batches with the best rate. @returns the best trial first */
export function search({ context, task }: RunOptions): readonly Trial[] {
  const trials: Trial[] = [];
  const attempt = (rate: number, batchSize: number): void => {
    const end = task.train(learningOf({ rate, batchSize }), 1).find(({ rows }) => rows >= TRIAL_ROWS);
    const loss = task.lossOf(end?.tensors ?? []);
    context.log(`learning rate ${rate}, batch size ${batchSize}: perplexity ${Math.exp(loss).toFixed(2)}`);
    trials.push({ rate, batchSize, loss });
    trials.sort((a, b) => a.loss - b.loss);
  };
  for (const rate of RATES) attempt(rate, 1);
  for (const batchSize of BATCH_SIZES) {
    attempt(trials[0]?.rate ?? 0, batchSize);
    if (trials[0]?.batchSize !== batchSize) break;
  }
  return trials;
}

/** Starts a fleet. @returns a function that trains it, and records the adapter of its first validator */
export async function prepareFleet(
  { context, task, seconds, share }: RunOptions,
  { size, learning }: { readonly size: number; readonly learning: object },
  stack: AsyncDisposableStack,
): Promise<() => Promise<Trained>> {
  const signal = AbortSignal.timeout(1000 * (SETUP_SECONDS + seconds));
  const recorded = (validator: number) =>
    validator === 0 ? Array.from({ length: RECORDED_UPDATES }, (_, at) => at + 1) : [];
  const spec = task.spec(learning);
  const options = { validators: size, model: modelOf(spec), claims: task.claims, recorded, signal };
  const fleet = stack.use(await startFleet(context, options));
  return async () => {
    const processes = fleet.validators.map(({ process }) => process);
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
    const steps = adapters.length * loraSettingsOf(TrainingSpec.parse(spec)).localSteps;
    return { adapters, steps, usedShare: quota.usedShare, certifiedAge: certified?.age };
  };
}

/** Trains with Flower and peft, with the settings of a fleet of this size. The server has no limit. */
export async function trainFlower({ context, task, seconds, share }: RunOptions, size: number): Promise<Trained> {
  const settings = loraSettingsOf(TrainingSpec.parse(specOf()));
  const folder = context.folder();
  const parts = Array.from({ length: size }, (_, part) => task.sequences.filter((_, row) => row % size === part));
  const learningRate = settings.learningRate(size);
  const given = { ...settings, ...LORA, learningRate, model: task.claims.base, parts, seconds, folder };
  let quota: CpuQuota | undefined;
  const onStarted = (clients: readonly ChildProcess[]): CpuQuota => {
    context.log(`Flower trains for ${seconds} s`);
    quota = new CpuQuota(clients, share);
    return quota;
  };
  const rounds = await runFlower<{ readonly seconds: number; readonly file: string }>({
    interpreter: context.python,
    scripts: join(import.meta.dirname, 'flower'),
    signal: AbortSignal.timeout(1000 * (SETUP_SECONDS + seconds)),
    given,
    folder,
    onStarted,
  });
  const adapters = rounds.map((round) => ({
    seconds: round.seconds,
    tensors: task.adapterOf(new Float32Array(new Uint8Array(readFileSync(round.file)).buffer)),
  }));
  return { adapters, steps: rounds.length * settings.localSteps, usedShare: quota?.usedShare ?? Number.NaN };
}
