/** Splits JSON Lines and JSON arrays into their values, without holding the whole text. */
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { type ByteSource, storedSize, unpacked } from '../files/byte-source.ts';
import { lineLimit } from '../files/limits.ts';
import { type SafeText, safe } from '../safe-text.ts';
import { asUtf8, decoded, formOf } from '../text/encoding.ts';

/** A record as text, and the number of its line, or its place in the array. */
export interface JsonText {
  readonly text: string;
  readonly row: number;
}

/** Parsed JSON can take 30 times as much memory as its text. */
const MAX_RECORD_BYTES = 4 * 1024 * 1024;
const [NEWLINE, QUOTE, COMMA, BACKSLASH] = [0x0a, 0x22, 0x2c, 0x5c];
const [OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] = [0x5b, 0x5d, 0x7b, 0x7d];
const ARRAY = /^\s*\[\s*[{[]/;
/** Also after a comment or a Markdown fence, which is then refused. Read as CSV, such a file would give nonsense. */
const LINES = /^\s*(?:(?:#|\/\/|```)[^\n]*\n\s*)*(\{\s*"|\[[^[\]\n]*\]\r?\n\[)/;

/** The start of a text in any Unicode encoding, as far as it is ASCII. */
const startOf = (head: Buffer): string =>
  head
    .toString('latin1')
    .replace(/^(\xef\xbb\xbf|\xff\xfe|\xfe\xff)/, '')
    .replaceAll('\0', '');

/** Whether a text starts like JSON Lines, or like an array of records. */
export const isJson = (head: Buffer): boolean => ARRAY.test(startOf(head)) || LINES.test(startOf(head));

export const RECORDS_ADVICE =
  'Write one object per line, for example with pandas: to_json(..., orient="records", lines=True).';

/** Finds the ends of records in the parts of a text. */
interface Splitter {
  /** Index of the next byte that ends a record; -1 if the part has none. */
  end(part: Buffer, from: number): number;
  readonly isComplete: boolean;
}

const LINE_SPLITTER: Splitter = { end: (part, from) => part.indexOf(NEWLINE, from), isComplete: true };

/** Splits at the brackets and commas of the outermost array. */
class ArraySplitter implements Splitter {
  #depth = 0;
  #isInText = false;
  #isEscaped = false;

  get isComplete(): boolean {
    return this.#depth === 0;
  }

  end(part: Buffer, from: number): number {
    for (let at = from; at < part.length; at++) {
      const byte = part[at];
      if (this.#isEscaped) this.#isEscaped = false;
      else if (byte === QUOTE) this.#isInText = !this.#isInText;
      else if (this.#isInText) this.#isEscaped = byte === BACKSLASH;
      else if (byte === OPEN_LIST || byte === OPEN_OBJECT) {
        if (++this.#depth === 1) return at;
      } else if (byte === CLOSE_LIST || byte === CLOSE_OBJECT) {
        if (--this.#depth === 0) return at;
      } else if (byte === COMMA && this.#depth === 1) return at;
    }
    return -1;
  }
}

/**
 * The records of a file, in groups. Blank lines are skipped.
 * @param found is told of bytes that cannot be decoded
 * @throws DataError
 */
export async function* jsonTexts(
  source: ByteSource,
  context: ReadContext,
  found: { isDamaged?: boolean } = {},
): AsyncGenerator<readonly JsonText[]> {
  const { name } = source;
  const head = await firstPart(source, context);
  const isArray = ARRAY.test(startOf(head));
  const splitter = isArray ? new ArraySplitter() : LINE_SPLITTER;
  const maxRows = lineLimit(storedSize(source), context.limits);
  // What comes before the first bracket of an array is not a row.
  let row = isArray ? -1 : 0;
  let rest: Buffer = Buffer.alloc(0);
  for await (const part of asUtf8(unpacked(source, context.limits), formOf(head))) {
    const texts: JsonText[] = [];
    let from = 0;
    for (let at = splitter.end(part, 0); at >= 0; at = splitter.end(part, from)) {
      row++;
      const bytes = from === 0 ? Buffer.concat([rest, part.subarray(0, at)]) : undefined;
      const text = (bytes && decoded(bytes, found)) ?? (at === from ? '' : decoded(part, found, from, at));
      if (text.trim() !== '') texts.push({ text, row });
      from = at + 1;
    }
    yield texts;
    rest = from === 0 ? Buffer.concat([rest, part]) : part.subarray(from);
    if (rest.length > MAX_RECORD_BYTES) {
      throw new DataError('DataTooLarge', safe`Row ${row + 1} of ${name} is longer than 4 MiB. ${RECORDS_ADVICE}`);
    }
    if (row > maxRows) {
      throw new DataError('DataTooLarge', safe`${name} has more than ${maxRows} rows, the limit. Use fewer rows.`);
    }
  }
  if (!splitter.isComplete) {
    throw new DataError(
      'DataTruncated',
      safe`${name} ends before its array is closed. Copy it again, or check the quotes and brackets of row ${row + 1}.`,
    );
  }
  if (rest.toString().trim() !== '') yield [{ text: decoded(rest, found), row: row + 1 }];
}

async function firstPart(source: ByteSource, { limits }: ReadContext): Promise<Buffer> {
  for await (const part of unpacked(source, limits)) return part;
  return Buffer.alloc(0);
}

/** A string, with the colon after it if it is a key; or the word that Python writes for a missing number. */
const TOKEN = /("[^"\\]*(?:\\.[^"\\]*)*"?)(\s*:)?|\bNaN\b/gs;

/** For JSON.parse: a whole number with more digits than a float64 has, such as an id, becomes a bigint. */
const withAllDigits = (_key: string, value: unknown, { source = '' }: { source?: string } = {}): unknown =>
  /^-?\d{16,40}$/.test(source) ? BigInt(source) : value;

/** Parses a record. NaN is read as null. @throws DataError if it is not JSON */
export function parseRecord({ text, row }: JsonText, file: SafeText, keepsDigits = false): unknown {
  try {
    const json = text.includes('NaN') ? text.replace(TOKEN, (token) => (token === 'NaN' ? 'null' : token)) : text;
    return JSON.parse(json, keepsDigits && /(?<![.\d])\d{16}/.test(json) ? withAllDigits : undefined);
  } catch (error) {
    const fix = text.trim() === '{' ? RECORDS_ADVICE : 'Fix or remove the row.';
    throw new DataError('DataMalformed', safe`Row ${row} of ${file} is not valid JSON. ${fix}`, { cause: error });
  }
}

/** The keys of a record in the order of its text. JavaScript moves keys such as "2024" to the front. */
export function keysInOrder(record: object, text: string): readonly string[] {
  const keys = Object.keys(record);
  if (!/^\d+$/.test(keys[0] ?? '')) return keys;
  const written = new Set<string>();
  for (const [, key, colon] of text.matchAll(TOKEN)) if (key && colon) written.add(JSON.parse(key) as string);
  return [...written].filter((key) => Object.hasOwn(record, key));
}
