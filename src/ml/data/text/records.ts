import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { ByteReader, type ByteSource, storedSize, unpacked } from '../files/byte-source.ts';
import { lineLimit } from '../files/limits.ts';
import { notData, type SafeText, safe } from '../safe-text.ts';
import { RecordReader, type Separator, type TableRecord } from './cells.ts';
import { type Lines, SEPARATORS } from './dialect.ts';
import { asUtf8, decoded, formOf, type TextFormat } from './encoding.ts';

const NEWLINE = 0x0a;
/** DOS programs ended a text with this character. */
const DOS_END = '\x1a';
/** Longer than any line of an allowed table. */
const MAX_LINE_BYTES = 32 * 1024 * 1024;
/** Bytes that are read to detect the format; more if the lines are longer. */
const HEAD_BYTES = 256 * 1024;
/** Lines that are always read for this: a header and a record. */
const HEAD_LINES = 2;

/** The first lines of a table, and its encoding. */
export interface Head {
  readonly form: TextFormat;
  /** Complete lines that are not blank. */
  readonly lines: Lines;
}

/** Reads the first lines of a table. @throws DataError if the file cannot be unpacked, or its encoding is unknown */
export async function headOf(source: ByteSource, context: ReadContext, encoding?: string): Promise<Head> {
  const form = await detectForm(source, context, encoding);
  const lines: { text: string; row: number }[] = [];
  let bytes = 0;
  reading: for await (const batch of linesOf(source, form, context)) {
    for (const line of batch) {
      bytes += line.text.length + 1;
      if (bytes > HEAD_BYTES && lines.length >= HEAD_LINES) break reading;
      if (line.text.trim() === '') continue;
      for (const separator of SEPARATORS) checkWidth(line, separator, source.name, context);
      lines.push(line);
    }
  }
  return { form, lines };
}

async function detectForm(source: ByteSource, { limits }: ReadContext, encoding?: string): Promise<Head['form']> {
  await using reader = new ByteReader(unpacked(source, limits));
  return formOf(await reader.take(HEAD_BYTES), known(encoding, source.name));
}

function known(encoding: string | undefined, file: SafeText): string | undefined {
  if (encoding === undefined) return undefined;
  try {
    return new TextDecoder(encoding).encoding;
  } catch (error) {
    throw new DataError(
      'DataMalformed',
      safe`data.dialect.encoding is "${notData(encoding)}", which is not a known encoding. Set it to the encoding of ${file}, such as utf-8 or windows-1252.`,
      { cause: error },
    );
  }
}

interface Line {
  readonly text: string;
  readonly row: number;
}

/** The lines of a file with their numbers, in groups as they are read. The whole text is never in memory. */
export async function* linesOf(
  source: ByteSource,
  form: TextFormat,
  context: ReadContext,
): AsyncGenerator<readonly Line[]> {
  let row = 0;
  let pending: Buffer[] = [];
  let pendingBytes = 0;
  const maxLines = lineLimit(storedSize(source), context.limits);
  const line = (part: Buffer, from: number, to: number): Line => {
    row++;
    if (pending.length === 0) return { text: decoded(part, form, from, to), row };
    const bytes = Buffer.concat([...pending, part.subarray(from, to)]);
    pending = [];
    pendingBytes = 0;
    return { text: decoded(bytes, form), row };
  };
  for await (const part of asUtf8(unpacked(source, context.limits), form)) {
    let from = 0;
    const lines: Line[] = [];
    for (let at = part.indexOf(NEWLINE); at >= 0; at = part.indexOf(NEWLINE, from)) {
      lines.push(line(part, from, at));
      from = at + 1;
    }
    if (lines.length > 0) yield lines;
    if (row > maxLines) {
      throw new DataError(
        'DataTooLarge',
        safe`${source.name} unpacks to more than ${maxLines} lines, the limit for a file of its size. Remove empty lines, or use fewer rows.`,
      );
    }
    pending.push(part.subarray(from));
    pendingBytes += part.length - from;
    if (pendingBytes > MAX_LINE_BYTES) {
      throw new DataError(
        'DataMalformed',
        safe`Row ${row + 1} of ${source.name} is longer than 32 MiB. Use a CSV file with one record per line.`,
      );
    }
  }
  if (pendingBytes === 0) return;
  const last = line(Buffer.alloc(0), 0, 0);
  yield [{ ...last, text: last.text.endsWith(DOS_END) ? last.text.slice(0, -1) : last.text }];
}

/**
 * The records of a table, in groups as they are read. Blank lines are skipped.
 * @throws DataError if there are too many lines, if a record has too many cells, or a quote is not closed
 */
export async function* recordsOf(
  source: ByteSource,
  form: TextFormat,
  separator: Separator,
  context: ReadContext,
): AsyncGenerator<Iterable<TableRecord>> {
  const reader = new RecordReader(separator);
  const unclosed = (row = reader.openSince) =>
    new DataError(
      'DataMalformed',
      safe`Row ${row} of ${source.name} has a quote that is not closed. Add the closing quote, or remove the opening one.`,
    );
  function* records(lines: readonly Line[]): Generator<TableRecord> {
    for (const line of lines) {
      checkWidth(line, separator, source.name, context);
      const record = reader.add(line.text, line.row);
      if (record?.hasRecords === true) throw unclosed(record.row);
      if (record !== undefined) yield record;
      else if (reader.isOverlong) throw unclosed();
    }
  }
  for await (const lines of linesOf(source, form, context)) yield records(lines);
  if (reader.openSince !== undefined) throw unclosed();
}

/** Checks the number of cells before a line is split, because a line of commas would take very much memory. */
function checkWidth({ text, row }: Line, separator: Separator, file: SafeText, { limits }: ReadContext): void {
  if (text.length <= limits.columns) return;
  let cells = 1;
  if (separator === 'blanks') for (const _ of text.matchAll(/\s+/g)) cells++;
  else for (let at = text.indexOf(separator); at >= 0; at = text.indexOf(separator, at + 1)) cells++;
  if (cells <= limits.columns + 1) return;
  throw new DataError(
    'DataTooLarge',
    safe`Row ${row} of ${file} has ${cells} columns, but the limit is ${limits.columns}. Use fewer columns.`,
  );
}
