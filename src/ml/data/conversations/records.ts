/** The records of a fine-tuning file, whatever its format. */
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import type { ByteSource } from '../files/byte-source.ts';
import { type TableFormat, tableFormatOf } from '../files/file-format.ts';
import { jsonTexts, parseRecord } from '../json/json-values.ts';
import { concat, notData, type SafeText, safe } from '../safe-text.ts';
import type { DataSpec, TableSpec } from '../table-spec.ts';
import { type Head, headOf, linesOf } from '../text/records.ts';
import { openTable } from '../typed/open-table.ts';
import { shownName } from '../typed/typed-table.ts';
import { keyOf } from './fields.ts';
import { FORMS, formOf, isField } from './forms.ts';
import { comparisonIn } from './judgements.ts';

/** The default of `tokenization` is the current one. */
export type ConversationSpec = Pick<DataSpec, 'format' | 'text' | 'dialect' | 'tokenization'> &
  Pick<TableSpec, 'mapping' | 'own' | 'minRows'>;

export interface FileRecord {
  readonly row: number;
  readonly record: unknown;
  /** Whether the table has columns that the record lacks. */
  readonly isPartial?: boolean;
  /** What was inferred about its table, such as the sheet. */
  readonly notes?: readonly SafeText[];
}

/** A paragraph ends with the line that makes it longer than this. */
const PARAGRAPH_CHARACTERS = 16 * 1024;
/** A header can follow this many lines of titles. */
const TITLE_LINES = 20;

/** @throws DataError */
export async function* recordsOf(
  source: ByteSource,
  spec: ConversationSpec,
  context: ReadContext,
): AsyncGenerator<FileRecord> {
  const format = await tableFormatOf(source, context, spec.format);
  if (format === 'jsonl') {
    for await (const texts of jsonTexts(source, context))
      for (const text of texts) yield { row: text.row, record: parseRecord(text, source.name) };
    return;
  }
  if (format === 'parquet' && spec.text === undefined) {
    const { names, records } = (await import('../parquet/parquet-records.ts')).openRecords(source, context);
    if (!hasAll(names, ['text']) && hasForm(names)) return yield* records(isField);
  }
  if (format === 'csv' && spec.format === 'auto' && (spec.text ?? spec.dialect?.separator) === undefined) {
    const head = await headOf(source, context, spec.dialect?.encoding);
    if (!/\.[ct]sv\b/i.test(source.name) && !isTable(head)) return yield* paragraphsOf(source, head, context);
  }
  yield* rowsOf(source, format, spec, context);
}

const hasAll = (cells: readonly string[], names: readonly string[]): boolean =>
  names.every((name) => cells.some((cell) => keyOf(cell) === keyOf(name)));

function hasForm(names: readonly string[]): boolean {
  const fields = new Map(names.map((name) => [keyOf(name), '']));
  return (formOf(fields) ?? comparisonIn(fields)) !== undefined;
}

/** Own data have no file name, so the content decides: a known header, or a short first line whose separator all lines have. */
function isTable({ lines }: Head): boolean {
  const texts = lines.slice(0, TITLE_LINES).map(({ text }) => text.replaceAll('"', ''));
  const areNames = (cells: readonly string[]): boolean => cells.every((cell) => cell.trim().split(' ').length <= 3);
  return [',', ';', '\t', '|'].some((separator) => {
    const rows = texts.map((text) => text.split(separator));
    const [first = []] = rows;
    if (rows.some((cells) => areNames(cells) && hasForm(cells))) return true;
    return (
      first.length > 1 && (separator !== ',' || areNames(first)) && rows.every((row) => row.length >= first.length)
    );
  });
}

/** Blank lines separate the texts. In a file that begins without any, each line is one. */
async function* paragraphsOf(source: ByteSource, head: Head, context: ReadContext): AsyncGenerator<FileRecord> {
  const hasParagraphs = head.lines.some(({ row }, at) => row > (head.lines[at - 1]?.row ?? row) + 1);
  let open: { row: number; record: { text: string } } | undefined;
  for await (const lines of linesOf(source, head.form, context)) {
    for (const line of lines) {
      const text = line.text.trimEnd();
      if (open !== undefined && (text === '' || !hasParagraphs || open.record.text.length > PARAGRAPH_CHARACTERS)) {
        yield open;
        open = undefined;
      }
      if (open !== undefined) open.record.text += `\n${text}`;
      else if (text !== '') open = { row: line.row, record: { text } };
    }
  }
  if (open !== undefined) yield open;
}

async function* rowsOf(
  source: ByteSource,
  format: TableFormat,
  { text, dialect }: ConversationSpec,
  context: ReadContext,
): AsyncGenerator<FileRecord> {
  const names = text ?? ['text'];
  const isText = (column: string): boolean => hasAll(names, [column]);
  const table = await openTable(source, format, { dialect, isIgnored: (column) => !isText(column) }, context);
  const header = table.head.find(({ cells }) => (text === undefined ? hasForm(cells) : hasAll(cells, text)));
  if (header === undefined) {
    throw new DataError(
      'DataMalformed',
      concat(
        safe`${source.name} has no header with the columns ${notData(names.map((name) => `"${shownName(name)}"`).join(', '))}. `,
        safe`Name the columns with texts in data.text, or name them as in ${FORMS}.`,
      ),
    );
  }
  const isUsed = hasAll(header.cells, names) ? isText : isField;
  const keys = header.cells.map(keyOf);
  const columns = [...new Set(keys.filter(isUsed))].map((key) => [key, keys.indexOf(key)] as const);
  for await (const records of table.records()) {
    const { notes } = table;
    for (const { row, cells } of records) {
      if (row <= header.row) continue;
      if (cells.slice(keys.length).some((cell) => cell !== '')) {
        throw new DataError(
          'DataShapeMismatch',
          safe`Row ${row} of ${source.name} has ${cells.length} cells, but the header has ${keys.length}. Put its text in quotes.`,
        );
      }
      const record = Object.fromEntries(columns.map(([key, at]) => [key, cells[at] ?? '']));
      // Cells are trimmed, so the space between the two is lost.
      if (isUsed === isField && record.prompt && record.completion) record.completion = ` ${record.completion}`;
      yield { row, record, isPartial: columns.length < keys.length, notes };
    }
  }
}
