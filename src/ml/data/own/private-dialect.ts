/** What is detected in a private table depends on its rows, so one of them could change how all are read. The noise does not cover that. */
import type { OwnReading } from '../../../api/index.ts';
import type { ReadContext } from '../dataset.ts';
import type { DataFile } from '../files/data-file.ts';
import { readFile } from '../read-file.ts';
import type { TableSpec } from '../table-spec.ts';
import type { CellTable } from '../text/cell-table.ts';
import { withoutListed } from '../text/csv.ts';
import { expectedNames } from '../text/layout.ts';
import { headerIn } from '../text/repeated-header.ts';

type Dialect = NonNullable<OwnReading['dialect']>;
type Reading = Pick<TableSpec, 'dialect' | 'mapping'>;

/** It is the same for all files, so writing it down says nothing about their rows. */
const USUAL: Dialect = { separator: 'comma', decimal: 'point', encoding: 'utf-8', header: 'present' };

/** The fields of the dialect that the rows have decided. All records must have been read, since any can decide the encoding. */
export function detectedDialect(table: CellTable, { dialect = {}, mapping }: Reading, hasHeader: boolean): Dialect {
  const isOpen = mapping?.header === undefined && (table.written !== undefined || !table.hasNames);
  const found = { ...table.written?.(), ...(isOpen && { header: hasHeader ? 'present' : 'absent' }) };
  return fieldsOf(found, (field) => dialect[field] === undefined);
}

const fieldsOf = (dialect: object, test: (field: keyof Dialect, value: unknown) => boolean): Dialect =>
  Object.fromEntries(Object.entries(dialect).filter(([field, value]) => test(field as keyof Dialect, value)));

/** Such as `--dialect separator=comma header=absent`. */
export const dialectFlag = (dialect: Dialect): string =>
  Object.entries(dialect).reduce(
    (flag, [field, value = '']) => `${flag} ${field}=${/^[-\w]+$/.test(value) ? value : JSON.stringify(value)}`,
    '--dialect',
  );

/** None if nothing was detected. */
export const detectionWarnings = (detected: Dialect): readonly string[] =>
  Object.keys(detected).length === 0
    ? []
    : [
        'One private row can change how all are read, which learning.privacy does not cover. If your exports are always written like ' +
          `this one, send it with ${dialectFlag(detected)}, or set these fields in data.dialect of the ValidatorNode.`,
      ];

/**
 * Divides what would be detected in a file into the usual values, which can be written for it, and those that its owner has to state.
 * Both are empty unless it is a table.
 * @throws DataError
 */
export async function surveyDialect(
  file: DataFile,
  name: string,
  own: TableSpec,
  context: ReadContext,
): Promise<{ readonly usual: Dialect; readonly others: Dialect }> {
  const none = async () => ({ usual: {}, others: {} });
  if (own.task === 'generation') return none();
  const spec = { ...own, mapping: undefined, splitWay: undefined };
  type Survey = { readonly usual: Dialect; readonly others: Dialect; readonly notes?: readonly string[] };
  return readFile<Survey>(file, name, spec, context, {
    images: none,
    arrays: none,
    async table(table) {
      for await (const records of table.records()) for (const _ of records);
      const head = table.head.map((record) => withoutListed(record, own.missingValues));
      const { names } = headerIn({ ...table, head }, { names: expectedNames(own) });
      const detected = detectedDialect(table, own, names !== undefined);
      // Only the first part is known, and the others may be written differently.
      const isUsual = (field: keyof Dialect, value: unknown) => table.hasParts !== true && USUAL[field] === value;
      return { usual: fieldsOf(detected, isUsual), others: fieldsOf(detected, (...pair) => !isUsual(...pair)) };
    },
  });
}
