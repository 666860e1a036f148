import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { elementsOf } from '../../src/ml/graph/index.ts';
import { grid } from '../figures.ts';
import type { Context } from './context.ts';
import { complete, MOUNTED, modelOf, NAME, peakRssOf, post, reportedByAll, startFleet } from './stage.ts';

const CASES = {
  minilm: { model: 'minilm', task: 'embedding', quantize: undefined },
  smollm2: { model: 'smollm2', task: 'generation', quantize: undefined },
  'smollm2-int8': { model: 'smollm2', task: 'generation', quantize: 'int8' },
} as const;
export const MEMORY_RUNS = Object.keys(CASES);
const REQUESTS = 5;
const TEXTS = Array.from({ length: 16 }, (_, row) => `Question ${row}: ${'where is my new card? '.repeat(7)}`);
const TIMEOUT_MS = 180_000;

interface Result {
  /** In the type that it computes with. */
  readonly weightBytes: number;
  readonly peakBytes: number;
}

/** Measures the peak memory of a validator that stores a model and answers requests. */
export async function memory(context: Context): Promise<string> {
  for (const [run, { model, task, quantize }] of Object.entries(CASES)) {
    if (!context.isWanted(run)) continue;
    await context.measure<Result>(`memory-${run}`, async () => {
      const base = context.model(model);
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      const spec = { task, architecture: { pretrained: { ...MOUNTED, quantize } } };
      await using fleet = await startFleet(context, { validators: 1, model: modelOf(spec), claims: { base }, signal });
      await reportedByAll(fleet, signal, ({ serves }) => serves);
      for (const validator of fleet.validators) {
        for (let request = 0; request < REQUESTS; request++) {
          if (task === 'generation') await complete(validator, signal);
          else await post(`${validator.url}/v1/embeddings`, { model: NAME, input: TEXTS }, signal);
        }
      }
      const weightBytes = weightsIn(base) * (quantize === undefined ? Float32Array.BYTES_PER_ELEMENT : 1);
      return { weightBytes, peakBytes: Math.max(...fleet.validators.map(peakRssOf)) };
    });
  }
  const lines = MEMORY_RUNS.flatMap((run) => {
    const result = context.saved<Result>(`memory-${run}`);
    if (result === undefined) return [];
    const [weights, peak] = [result.weightBytes / 1e6, result.peakBytes / 1e6];
    const goal = 250 + 1.3 * weights;
    return [[run, ...[weights, peak, goal].map((mb) => mb.toFixed(0)), peak <= goal ? 'yes' : 'NO']];
  });
  return grid(['model', 'weights, MB', 'peak RSS, MB', '250 MB + 1.3 x weights', 'reached'], lines);
}

function weightsIn(folder: string): number {
  const file = readFileSync(join(folder, 'model.safetensors'));
  const header = JSON.parse(file.toString('utf8', 8, 8 + file.readUInt32LE())) as Record<string, { shape?: number[] }>;
  return Object.values(header).reduce((sum, { shape }) => sum + (shape === undefined ? 0 : elementsOf(shape)), 0);
}
