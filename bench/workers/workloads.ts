/** The models that are trained in one process. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { TrainingSpec } from '../../src/api/index.ts';
import { loadBackend } from '../../src/ml/learning/compute.ts';
import type { BaseModel } from '../../src/ml/learning/index.ts';
import { createEngine, type Engine } from '../../src/ml/learning/thread/engine.ts';
import { prepare } from '../../src/ml/learning/thread/prepare.ts';

export interface Workload {
  readonly spec: object;
  readonly data: Uint8Array;
  readonly base?: BaseModel;
  /** The length of a round. */
  readonly updates: number;
}

export const log = (): void => {};
export const adam = (rate: number) => ({ name: 'adam', learningRate: String(rate) });
const SOURCE = { claim: { claimName: 'data', path: 'rows.jsonl' } };

export const digits = (architecture: object, learning: object = {}, updates = 2): Workload => ({
  spec: {
    architecture,
    learning,
    data: { source: { builtin: 'digits' }, classes: 10, scale: '16', shape: [8, 8, 1], split: { validationRows: 200 } },
  },
  data: readFileSync(join(import.meta.dirname, '../../data/digits.csv.gz')),
  updates,
});

export interface AdapterOptions {
  readonly base: BaseModel;
  readonly texts: readonly string[];
  readonly learning: object;
  readonly updates: number;
  readonly quantize?: 'int8' | 'int4';
}

export function adapter({ base, texts, learning, updates, quantize }: AdapterOptions): Workload {
  const lora = { rank: 8, targetModules: ['all-linear'], ...(quantize && { quantizedBase: true }) };
  const spec = {
    task: 'generation',
    architecture: { pretrained: { claim: { claimName: 'base' }, lora, quantize } },
    data: { source: SOURCE, split: { testRows: 64, validationRows: 64 } },
    // Versions do not change the number of steps, and would only take time here.
    versions: { everyAge: 1_000_000 },
    learning,
  };
  return { spec, base, updates, data: Buffer.from(texts.map((text) => JSON.stringify({ text })).join('\n')) };
}

export const engineOf = (
  { spec, data, base }: Workload,
  seed: number,
  partition = { index: 0, of: 1 },
  prepareWith = prepare,
): Promise<Engine> =>
  createEngine(
    () => loadBackend('wasm', log),
    {
      model: { uid: `seed-${seed}`, name: 'bench', probeSeed: 1, spec: TrainingSpec.parse(spec) },
      ...{ partition, data, base },
    },
    prepareWith,
  );
