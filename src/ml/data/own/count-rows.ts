/** Counts the rows of an owner's file where the reference file, by which it is read, is not at hand. */
import { readConversations } from '../conversations/conversations.ts';
import type { ReadContext } from '../dataset.ts';
import type { DataFile } from '../files/data-file.ts';
import { inspectData } from '../inspect/inspect-data.ts';
import { readFile } from '../read-file.ts';
import { notData } from '../safe-text.ts';
import type { TableSpec } from '../table-spec.ts';
import { isBlank } from '../text/row-writer.ts';
import { headerOf } from '../unlabelled/table-records.ts';
import { tooFewRows } from './min-rows.ts';

/** Rows that `data.missing` would leave out still count, so a validator can find fewer. @throws DataError below `data.minRows` */
export async function checkRowCount(file: DataFile, name: string, own: TableSpec, context: ReadContext): Promise<void> {
  if (own.task === 'generation') {
    for await (const _ of readConversations(file, notData(name), own, context));
    return;
  }
  const spec = { ...own, mapping: undefined, splitWay: undefined };
  const inspected = () => inspectData(file, name, { spec, isSettled: true }, context);
  const { rows } = await readFile<{ readonly rows: number; readonly notes?: readonly string[] }>(
    file,
    name,
    spec,
    context,
    {
      images: inspected,
      arrays: inspected,
      async table(table) {
        const above = Math.max(table.above, headerOf(table, spec.text ?? [], spec.dialect?.header).above);
        let count = 0;
        for await (const records of table.records())
          for (const record of records) if (record.row > above && !isBlank(record)) count++;
        return { rows: count };
      },
    },
  );
  const error = tooFewRows(rows, notData(name), own);
  if (error !== undefined) throw error;
}
