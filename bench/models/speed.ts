import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { elementsOf } from '../../src/ml/graph/index.ts';
import { AdamW } from '../../src/ml/learning/thread/lora/adamw.ts';
import {
  encoderNetwork,
  loadAdapterSession,
  loadDecoder,
  loadEncoder,
  openCheckpoint,
  openDecoder,
  openEncoder,
} from '../../src/ml/pretrained/index.ts';
import { generate } from '../../test/unit/ml/pretrained/generate.ts';
import { grid, median, round } from '../figures.ts';
import { ENVIRONMENT } from '../learning/processes/flower.ts';
import type { Context } from './context.ts';
import { EXECUTORS, type ExecutorName, loadOptions, viewsOf } from './executor.ts';

export const SPEED_RUNS = ['pytorch', ...EXECUTORS] as const;
export const EXACT_RUNS = ['onnxruntime', 'wasm', 'exact'] as const;
const WORK = { batch: 16, tokens: 48, rank: 8, classes: 77, prompt: 16, generated: 32 } as const;
const ROUNDS = { embedding: 15, lora: 11, decoding: 5 } as const;
const TITLES = {
  embedding: 'MiniLM embedding, texts/s',
  lora: 'MiniLM LoRA step, texts/s',
  decoding: 'SmolLM2-135M decoding, tokens/s',
} as const;
type Work = keyof typeof TITLES;
type Run = 'pytorch' | ExecutorName;
const WORKS = Object.keys(TITLES) as readonly Work[];
type Results = Partial<Record<Run, Partial<Record<Work, number>>>>;
/** Does some work once, and returns its rate. */
type Measure = () => number | Promise<number>;
type Measures = Partial<Record<Work, Measure>>;

/** Milliseconds. */
type Now = () => number;

/** Compares the executors with PyTorch, each with one thread. */
export const speed = (context: Context): Promise<string> =>
  compare(context, 'speed', SPEED_RUNS, () => performance.now());

/** Compares exact arithmetic with onnxruntime, for each second of CPU time. */
export const exact = (context: Context): Promise<string> =>
  compare(context, 'exact', EXACT_RUNS, () => {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1000;
  });

/** @param all the ratios are to the first */
async function compare(context: Context, part: string, all: readonly [Run, ...Run[]], now: Now): Promise<string> {
  const runs = all.filter((name) => context.isWanted(name));
  if (runs.length > 0) await context.measure<Results>(part, () => inTurns(context, runs, now));
  const results = context.saved<Results>(part) ?? {};
  const cell = (rate?: number, other?: number): string =>
    rate === undefined ? '' : `${round(rate)}${other === undefined ? '' : ` (${(rate / other).toFixed(2)} x)`}`;
  const lines = all.map((run) => [run, ...WORKS.map((work) => cell(results[run]?.[work], results[all[0]]?.[work]))]);
  return grid(['executor', ...Object.values(TITLES)], lines);
}

/** The speed of a shared machine changes by up to half within seconds. So the runs take turns, after one round to warm up. */
async function inTurns(context: Context, runs: readonly Run[], now: Now): Promise<Results> {
  using loaded = new DisposableStack();
  const all = new Map<Run, Measures>();
  for (const run of runs) {
    all.set(
      run,
      run === 'pytorch'
        ? inPyTorch(context, loaded)
        : { ...(await encoding(context, run, loaded, now)), decoding: await decoding(context, run, loaded, now) },
    );
  }
  const results: Results = {};
  for (const work of WORKS) {
    const rates = new Map(runs.map((run): [Run, number[]] => [run, []]));
    for (let round = 0; round <= (context.options.isTiny ? 1 : ROUNDS[work]); round++) {
      for (const run of runs) {
        const rate = await all.get(run)?.[work]?.();
        if (rate !== undefined && round > 0) rates.get(run)?.push(rate);
      }
    }
    for (const [run, some] of rates) if (some.length > 0) results[run] = { ...results[run], [work]: median(some) };
  }
  return results;
}

