/** Checks the groups, times or given sets of a table before validators split it by them. */
import { ENOUGH_GROUPS } from '../content-split.ts';
import type { Dataset, SplitBy } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { GIVEN_SETS, withoutOverlap } from '../given-split.ts';
import { classNames, listedInFull } from '../names.ts';
import { allRows, keysOf } from '../row-keys.ts';
import { fromData, safe } from '../safe-text.ts';
import type { Rows } from '../split.ts';
import { MAX_DEFAULT_VALIDATION_ROWS } from '../validation-rows.ts';
import type { InspectOptions } from './inspection.ts';

/** Held-out groups are about a fifth of all. */
const FEW_GROUPS = 25;
const MIN_TRAINING_ROWS = 10;

interface SplitNotesOptions extends Pick<InspectOptions, 'isSplitGuessed'> {
  /** The rows of the whole file, of which the table may be a sample. */
  readonly rows: number;
}

/** @throws DataError if the table cannot fill the sets for training, validation and testing */
export function splitNotes(table: Dataset, { rows, isSplitGuessed = false }: SplitNotesOptions): readonly string[] {
  const { splitBy } = table;
  if (splitBy === undefined) return [];
  return splitBy.kind === 'given' ? givenNotes(table, splitBy.values, isSplitGuessed) : columnNotes(splitBy, rows);
}

function columnNotes({ kind, values }: SplitBy, rows: number): readonly string[] {
  const { size } = new Set(values);
  if (size < 3) {
    throw new DataError(
      'DataMalformed',
      safe`Training, validation and testing need at least 3 different ${kind}s, but there are only ${size}. Set data.split.${kind} to another column.`,
    );
  }
  // Otherwise, a set ends within a small group, and only a few rows are lost.
  const canLoseMany =
    size < ENOUGH_GROUPS || (kind === 'group' && (ENOUGH_GROUPS * rows) / size > MAX_DEFAULT_VALIDATION_ROWS);
  const few = `There are only ${size} groups, so the metrics depend much on which of them are held out.`;
  const unused = `If the held-out ${kind}s have more rows than testing and validation need, the others stay unused.`;
  return [...(kind === 'group' && size < FEW_GROUPS ? [few] : []), ...(canLoseMany ? [unused] : [])];
}

const unusable = (message: string): DataError => new DataError('DataMalformed', fromData(message));

function givenNotes(table: Dataset, sets: Float64Array, isGuessed: boolean): readonly string[] {
  const { train, validation, test } = withoutOverlap(keysOf(table), sets, allRows(table));
  if (test.length === 0) throw unusable('The test files have no usable row with a label.');
  const given = sets.filter((set) => set === GIVEN_SETS.train).length;
  if (given < MIN_TRAINING_ROWS)
    throw unusable(`Training needs at least ${MIN_TRAINING_ROWS} usable rows, but the training files have ${given}.`);
  // Nobody has asked for guessed sets, so they must not cost most of the training rows.
  if (train.length < Math.max(MIN_TRAINING_ROWS, isGuessed ? given / 2 : 0))
    throw unusable(
      `${given - train.length} of ${given} training rows have the input of a test or validation row, which leaves too few to train on.`,
    );

  const labelsOf = (rows: Rows): ReadonlySet<number> => new Set(Array.from(rows, (row) => table.labels[row] as number));
  const [trained, tested] = [labelsOf(train), labelsOf(test)];
  const names = classNames(table.schema?.classes, table.classes);
  const untrainedIn = (labels: Iterable<number>): number[] =>
    [...new Set(labels)].filter((label) => !trained.has(label));
  const shown = (labels: Iterable<number>): string =>
    listedInFull([...labels].map((label) => names[label] ?? String(label)));
  // Benchmarks hide the labels of their test rows behind one value, such as -1.
  const mustBeKnown = table.classes > 0 || (tested.size === 1 && test.length > 1);
  if (mustBeKnown && untrainedIn(tested).length === tested.size)
    throw unusable(`The test rows have only labels that no training row has: ${shown(tested)}.`);
  const untrained = untrainedIn([...tested, ...labelsOf(validation)]);
  return table.classes === 0 || untrained.length === 0
    ? []
    : [`These classes have no training rows, so they cannot be learned: ${shown(untrained)}.`];
}
