import { readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { TrainingSpec } from '../../../../src/api/index.ts';
import { seeded } from '../../../../src/lib/base/random.ts';
import type { Dataset } from '../../../../src/ml/data/dataset.ts';
import { memorySource } from '../../../../src/ml/data/files/byte-source.ts';
import type { DataFile } from '../../../../src/ml/data/files/data-file.ts';
import { DEFAULT_DATA_LIMITS } from '../../../../src/ml/data/files/limits.ts';
import { safe } from '../../../../src/ml/data/index.ts';
import type { PartitionSlot } from '../../../../src/ml/data/split.ts';
import { openCsv, readCells } from '../../../../src/ml/data/text/csv.ts';
import { type Backend, loadBackend } from '../../../../src/ml/learning/runtime/tensorflow/backend.ts';
import type { LearnableModelSpec } from '../../../../src/ml/learning/spec.ts';
import { createEngine, type Engine } from '../../../../src/ml/learning/thread/engine.ts';
import type { BackendName, ModelInput, Snapshot, StartModel } from '../../../../src/ml/learning/types.ts';

/** Bundled data sets, as stored. */
export const DIGITS = readFileSync(new URL('../../../../data/digits.csv.gz', import.meta.url));
export const SPAMBASE = readFileSync(new URL('../../../../data/spambase.csv.gz', import.meta.url));

export async function digits(): Promise<Dataset> {
  const context = { limits: DEFAULT_DATA_LIMITS, scratch: tmpdir() };
  const table = await openCsv(memorySource(safe`digits.csv.gz`, DIGITS), undefined, context);
  return readCells(table, { label: 'last', classes: 10 }, context);
}

/** All features of a table, row by row. */
export const featuresOf = (table: Dataset): Float32Array =>
  table.read(Int32Array.from({ length: table.rows }, (_, row) => row));

/** A spec of the digits with changes, defaults filled in as the API server does. */
export function digitsSpec(
  changes: { data?: object; learning?: object; architecture?: object } = {},
): LearnableModelSpec {
  return TrainingSpec.parse({
    architecture: { preset: 'mlp', ...changes.architecture },
    data: { source: { builtin: 'digits' }, classes: 10, scale: '16', ...changes.data },
    learning: changes.learning ?? {},
  });
}

let loaded: Promise<Backend> | undefined;

/** The wasm backend. Test files share a process, so another file may have chosen the backend cpu, which is ten times slower. */
export async function wasm(name: BackendName = 'wasm'): Promise<Backend> {
  loaded ??= loadBackend(name, () => undefined);
  const backend = await loaded;
  if (backend.core.getBackend() !== backend.name) await backend.core.setBackend(backend.name);
  return backend;
}

export interface EngineOptions {
  readonly spec?: LearnableModelSpec;
  readonly uid?: string;
  readonly partition?: PartitionSlot;
  readonly data?: DataFile;
  readonly ownData?: DataFile;
  readonly scaling?: ModelInput['scaling'];
  readonly resume?: Snapshot;
  readonly start?: StartModel;
  readonly isPublic?: boolean;
}

export async function engine(options: EngineOptions = {}): Promise<Engine> {
  return createEngine(wasm, {
    model: { uid: options.uid ?? 'uid-1', name: 'digits', spec: options.spec ?? digitsSpec(), probeSeed: 7 },
    partition: options.partition ?? { index: 0, of: 4 },
    data: options.data ?? DIGITS,
    ownData: options.ownData,
    scaling: options.scaling,
    resume: options.resume,
    start: options.start,
    isPublic: options.isPublic,
  });
}

export function fleet(of: number, options: EngineOptions = {}): Promise<Engine[]> {
  return Promise.all(Array.from({ length: of }, (_, index) => engine({ ...options, partition: { index, of } })));
}

/**
 * Gossips: in every exchange each validator, in turn, pushes its model to a random neighbour, which merges it and
 * trains. Returns the number of refused messages.
 */
export function gossip(engines: readonly Engine[], exchanges: number, seed = 1): number {
  const random = seeded(seed);
  let refused = 0;
  for (let exchange = 0; exchange < exchanges; exchange++) {
    engines.forEach((sender, at) => {
      const other = (at + 1 + Math.floor(random() * (engines.length - 1))) % engines.length;
      const receiver = engines[other]!;
      if (!receiver.merge(messageOf(sender)).accepted) refused++;
      receiver.update();
    });
  }
  return refused;
}

/** A message between equals. */
export function messageOf(sender: Engine): Uint8Array {
  const message = sender.message();
  if (message === undefined) throw new Error('this strategy has nothing to say');
  return message;
}

export const leastAccuracy = (engines: readonly Engine[]): number =>
  Math.min(...engines.map((each) => each.evaluate().accuracy));