function inPyTorch(context: Context, loaded: DisposableStack): Measures {
  const given = { ...WORK, encoder: context.model('minilm'), decoder: context.model('smollm2') };
  const python = spawn(context.python, [join(import.meta.dirname, 'speed.py')], {
    env: { ...process.env, ...ENVIRONMENT, HF_HUB_DISABLE_TELEMETRY: '1' },
  });
  loaded.defer(() => python.kill());
  let errors = '';
  for (const source of [python, python.stdin])
    source.on('error', (error) => {
      errors += `\n${error}`;
    });
  python.stderr.on('data', (text) => {
    errors += text;
  });
  const lines = createInterface(python.stdout)[Symbol.asyncIterator]();
  python.stdin.write(`${JSON.stringify(given)}\n`);
  const measure = (work: Work) => async (): Promise<number> => {
    python.stdin.write(`${work}\n`);
    for (let line = await lines.next(); line.done !== true; line = await lines.next())
      if (line.value.startsWith('{"rate"')) return (JSON.parse(line.value) as { rate: number }).rate;
    throw new Error(`speed.py has ended: ${errors.slice(-2000)}`);
  };
  return Object.fromEntries(WORKS.map((work) => [work, measure(work)]));
}

/** The same token ids as in speed.py. */
const tokensOf = (row: number, length: number): Int32Array => Int32Array.from({ length }, (_, at) => 5 + row + at);

async function encoding(context: Context, name: ExecutorName, loaded: DisposableStack, now: Now): Promise<Measures> {
  const model = await openEncoder(await openCheckpoint(context.model('minilm')));
  const options = await loadOptions(name, context.folder());
  const length = Math.min(WORK.tokens, model.maxTokens);
  const inputs = Array.from({ length: WORK.batch }, (_, row) => tokensOf(row, length));
  const encoder = await loadEncoder(model, options);
  loaded.defer(() => encoder.dispose());
  const embedding = () => rateOf(now, WORK.batch, () => encoder.run(inputs));
  // Adapters are always trained in float32.
  if (name === 'int8') return { embedding };

  const network = encoderNetwork(model, { rank: WORK.rank }, { units: WORK.classes, loss: 'crossEntropy' });
  const session = await loadAdapterSession(network, length, options);
  loaded.defer(() => session.dispose());
  const size = network.parameters.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  const weights = Float32Array.from({ length: size }, (_, at) => Math.sin(at) / 100);
  const tensors = viewsOf(weights, network.parameters);
  const optimizer = new AdamW(size, { momentum: 0.9, nesterov: false, maxNorm: 1, weightDecay: 0 }, name === 'exact');
  const examples = inputs.map((input, target) => ({ input, target, weight: 1 }));
  const step = (): void => {
    const { flat, weight } = session.gradients(examples, tensors);
    optimizer.step(weights, flat, weight, [{ offset: 0, length: size, rate: 0.001, isDecayed: true }]);
  };
  return { embedding, lora: () => rateOf(now, WORK.batch, step) };
}

async function decoding(context: Context, name: ExecutorName, loaded: DisposableStack, now: Now): Promise<Measure> {
  const model = await openDecoder(await openCheckpoint(context.model('smollm2')), { isExact: name === 'exact' });
  // Without end tokens, every completion has the full length.
  const decoder = await loadDecoder(model, await loadOptions(name, context.folder()));
  loaded.defer(() => decoder.dispose());
  return () => {
    const sampling = { maxTokens: WORK.generated + 1, temperature: 0, seed: 1 };
    const generation = generate({ ...model, endTokens: [] }, decoder, [...tokensOf(0, WORK.prompt)], sampling);
    while (generation.tokens.length === 0) generation.next();
    return rateOf(now, WORK.generated, () => {
      while (generation.tokens.length <= WORK.generated) generation.next();
    });
  };
}

function rateOf(now: Now, count: number, act: () => unknown): number {
  const started = now();
  act();
  return (1000 * count) / (now() - started);
}
