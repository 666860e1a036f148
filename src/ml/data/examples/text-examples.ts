import { type ReadContext, TableBuilder } from '../dataset.ts';
import { labelReader } from '../label-reader.ts';
import { safe } from '../safe-text.ts';
import type { CellTable } from '../text/cell-table.ts';
import { type CsvOptions, noRows, openedTable } from '../text/csv.ts';
import { RowWriter } from '../text/row-writer.ts';
import { splitColumnOf } from '../text/split-column.ts';
import { joinedText } from '../text/text-columns.ts';
import { DIGEST_SHAPE, digestOfExample, ExampleStore } from './example-store.ts';
import type { RawExamples } from './types.ts';

/**
 * Reads the texts and labels of a table. Labels, missing cells and faulty rows are handled as in a table of numbers.
 * @throws DataError that names all problems, each with its first rows and the fix
 */
export async function readTextExamples(
  table: CellTable,
  wanted: CsvOptions,
  context: ReadContext,
): Promise<RawExamples> {
  const opened = openedTable(table, wanted, context);
  const { source, layout, problems } = opened;
  if (layout.sample.length === 0) throw await noRows(opened);
  const { name: file } = source;
  const { decimal } = source.dialect;
  const { task, classes = 0, missing, missingValues, beside } = wanted;
  const split = await splitColumnOf(opened);
  const store = new ExampleStore(file, context);
  const builder = new TableBuilder({ file, shape: DIGEST_SHAPE, classes, task, kind: 'uint8' }, context);
  const writer = new RowWriter({
    file,
    layout: { ...layout, features: [] },
    textAt: layout.features,
    columns: [],
    decimal,
    missing,
    missingValues,
    isInferred: wanted.schema === undefined,
    areQuantities: task === 'regression',
    classes: wanted.schema?.classes,
    builder,
    labels: labelReader(file, wanted, {
      decimal,
      isValidText: beside === undefined ? source.isValidText : undefined,
      isNamed: beside !== undefined || (wanted.label ?? 'last') !== 'last',
      ownColumn: wanted.own && layout.names?.[layout.labelAt],
    }),
    problems,
    split,
    beside,
  });
  try {
    for await (const records of source.records()) {
      for (const record of records) {
        if (record.row <= layout.above) continue;
        const text = Buffer.from(joinedText(record, layout.features, missingValues));
        const before = builder.rows;
        builder.next.set(digestOfExample(text));
        writer.add(record);
        if (builder.rows > before) store.add(text, safe`Row ${record.row}`);
      }
    }
    const label = layout.names?.[layout.labelAt] || wanted.schema?.label;
    const schema = { columns: [], ...(label === undefined ? {} : { label }) };
    return store.finish(writer.finish(schema, [...source.notes, ...layout.notes]), 'text');
  } catch (error) {
    writer.discard();
    store.discard();
    throw problems.endedBy(error);
  }
}
