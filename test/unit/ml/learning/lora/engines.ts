import { fileURLToPath } from 'node:url';
import { TrainingSpec } from '../../../../../src/api/index.ts';
import { createEngine, type Engine, type EngineOptions } from '../../../../../src/ml/learning/thread/engine.ts';
import { wasm } from '../fleet.ts';

export const modelFolder = (name: string): string =>
  fileURLToPath(new URL(`../../pretrained/models/${name}`, import.meta.url));

export const jsonLines = (rows: readonly unknown[]): Buffer =>
  Buffer.from(rows.map((row) => JSON.stringify(row)).join('\n'));

const BIRDS = ['starling', 'crow', 'robin', 'swift', 'owl'];
/** Short texts with few words, which a tiny model learns in a few steps. */
export const TEXTS = Array.from({ length: 60 }, (_, row) => ({
  text: `the ${BIRDS[row % 5]} and the ${BIRDS[Math.floor(row / 5) % 5]}`,
}));

interface Changes {
  readonly task?: string;
  readonly data?: object;
  readonly learning?: object;
  readonly versions?: object;
}

export const loraSpec = ({ data, ...changes }: Changes = {}): TrainingSpec =>
  TrainingSpec.parse({
    task: 'generation',
    architecture: { pretrained: { claim: { claimName: 'models' }, lora: { rank: 4 } } },
    data: { source: { claim: { claimName: 'data', path: 'rows.jsonl' } }, ...data },
    serving: { version: 'best' },
    ...changes,
  });

/** An Engine that adapts one of the tiny models. */
export async function loraEngine(
  name: string,
  cache: string,
  changes: Changes,
  options: Partial<EngineOptions> = {},
  backend = wasm,
): Promise<Engine> {
  return createEngine(backend, {
    model: { uid: 'uid', name: 'helper', probeSeed: 1, spec: loraSpec(changes) },
    partition: { index: 0, of: 1 },
    data: jsonLines(TEXTS),
    base: { cid: name, folder: modelFolder(name), cache },
    ...options,
  });
}
