/** Formats how a data file was parsed. Pure. */

import { plural } from '../../client/numbers.ts';
import type { DataSummary } from '../data/describe.ts';
import { type TextSummary, textRows } from '../data/describe-texts.ts';
import { table } from './table.ts';

/** Columns of which the first rows are shown; more do not fit on a screen. */
const SHOWN_COLUMNS = 8;
const SHOWN_ROWS = 5;
/** Columns that are named one by one. */
const NAMED_COLUMNS = 40;
const WIDTH = 24;

const brief = (text: string): string => (text.length > WIDTH ? `${text.slice(0, WIDTH - 1)}…` : text);
const some = (names: readonly string[]): string =>
  names.slice(0, 8).map(brief).join(', ') + (names.length > 8 ? `, ... (${names.length})` : '');

/** Size, columns, label, the first rows and what was assumed. */
export function readingText(file: string, reading: DataSummary | TextSummary): readonly string[] {
  const { rows, columns, label, warnings } = reading;
  const { range } = label;
  return [
    `${file}: ${plural(rows, 'row')}, ${plural(columns.length, 'column')}, ${range === undefined ? plural(label.classes.length, 'class', 'classes') : 'regression'}`,
    `Label:    ${label.column}: ${range === undefined ? some(label.classes) : `from ${range.min} to ${range.max}, mean ${range.mean}`}`,
    ...('scaling' in reading ? [`Scaling:  ${scalingText(reading)}`] : []),
    '',
    ...table(
      [
        { head: 'COLUMN', cell: ({ name }) => brief(name) },
        { head: 'KIND', cell: ({ kind }) => kind },
        { head: 'VALUES', cell: ({ categories }) => (categories === undefined ? '' : some(categories)) },
      ],
      columns.slice(0, NAMED_COLUMNS),
    ),
    ...(columns.length > NAMED_COLUMNS ? [`... ${plural(columns.length - NAMED_COLUMNS, 'more column')}`] : []),
    '',
    ...('texts' in reading ? textRows(reading) : firstRows(reading)),
    ...(warnings.length === 0 ? [] : ['', ...warnings.map((warning) => `! ${warning}`)]),
  ];
}

const scalingText = ({ scaling }: DataSummary): string =>
  scaling === 'standardized' ? 'each column to mean 0 and deviation 1' : `divided by ${scaling.divisor}`;

function firstRows({ columns, first, labels, label }: DataSummary): readonly string[] {
  const rows = first.slice(0, SHOWN_ROWS).map((values, row) => ({ values, row }));
  const shown = columns.slice(0, SHOWN_COLUMNS).map(({ name, kind, categories }, i) => ({
    head: brief(name),
    cell: ({ values }: { readonly values: readonly number[] }) => valueText(values[i] ?? 0, kind, categories),
  }));
  const more = columns.length > SHOWN_COLUMNS ? [{ head: '...', cell: () => '...' }] : [];
  const last = {
    head: label.range === undefined ? 'CLASS' : 'LABEL',
    cell: ({ row }: { readonly row: number }) => `${labels[row]} ${classText(label.classes, labels[row] ?? 0)}`.trim(),
  };
  return table([...shown, ...more, last], rows);
}

/** A class's name, if it is more than its number. */
const classText = (classes: readonly string[], label: number): string =>
  classes.length === 0 || classes[label] === String(label) ? '' : `(${brief(classes[label] ?? '')})`;

function valueText(value: number, kind: string, categories: readonly string[] | undefined): string {
  if (categories !== undefined) return brief(categories[value] ?? '-');
  if (kind === 'text') return plural(value, 'known word');
  if (kind === 'boolean') return value === 1 ? 'true' : 'false';
  return kind === 'date' ? new Date(value * 1000).toISOString().replace('T00:00:00.000Z', '') : String(value);
}
