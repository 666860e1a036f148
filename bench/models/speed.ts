import { elementsOf } from '../../src/graph/index.ts';
import { AdamW } from '../../src/learning/worker/lora/adamw.ts';
import {
  encoderNetwork,
  loadAdapterSession,
  loadDecoder,
  loadEncoder,
  openCheckpoint,
  openDecoder,
  openEncoder,
} from '../../src/pretrained/index.ts';
import { grid, median, round } from '../figures.ts';
import type { Context } from './context.ts';
import { EXECUTORS, type ExecutorName, loadOptions, viewsOf } from './executor.ts';

export const SPEED_RUNS = ['pytorch', ...EXECUTORS] as const;
const WORK = { batch: 16, tokens: 48, rank: 8, classes: 77, prompt: 16, generated: 32, repeats: 3 } as const;
const TITLES = {
  embedding: 'MiniLM embedding, texts/s',
  lora: 'MiniLM LoRA step, texts/s',
  decoding: 'SmolLM2-135M decoding, tokens/s',
} as const;
type Rates = Partial<Record<keyof typeof TITLES, number>>;

/** Compares the executors with PyTorch, each with one thread. */
export async function speed(context: Context): Promise<string> {
  const seconds = context.options.isTiny ? 0.1 : 5;
  for (const run of SPEED_RUNS.filter((name) => context.isWanted(name))) {
    const given = { ...WORK, seconds, encoder: context.model('minilm'), decoder: context.model('smollm2') };
    await context.measure<Rates>(`speed-${run}`, async () =>
      run === 'pytorch'
        ? context.script('speed.py', given)
        : { ...(await encoderRates(context, run, seconds)), decoding: await decodingRate(context, run, seconds) },
    );
  }
  const peer = context.saved<Rates>('speed-pytorch');
  const cell = (rate?: number, other?: number): string =>
    rate === undefined ? '' : `${round(rate)}${other === undefined ? '' : ` (${(rate / other).toFixed(2)} x)`}`;
  const lines = SPEED_RUNS.map((run) => {
    const rates = context.saved<Rates>(`speed-${run}`);
    return [run, ...(['embedding', 'lora', 'decoding'] as const).map((key) => cell(rates?.[key], peer?.[key]))];
  });
  return grid(['executor', ...Object.values(TITLES)], lines);
}

/** The same token ids as in speed.py. */
const tokensOf = (row: number, length: number): Int32Array => Int32Array.from({ length }, (_, at) => 5 + row + at);

async function encoderRates(context: Context, name: ExecutorName, seconds: number): Promise<Rates> {
  const model = await openEncoder(await openCheckpoint(context.model('minilm')));
  const options = await loadOptions(name, context.folder());
  const length = Math.min(WORK.tokens, model.maxTokens);
  const inputs = Array.from({ length: WORK.batch }, (_, row) => tokensOf(row, length));
  const encoder = await loadEncoder(model, options);
  const embedding = medianRate(seconds, () => rateOf(WORK.batch, () => encoder.run(inputs)));
  encoder.dispose();
  // Adapters are always trained in float32.
  if (name === 'int8') return { embedding };

  const network = encoderNetwork(model, { rank: WORK.rank }, { units: WORK.classes, loss: 'crossEntropy' });
  const session = await loadAdapterSession(network, length, options);
  const size = network.parameters.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  const weights = Float32Array.from({ length: size }, (_, at) => Math.sin(at) / 100);
  const tensors = viewsOf(weights, network.parameters);
  const optimizer = new AdamW(size, { momentum: 0.9, maxNorm: 1, weightDecay: 0 });
  const examples = inputs.map((input, target) => ({ input, target, weight: 1 }));
  const step = (): void => {
    const { flat, weight } = session.gradients(examples, tensors);
    optimizer.step(weights, flat, weight, [{ offset: 0, length: size, rate: 0.001, isDecayed: true }]);
  };
  const lora = medianRate(seconds, () => rateOf(WORK.batch, step));
  session.dispose();
  return { embedding, lora };
}

async function decodingRate(context: Context, name: ExecutorName, seconds: number): Promise<number> {
  const model = await openDecoder(await openCheckpoint(context.model('smollm2')));
  // Without end tokens, every completion has the full length.
  const decoder = await loadDecoder({ ...model, endTokens: [] }, await loadOptions(name, context.folder()));
  const rate = medianRate(seconds, () => {
    const sampling = { maxTokens: WORK.generated + 1, temperature: 0, seed: 1 };
    const generation = decoder.generate([...tokensOf(0, WORK.prompt)], sampling);
    while (generation.tokens.length === 0) generation.next();
    return rateOf(WORK.generated, () => {
      while (generation.tokens.length <= WORK.generated) generation.next();
    });
  });
  decoder.dispose();
  return rate;
}

function rateOf(count: number, act: () => unknown): number {
  const started = performance.now();
  act();
  return (1000 * count) / (performance.now() - started);
}

/** Repeats a measurement for some seconds, after one to warm up. */
function medianRate(seconds: number, measure: () => number): number {
  measure();
  const rates: number[] = [];
  const end = performance.now() + 1000 * seconds;
  while (rates.length < WORK.repeats || performance.now() < end) rates.push(measure());
  return median(rates);
}
