import { TrainingSpec } from '../../../src/api/index.ts';
import { type Random, seeded } from '../../../src/lib/base/index.ts';
import type { Dataset } from '../../../src/ml/data/index.ts';
import { KeptStates } from '../../../src/ml/learning/audit/kept-states.ts';
import { bytesOf } from '../../../src/ml/learning/audit/start-state.ts';
import type { ClaimedUpdate, Committed } from '../../../src/ml/learning/audit/types.ts';
import type { Compiled } from '../../../src/ml/learning/runtime/compiled-model.ts';
import type { LearnableModelSpec } from '../../../src/ml/learning/spec.ts';
import { createEngine, type Engine, type EngineOptions } from '../../../src/ml/learning/thread/engine.ts';
import { prepare } from '../../../src/ml/learning/thread/prepare.ts';
import type { Claim } from '../../../src/network/audit/index.ts';
import { wasm } from '../../unit/ml/learning/fleet.ts';

/** A table with six features and three classes that can be learned. */
export function tableOf(seed: number, rows = 240): Uint8Array {
  const random = seeded(seed);
  const lines = Array.from({ length: rows }, (_, row) => {
    const features = Array.from({ length: 6 }, (_, column) => (random() + Number(column % 3 === row % 3)).toFixed(3));
    return `${features},${row % 3}\n`;
  });
  return Buffer.from(lines.join(''));
}

export interface SpecChanges {
  readonly task?: string;
  readonly architecture?: object;
  readonly data?: object;
  readonly learning?: object;
}

export const auditedSpec = ({ architecture = { preset: 'mlp' }, data, learning, ...rest }: SpecChanges = {}) =>
  TrainingSpec.parse({
    ...rest,
    architecture,
    data: { source: { configMap: { name: 'rows', key: 'rows.csv' } }, split: { testRows: 20 }, ...data },
    learning: { audit: {}, localSteps: 3, batchSize: 8, ...learning },
  }) as LearnableModelSpec;

export function flipBit(values: ArrayBufferView, random: Random): void {
  const bytes = bytesOf(values);
  const at = Math.floor(random() * bytes.length);
  if (at < bytes.length) bytes[at] = bytes[at]! ^ (1 << Math.floor(random() * 8));
}

/** How a machine differs from the others. It can be changed at any time. */
export interface Quirks {
  /** Changes the features whenever the table is read. */
  reads?: ((features: Float32Array) => void) | undefined;
  /** Replaces a step. */
  steps?: ((step: Compiled['step'], ...given: Parameters<Compiled['step']>) => number) | undefined;
}

export interface MachineOptions extends Partial<Omit<EngineOptions, 'model' | 'audit'>> {
  readonly validator?: string;
  readonly run?: number;
  readonly spec?: LearnableModelSpec;
  readonly quirks?: Quirks;
}

/** A real Engine, with access to its memory. */
export interface Machine {
  readonly engine: Engine;
  readonly committed: Committed;
  readonly quirks: Quirks;
  readonly compiled: Compiled;
  readonly table: Dataset;
  /** What the table has returned. Samples scale these arrays in place and cache them. */
  readonly caches: Float32Array[];
  /** Makes an update. `state` is the kept start state and `weights` are those in training, not copies. */
  update(): { readonly state: Uint8Array | undefined; readonly weights: Float32Array };
  /** What an auditor gets for a claim; undefined if it is not opened. */
  open(claim: Claim): ClaimedUpdate | undefined;
  /** Makes an update and a message, and opens its claim. */
  work(): ClaimedUpdate;
}

export async function machine(options: MachineOptions = {}): Promise<Machine> {
  const { validator = 'a', run = 1, spec = auditedSpec(), quirks = {}, ...rest } = options;
  const given = {
    ...{ partition: { index: 0, of: 3 }, data: tableOf(1), ...rest },
    ...{ model: { uid: 'uid-1', name: 'rows', spec, probeSeed: 7 }, audit: { validator, run } },
  };
  const prepared = await prepare(wasm, given);
  const { compiled, tables } = prepared;
  const caches: Float32Array[] = [];
  const table: Dataset = {
    ...tables.shared,
    read(rows) {
      const features = tables.shared.read(rows);
      quirks.reads?.(features);
      caches.push(features);
      return features;
    },
  };
  const [step, read] = [compiled.step.bind(compiled), compiled.read.bind(compiled)];
  let weights: Float32Array = new Float32Array();
  compiled.step = (...of) => quirks.steps?.(step, ...of) ?? step(...of);
  compiled.read = (into) => {
    weights = into;
    return read(into);
  };
  const engine = await createEngine(wasm, given, async () => ({ ...prepared, tables: { ...tables, shared: table } }));
  if (engine.audit === undefined || !('terms' in engine.audit)) throw new Error(JSON.stringify(engine.audit));
  const committed = { validator, run, terms: engine.audit.terms };
  const open: Machine['open'] = (claim) => {
    const state = engine.openClaim(claim, committed);
    return state && { ...committed, claim, state };
  };
  return {
    ...{ engine, committed, quirks, compiled, table, caches, open },
    update: () => ({ state: keptDuring(() => engine.update()), weights }),
    work() {
      engine.update();
      engine.message();
      const opened = open(engine.takeClaims().at(-1)!);
      if (opened === undefined) throw new Error('the claim was not opened');
      return opened;
    },
  };
}

function keptDuring(update: () => void): Uint8Array | undefined {
  const { keep } = KeptStates.prototype;
  let kept: Uint8Array | undefined;
  KeptStates.prototype.keep = function (counter, state) {
    kept = state;
    keep.call(this, counter, state);
  };
  try {
    update();
  } finally {
    KeptStates.prototype.keep = keep;
  }
  return kept;
}

/** Arithmetic that differs in the last bits. */
export const roundsOtherwise: NonNullable<Quirks['steps']> = (step, features, labels, age) =>
  step(
    features.map((x) => x * (1 + 2 ** -22)),
    labels,
    age,
  );
