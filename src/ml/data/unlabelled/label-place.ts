/** Finds the column with the labels in a table that a model is scored on. Pure. */
import { DataError } from '../errors.ts';
import { listed } from '../names.ts';
import { fromData, safe } from '../safe-text.ts';
import type { TableRecord } from '../text/cells.ts';
import { type Columns, columnFor, indexOfColumn, nameOfColumn } from '../text/column-names.ts';
import { defaultLabel, defaultQuantity } from '../text/label-column.ts';
import { isPlace } from '../text/text-columns.ts';
import { type IsIgnored, ignoring, shownName } from '../typed/typed-table.ts';
import { alsoReading } from './kept-cells.ts';
import type { UnlabelledOptions } from './model-inputs.ts';

export type LabelPlaceOptions = Pick<UnlabelledOptions, 'labelled' | 'label' | 'ignore' | 'schema' | 'onNote'>;

export interface LabelledTable extends Columns {
  /** The first records. */
  readonly below: readonly TableRecord[];
  /** The places of the columns that the model takes. */
  readonly inputs: readonly number[];
  /** If the columns were found by their places: where the training data had the label, or `absent` if the table lacks that column. */
  readonly byPlace?: number | 'absent' | undefined;
}

/** The name of the label column, as far as it is known without the file. */
const nameOf = ({ labelled, schema, label }: LabelPlaceOptions): string | undefined =>
  labelled?.column ?? schema?.label ?? label;

/** Adds the label column to those that are read. */
export function alsoReadingLabels(options: LabelPlaceOptions, isIgnored: IsIgnored | undefined): IsIgnored | undefined {
  if (options.labelled === undefined) return isIgnored;
  const name = nameOf(options);
  if (name !== undefined && !isPlace(name)) return alsoReading([name], isIgnored);
  return options.labelled.column === undefined ? ignoring(options.ignore) : undefined;
}

/** Undefined if no labels are wanted. A column that is not found by its name gets a note. @throws DataError */
export function labelPlace(table: LabelledTable, options: LabelPlaceOptions): number | undefined {
  if (options.labelled === undefined) return undefined;
  const { file, names, inputs } = table;
  const { column, task } = options.labelled;
  const name = nameOf(options);
  const lacking = (what: string) => {
    const columns = names === undefined ? '' : ` Its columns are ${listed(names.map(shownName))}.`;
    return new DataError(
      'DataShapeMismatch',
      safe`${file} ${fromData(what)}.${fromData(columns)} Name the column of labels with --label.`,
    );
  };
  const checked = (at: number): number => {
    if (!inputs.includes(at)) return at;
    throw lacking(`cannot have its labels in column ${nameOfColumn({ names }, at)}, which is an input of the model`);
  };
  if (column !== undefined) return checked(columnFor(column, '--label', table));
  const isName = name !== undefined && (name === options.schema?.label || !isPlace(name));
  if (isName && names !== undefined) {
    const at = indexOfColumn(names, name);
    if (at < 0) throw lacking(`has no column "${shownName(name)}" with the labels`);
    return checked(at);
  }
  const isIgnored = ignoring(options.ignore);
  const taken = new Set(inputs);
  const isFree = (at: number): boolean => !taken.has(at) && !isIgnored(names?.[at] ?? String(at + 1));
  const free = Array.from({ length: table.width }, (_, at) => at).filter(isFree);
  if (table.byPlace === 'absent' || (table.byPlace === undefined && free.length === 0))
    throw lacking('has no column with labels');
  const usual = (): number => {
    if (name !== undefined && !isName) return columnFor(name, '--label', table);
    return task === 'regression'
      ? defaultQuantity(names, free, [])
      : defaultLabel(file, names, free, table.below, undefined, []);
  };
  const at = checked(table.byPlace ?? usual());
  options.onNote(`The labels are taken from column ${nameOfColumn({ names }, at)}. If that is wrong, add --label.`);
  return at;
}
