/** Formats predictions. Pure. */

import { count, measure, plural, share } from '../../client/numbers.ts';
import { printable } from '../../client/pod/exchange.ts';
import type { Answer } from '../../client/predict/instances.ts';
import {
  type ClassThreshold,
  decide,
  likeliest,
  type Threshold,
  thresholdAmong,
} from '../../client/predict/threshold.ts';
import { classNames } from '../../ml/data/index.ts';
import { csvNumber, csvText } from './csv.ts';
import type { Column } from './table.ts';

/** What all parts of one output have in common. */
export interface AnswerLayout {
  /** The name of each output. A regression has one. */
  readonly classes: readonly string[];
  readonly hasFiles: boolean;
  /** The names of the kept columns. */
  readonly kept: readonly string[];
  readonly threshold: ClassThreshold | undefined;
}

/** @throws CommandError if the threshold does not fit the model */
export function layoutOf({ predictions, classes, files, kept }: Answer, threshold?: Threshold): AnswerLayout {
  const outputs = predictions.find((outputs) => outputs !== null)?.length;
  const names = classNames(classes, outputs ?? 1);
  return {
    classes: names,
    hasFiles: files !== undefined,
    kept: kept?.names ?? [],
    threshold: threshold && outputs !== undefined ? thresholdAmong(names, threshold) : undefined,
  };
}

export interface AnswerRow {
  readonly row: number;
  readonly file: string;
  readonly kept: readonly string[];
  /** Empty if the row has no prediction. */
  readonly outputs: readonly number[];
  /** The class that is shown; -1 if the row has no prediction. */
  readonly label: number;
}

export const rowsOf = ({ predictions, rows, files, kept }: Answer, { threshold }: AnswerLayout): readonly AnswerRow[] =>
  predictions.map((outputs, index) => ({
    row: rows?.[index] ?? index + 1,
    file: files?.[index] ?? '',
    kept: kept?.cells[index] ?? [],
    outputs: outputs ?? [],
    label: outputs === null ? -1 : decide(outputs, threshold),
  }));

/** For a terminal: the class, its probability and the runner-up. For a single output, its value. */
export function textColumns(layout: AnswerLayout): readonly Column<AnswerRow>[] {
  const { classes, hasFiles } = layout;
  const first: Column<AnswerRow>[] = [
    hasFiles ? { head: 'FILE', cell: ({ file }) => printable(file) } : { head: 'ROW', cell: ({ row }) => String(row) },
    ...keptNames(layout).map((name, at) => ({
      head: printable(name).toUpperCase(),
      cell: ({ kept }: AnswerRow) => printable(kept[at] ?? ''),
    })),
  ];
  if (classes.length === 1) return [...first, { head: 'VALUE', cell: ({ outputs }) => measure(outputs[0]) }];
  const next = ({ outputs, label }: AnswerRow): string => {
    const second = likeliest(outputs, label);
    return label < 0 ? '-' : `${classes[second]} (${share(outputs[second])})`;
  };
  return [
    ...first,
    { head: 'CLASS', cell: ({ label }) => classes[label] ?? '-' },
    { head: 'PROBABILITY', cell: ({ outputs, label }) => share(outputs[label]) },
    { head: 'NEXT', cell: next },
  ];
}

const resultNames = ({ classes }: AnswerLayout): readonly string[] =>
  classes.length === 1 ? ['value'] : ['class', 'probability', ...classes.map((name) => `probability_${name}`)];

/** A kept column with the name of a column of the output, such as `class`, becomes `input_class`. */
function keptNames(layout: AnswerLayout): readonly string[] {
  const own = new Set(['row', ...resultNames(layout)].map((name) => name.toLowerCase()));
  const given = new Set(layout.kept.map((name) => name.toLowerCase()));
  return layout.kept.map((name) => {
    if (!own.has(name.toLowerCase())) return name;
    let renamed = `input_${name}`;
    while (given.has(renamed.toLowerCase())) renamed = `input_${renamed}`;
    return renamed;
  });
}

export const csvHeader = (layout: AnswerLayout): string =>
  [layout.hasFiles ? 'file' : 'row', ...keptNames(layout), ...resultNames(layout)].map(csvText).join(',');

/** One line per row: its kept cells, and its value; or its class, the probability of that, and those of all classes. */
export function csvLines(answer: Answer, layout: AnswerLayout): readonly string[] {
  const classes = layout.classes.map(csvText);
  return rowsOf(answer, layout).map(({ row, file, kept, outputs, label }) => {
    const numbers = classes.map((_, at) => csvNumber(outputs[at]));
    const chosen = classes.length === 1 ? [] : [classes[label] ?? '', numbers[label] ?? ''];
    return [layout.hasFiles ? csvText(printable(file)) : row, ...kept.map(csvText), ...chosen, ...numbers].join(',');
  });
}

/** The fields of `-o json` that grow with the rows. */
export function rowFields(answer: Answer, layout: AnswerLayout): Readonly<Record<string, readonly unknown[]>> {
  const { rows, files, kept, predictions, isRegression, filled, unknown } = answer;
  const named = (cells: readonly string[]) => Object.fromEntries(layout.kept.map((name, at) => [name, cells[at]]));
  return {
    ...(rows && { rows }),
    ...(files && { files }),
    ...(kept && { kept: kept.cells.map(named) }),
    predictions: isRegression ? predictions.map((outputs) => outputs?.[0] ?? null) : predictions,
    ...(filled && { filled }),
    ...(unknown && { unknown }),
    ...(layout.threshold && {
      predictedClasses: rowsOf(answer, layout).map(({ label }) => layout.classes[label] ?? null),
    }),
  };
}

/** The other fields of `-o json`. */
export function summaryFields({ classes, version, validator, notes, verified }: Answer, layout: AnswerLayout): object {
  const threshold = layout.threshold && { class: layout.threshold.class, probability: layout.threshold.probability };
  return { version, classes, validator, notes, verified, threshold };
}

/** How many rows a file has, and how many of them have no prediction. */
export interface RowCounts {
  readonly rows: number;
  readonly dropped: number;
}

/** How the file was read, and which weights have answered. */
export function answerNotes(answer: Answer, { rows, dropped }: RowCounts): readonly string[] {
  const { notes = [], version, validator, isBase, verified, files } = answer;
  const weights =
    version === undefined || 'training' in version
      ? `The weights in training on ${validator} answered, not a certified version.`
      : isBase
        ? `The pretrained model (${version.cid}) answered.`
        : `Certified version ${version.age} (${version.cid}) answered.`;
  const without =
    files === undefined
      ? `No prediction for ${plural(dropped, 'row')} of ${count(rows)}: cells are missing or unknown.`
      : `No prediction for ${plural(dropped, 'unreadable image')} of ${count(rows)}.`;
  return [...notes, ...(dropped === 0 ? [] : [without]), weights, ...verifiedNotes(verified)];
}

function verifiedNotes(verified: Answer['verified']): readonly string[] {
  if (verified === undefined || verified.receipts === 0) return [];
  const { signers, files = [] } = verified;
  return [
    `Verified: signed by ${signers.join(', ')}, and this machine has computed the same answer.`,
    ...files.map((file) => `Wrote ${file}`),
  ];
}
