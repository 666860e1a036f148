import type { TaskName } from '../../../api/index.ts';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import type { ByteSource } from '../files/byte-source.ts';
import { quantityOf } from '../quantities.ts';
import { concat, type SafeText, safe } from '../safe-text.ts';
import type { TableRecord } from './cells.ts';
import { recordsIn } from './dialect.ts';
import { splitHeader } from './header.ts';
import { headOf, recordsOf } from './records.ts';
import { type Decimal, isMissing, kindOf } from './values.ts';

/** Names of a column of labels. */
const HEADER = /^(labels?|class(es)?|target|y|name|species|category|activity|kind|type|group|outcome|diagnosis)$/i;

/** Labels from a separate file with one label per line, in the order of the records. */
export interface SeparateLabels {
  readonly file: SafeText;
  readonly count: number;
  /** The label of a record, which is numbered from 0 on; empty if there is none. */
  at(record: number): string;
}

/** Reads a file of labels. @throws DataError if it has more than one column */
export async function readSeparateLabels(
  source: ByteSource,
  context: ReadContext,
  {
    task,
    dialect,
  }: {
    readonly task?: TaskName | undefined;
    readonly dialect?: { readonly decimal?: Decimal | undefined } | undefined;
  } = {},
): Promise<SeparateLabels> {
  const { form, lines } = await headOf(source, context);
  const areQuantities = task === 'regression';
  // 1,5 could also be an index and a label, so a comma is part of a number only if the spec sets the decimal mark.
  const separator = areQuantities && dialect?.decimal !== undefined ? ';' : ',';
  const first = recordsIn(lines, separator);
  const start = areQuantities ? aboveQuantities(first) : aboveClasses(first);
  const texts: string[] = [];
  const known = new Map<string, number>();
  let ids = new Int32Array(1024);
  let count = 0;
  for await (const records of recordsOf(source, form, separator, context)) {
    for (const { cells, row } of records) {
      if (row <= start) continue;
      const [text = '', ...more] = cells;
      if (more.some((cell) => cell !== '')) {
        throw new DataError(
          'DataMalformed',
          concat(
            safe`Row ${row} of ${source.name} has ${cells.length} columns, but a file of labels must have one. Set data.labels.file to another file.`,
            areQuantities ? ' If the commas are part of numbers, set data.dialect.decimal.' : '',
          ),
        );
      }
      let id = known.get(text);
      if (id === undefined) {
        id = texts.push(text) - 1;
        known.set(text, id);
      }
      if (count === ids.length) {
        const larger = new Int32Array(2 * count);
        larger.set(ids);
        ids = larger;
      }
      ids[count++] = id;
    }
  }
  return { file: source.name, count, at: (record) => (record < count ? (texts[ids[record] as number] ?? '') : '') };
}

/** The row of the header; 0 if there is none. */
function aboveClasses(first: readonly TableRecord[]): number {
  const { above, names } = splitHeader(first, 1, { dialect: { decimal: 'point' } });
  // A text above other texts is more likely the first label, of a rare class, than a header.
  const isLabel = first.slice(1).some(({ cells: [cell = ''] }) => kindOf(cell, 'point') === 'text');
  return isLabel && !HEADER.test(names?.[0] ?? '') ? 0 : above;
}

function aboveQuantities([first]: readonly TableRecord[]): number {
  const cell = first?.cells[0] ?? '';
  const isText = Number.isNaN(quantityOf(cell, 'point')) && Number.isNaN(quantityOf(cell, 'comma'));
  return isText && !isMissing(cell) ? (first?.row ?? 0) : 0;
}

/** The same labels with their names, if all of them have one. */
export function withClassNames(labels: SeparateLabels, names: ReadonlyMap<string, string>): SeparateLabels {
  for (let record = 0; record < labels.count; record++) if (!names.has(labels.at(record))) return labels;
  return { ...labels, at: (record) => names.get(labels.at(record)) ?? '' };
}
