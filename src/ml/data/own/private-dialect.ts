/** What is detected in a private table depends on its rows, so one of them could change how all are read. The noise does not cover that. */
import type { Dataset, ReadContext } from '../dataset.ts';
import type { DataFile } from '../files/data-file.ts';
import { readFile } from '../read-file.ts';
import { concat, type SafeText, safe } from '../safe-text.ts';
import type { TableSpec } from '../table-spec.ts';
import type { CellTable } from '../text/cell-table.ts';
import { withoutListed } from '../text/csv.ts';
import { expectedNames } from '../text/layout.ts';
import { headerIn } from '../text/repeated-header.ts';
import { type Dialect, dialectFlag } from './stated-dialect.ts';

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

/** None if nothing was detected. */
export const detectionWarnings = (detected: Dialect): readonly SafeText[] =>
  Object.keys(detected).length === 0
    ? []
    : [
        concat(
          'One private row can change how all are read, which learning.privacy does not cover. If your exports are always written like ',
          safe`this one, send it with ${dialectFlag(detected)}, or set these fields in data.dialect of the ValidatorNode.`,
        ),
      ];

/** All are empty unless the file is a table. */
interface Survey extends Partial<Pick<Dataset, 'notes'>> {
  /** What would be detected, and can be written for the file because it is usual. */
  readonly usual: Dialect;
  /** What would be detected, and has to be stated by its owner. */
  readonly others: Dialect;
  /** What the file shows against the stated fields. */
  readonly contrary: Dialect;
}

/** Reads a whole file to see how it is written. @throws DataError */
export async function surveyDialect(
  file: DataFile,
  name: string,
  own: TableSpec,
  context: ReadContext,
): Promise<Survey> {
  const none = async () => ({ usual: {}, others: {}, contrary: {} });
  if (own.task === 'generation') return none();
  const spec = { ...own, mapping: undefined, splitWay: undefined };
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
      return {
        usual: fieldsOf(detected, isUsual),
        others: fieldsOf(detected, (...pair) => !isUsual(...pair)),
        contrary: table.contrary?.() ?? {},
      };
    },
  });
}
