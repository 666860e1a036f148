/** Merges the classes that few people have into one without a name. Pure. */
import { numberingNote } from '../class-names.ts';
import type { Dataset } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { allRows } from '../row-keys.ts';
import { concat, safe } from '../safe-text.ts';
import { OTHER_CLASS } from '../schema.ts';
import { commonCounts, MIN_ROWS, TOO_FEW } from './tally.ts';

const MAX_STRAY_SHARE = 0.1;

/** The name of a feature or an output that only keeps its place. */
export const unusedName = (at: number): string => `(unused ${at + 1})`;

export interface VetClassesOptions {
  /** Classes that the owner has named on purpose. */
  readonly named?: readonly string[] | undefined;
  /** Whether the layers need the number of classes that the table has. */
  readonly keepsPlaces?: boolean | undefined;
  /** Whether a few rows are enough to learn a class. If many rows have rare classes then, their owner has chosen them, and all stay. */
  readonly mayBeFewShot?: boolean | undefined;
}

/** Such a name is a grade or a number of stars, and nobody's own. */
const isGrade = (name: string): boolean => /^-?\d{1,2}$/.test(name);

/**
 * A view of `table` whose rare classes are OTHER_CLASS. The two classes of a yes-or-no question always keep their names.
 * @param counted the table that decides which are rare, and has the same classes
 * @throws DataError if all are rare
 */
export function vetClasses(table: Dataset, options: VetClassesOptions = {}, counted = table): Dataset {
  const { classes: all = [] } = counted.schema ?? {};
  if (table.schema === undefined || all.length <= 2) return table;
  const counts = commonCounts(counted, allRows(counted), all.length, (row) => [counted.labels[row] as number]);
  const isKept = all.map(
    (name, at) => name !== OTHER_CLASS && (counts[at] !== 0 || isGrade(name) || options.named?.includes(name) === true),
  );
  const rare = all.filter((name, at) => !isKept[at] && name !== OTHER_CLASS).length;
  if (rare === 0 || (options.mayBeFewShot === true && isFewShot(counted, isKept))) return table;
  if (!isKept.includes(true)) throw onlyRare(all.length);
  const classes = options.keepsPlaces
    ? all.map((name, at) => (isKept[at] ? name : unusedName(at))).with(isKept.indexOf(false), OTHER_CLASS)
    : [...all.filter((_, at) => isKept[at]), OTHER_CLASS];
  const places = new Map(classes.map((name, at) => [name, at]));
  const relabelled = all.map((name, at) => places.get(isKept[at] ? name : OTHER_CLASS) as number);
  const note = concat(
    safe`Classes ${TOO_FEW}, and become the class ${OTHER_CLASS}: ${rare} of ${all.length}. `,
    safe`To keep their names, set data.classes to ${all.length}.`,
  );
  const others = (table.notes ?? []).map((one) => (one === numberingNote(all) ? numberingNote(classes) : one));
  return {
    ...table,
    classes: classes.length,
    labels: table.labels.map((label) => relabelled[label] as number),
    schema: { ...table.schema, classes },
    notes: [...(table === counted ? [note] : []), ...others],
  };
}

const isFewShot = ({ labels, rows }: Dataset, isKept: readonly boolean[]): boolean =>
  [...labels].filter((label) => !isKept[label]).length > MAX_STRAY_SHARE * rows;

const onlyRare = (classes: number): DataError =>
  new DataError(
    'LabelOutOfRange',
    concat(
      safe`Each of the ${classes} classes has fewer than ${MIN_ROWS} rows or groups, so their names could identify people. `,
      safe`Set data.label to another column. Or, if others may read these names, set data.classes to ${classes}.`,
    ),
  );
