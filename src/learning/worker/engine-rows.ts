import { seeded, seedOf } from '../../base/index.ts';
import { givenScaling, originsOf, type Rows, Sample, type Scaling, scalingOf } from '../../data/index.ts';
import { vocabularyOf } from '../model/topology.ts';
import type { ModelInput } from '../types.ts';
import { heldOutRows } from './held-out-rows.ts';
import { modelInputOf } from './model-input.ts';
import { type Prepared, withProgress } from './prepared.ts';
import { pulledOf } from './restore.ts';
import { TrainingRows } from './training-rows.ts';

/** The rows of the shared table by their use, and how their features are scaled. */
export interface EngineRows {
  readonly scaling: Scaling;
  readonly input: ModelInput;
  /** Whether the rows of the tables are the model's input. */
  readonly areInput: boolean;
  /** Number of tokens, where features are token ids. */
  readonly vocabulary: number | undefined;
  readonly train: Rows;
  readonly reference: Rows;
  readonly test: Sample;
  /** Absent if no rows are held out for validation. */
  readonly validation: Sample | undefined;
  /** See Learner.validationRow. */
  readonly validationRow: (at: number) => Float32Array | undefined;
  readonly sampleOf: (rows: Rows) => Sample;
  /** The validator's part, or its own table. @param seed with the model's uid, it gives the order of mini-batches */
  readonly trainingRows: (seed: string) => TrainingRows;
}

/** @throws DataError, ModelError */
export function engineRowsOf({ options, tables, split, compiled, input }: Prepared): EngineRows {
  const { shared, own, scale } = tables;
  const { spec, uid, name, probeSeed } = options.model;
  const vocabulary = vocabularyOf(spec.architecture);
  const given = options.scaling ?? tables.scaling;
  const scaling =
    given === undefined
      ? scalingOf(withProgress(shared, options), split.train, vocabulary === undefined ? scale : 1)
      : givenScaling(given, shared.columns, name, originsOf(shared.schema));
  const sampleOf = (rows: Rows): Sample => new Sample(shared, rows, scaling);
  const { train, validation, reference } = heldOutRows(withProgress(shared, options), split.train, spec, probeSeed);
  const trained = {
    ...{ model: options.model, scaling, vocabulary },
    table: own ?? shared,
    rows: own === undefined ? train : Int32Array.from({ length: own.rows }, (_, row) => row),
    targetScaling: compiled.task.output.scaling,
  };
  const described = (): ModelInput => {
    const { task, notes } = compiled;
    const ofTables = modelInputOf(
      tables,
      spec.architecture,
      scaling,
      task.output.scaling,
      pulledOf(options) !== undefined,
    );
    return notes.length === 0 ? ofTables : { ...ofTables, notes: [...notes, ...(ofTables.notes ?? [])] };
  };
  return {
    input: input ?? described(),
    areInput: input === undefined,
    validationRow(at) {
      const row = validation[Math.floor(at * validation.length)];
      return row === undefined || own !== undefined || input !== undefined
        ? undefined
        : shared.read(Int32Array.of(row));
    },
    trainingRows: (seed) =>
      new TrainingRows({ ...trained, random: seeded(seedOf(`${uid}/${seed}`)) }, options.partition),
    ...{ scaling, vocabulary, train, reference, sampleOf },
    test: sampleOf(split.test),
    validation: validation.length > 0 ? sampleOf(validation) : undefined,
  };
}
