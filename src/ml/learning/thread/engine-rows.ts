import { seeded, seedOf } from '../../../lib/base/index.ts';
import {
  allRows,
  concatRows,
  DataError,
  type Dataset,
  givenScaling,
  notData,
  originsOf,
  type PartitionSlot,
  type Rows,
  Sample,
  type Scaling,
  safe,
  scalingOf,
  withoutRepeats,
} from '../../data/index.ts';
import { vocabularyOf } from '../model/topology.ts';
import type { ModelInput } from '../types.ts';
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
  /** The validator's own table, without the rows that repeat held-out ones. */
  readonly own: Dataset | undefined;
  readonly reference: Rows;
  readonly test: Sample;
  /** The rows of `test`, in its order. */
  readonly testRows: Rows;
  /** Absent if no rows are held out for validation. */
  readonly validation: Sample | undefined;
  /** One of so many parts of `validation`. With fewer rows than parts, several parts have the same row. */
  readonly validationPart: (part: PartitionSlot) => Sample | undefined;
  /** See Learner.validationRow. */
  readonly validationRow: (at: number) => Float32Array | undefined;
  readonly sampleOf: (rows: Rows) => Sample;
  /** The validator's part, or its own table. @param seed with the model's uid, it gives the order of mini-batches */
  readonly trainingRows: (seed: string) => TrainingRows;
}

/** @throws DataError, ModelError */
export function engineRowsOf(prepared: Prepared): EngineRows {
  const { options, tables, split, compiled, input, lengthOf, isVetted } = prepared;
  const { shared, scale } = tables;
  // The functions below must not keep the options, which have the data files.
  const { spec, uid, name } = options.model;
  const { index, of } = options.partition;
  const isPulled = pulledOf(options) !== undefined;
  const vocabulary = vocabularyOf(spec.architecture);
  const given = options.scaling ?? tables.scaling;
  const scaling =
    given === undefined
      ? scalingOf(withProgress(shared, options), split.fitted, vocabulary === undefined ? scale : 1)
      : givenScaling(given, shared.columns, name, originsOf(shared.schema));
  const sampleOf = (rows: Rows): Sample => new Sample(shared, rows, scaling);
  const { train, validation, reference } = split;
  // If the shared rows repeat each other anyway, they may have so few different inputs that all of them must be learned.
  const unseen = (table: Dataset): Dataset =>
    split.summary.hasRepeats ? table : withoutRepeats(table, shared, concatRows(split.test, validation));
  const own = tables.own && unseen(tables.own);
  const repeats = (tables.own?.rows ?? 0) - (own?.rows ?? 0);
  if (own !== undefined && repeats > 0) checkRowsLeft(own.rows, repeats, spec.data.minRows);
  const trained = {
    model: options.model,
    scaling,
    unseen,
    lengthOf,
    table: own ?? shared,
    rows: own === undefined ? train : allRows(own),
  };
  const described = (): ModelInput => {
    const { task, notes } = compiled;
    const ofTables = modelInputOf(tables, spec.architecture, scaling, task.output.scaling, isPulled);
    return notes.length === 0 ? ofTables : { ...ofTables, notes: [...notes.map(notData), ...(ofTables.notes ?? [])] };
  };
  const read = input ?? { ...described(), ...(options.encoding && { encoding: options.encoding }) };
  const leftOut = `${repeats} of ${tables.own?.rows} rows are not trained on, since data.source holds them out for tests and validation.`;
  return {
    input: {
      ...read,
      ...(repeats > 0 && { ownNotes: [...(read.ownNotes ?? []), leftOut] }),
      ...(isVetted && { isVetted }),
    },
    areInput: input === undefined,
    validationRow(at) {
      const row = validation[Math.floor(at * validation.length)];
      return row === undefined || own !== undefined || input !== undefined
        ? undefined
        : shared.read(Int32Array.of(row));
    },
    validationPart(part) {
      const parts = Math.min(part.of, validation.length);
      return parts === 0 ? undefined : sampleOf(validation.filter((_, at) => at % parts === part.index % parts));
    },
    trainingRows: (seed) => new TrainingRows({ ...trained, random: seeded(seedOf(`${uid}/${seed}`)) }, { index, of }),
    scaling,
    vocabulary,
    train,
    reference,
    sampleOf,
    own,
    test: sampleOf(split.test),
    testRows: split.test,
    validation: validation.length > 0 ? sampleOf(validation) : undefined,
  };
}

/** The file had enough rows when it was read, but those that repeat held-out ones do not count. @throws DataError */
function checkRowsLeft(left: number, repeats: number, minRows = 0): void {
  if (left === 0)
    throw new DataError(
      'DataMalformed',
      safe`All rows of the validator's own data are test or validation rows of data.source, so nothing is left to train on. Add other rows.`,
    );
  if (left < minRows)
    throw new DataError(
      'DataMalformed',
      safe`data.minRows is ${minRows}, but ${repeats} of the validator's own rows are test or validation rows of data.source, which leaves ${left} to train on. Add other rows, or agree on a lower minimum.`,
    );
}
