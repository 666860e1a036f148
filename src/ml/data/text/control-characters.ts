/** Finds characters that do not belong into a text table. Pure. */
import { DataError } from '../errors.ts';
import { fromData, notData, type SafeText, safe } from '../safe-text.ts';
import { markedEncoding, transcoded, unmarkedUnicode } from './encoding.ts';

const NEWLINE = 0x0a;
const BLANK = 0x20;
/** A file with a larger share of bytes above 127 or control characters is not text. */
const MAX_BINARY_SHARE = 0.4;

/** Tabs, line ends and form feeds, and the character that ended a text in DOS. */
const isAllowed = (byte: number): boolean => byte >= BLANK || (byte >= 0x09 && byte <= 0x0d) || byte === 0x1a;

/** Whether bytes are text: no control characters except tabs and line ends. In UTF-16, zeros are allowed too. */
export function isText(head: Buffer): boolean {
  const marked = markedEncoding(head);
  const encoding = marked ?? unmarkedUnicode(head);
  if (head.length < 2 || !encoding?.startsWith('utf-16')) return head.every(isAllowed);
  // Binary files that happen to start like UTF-16 soon have half of a surrogate pair.
  if (marked === undefined && !isWellFormed(head, encoding)) return false;
  return transcoded(head, encoding).every((byte) => byte === 0 || isAllowed(byte));
}

function isWellFormed(head: Buffer, encoding: string): boolean {
  const units = Buffer.from(head.subarray(0, head.length - (head.length % 2)));
  const text = (encoding === 'utf-16be' ? units.swap16() : units).toString('utf16le');
  // The head can end within a pair.
  return text.replace(/[\uD800-\uDBFF]$/, '').isWellFormed();
}

/** The error for a file that is text except for some control characters; undefined if it is something else. */
export function strayCharacter(head: Buffer, file: SafeText): DataError | undefined {
  const end = head.findLastIndex((byte) => byte !== 0) + 1;
  if (end === 0)
    return new DataError('DataMalformed', safe`${file} has only zero bytes. Copy it again: a copy was interrupted.`);
  const filled = head.subarray(0, end);
  const others = filled.filter((byte) => byte > 0x7f || !isAllowed(byte)).length;
  if (others > MAX_BINARY_SHARE * filled.length || !filled.includes(NEWLINE)) return undefined;
  const at = head.findIndex((byte) => !isAllowed(byte));
  const row = head.subarray(0, at).filter((byte) => byte === NEWLINE).length + 1;
  const fix =
    at >= end
      ? 'Copy it again: a copy was interrupted.'
      : 'Remove it. If it separates cells, replace it by a tab or a comma.';
  return new DataError(
    'DataMalformed',
    safe`Row ${row} of ${file} has the control character ${notData(codeOf(head[at] ?? 0))}. ${fix}`,
  );
}

const codeOf = (code: number): string => `0x${code.toString(16).padStart(2, '0')}`;

/**
 * Whether a text was decoded with a wrong encoding: it has C1 control characters, or replacement characters that its file does not have.
 * @param isValidText whether the file could be decoded
 */
export const isGarbled = (text: string, isValidText = false): boolean =>
  /[\u0080-\u009f]/.test(text) || (!isValidText && text.includes('\ufffd'));

/** Whether a cell has a control character. Tabs and line ends are allowed in quoted cells. */
export const hasControlCharacter = (text: string): boolean =>
  /\p{Cc}/u.test(text) && /\p{Cc}/u.test(text.replace(/[\t\n\r\v\f]/g, ''));

/** The start of a cell in quotes, for messages. */
export const quotedCell = (cell: string): SafeText => fromData(`"${escapeInvisible(cell.slice(0, 40))}"`);

/** Escapes control characters and invisible characters, for messages. */
export const escapeInvisible = (text: string): string =>
  text.replace(
    /[\p{Cc}\p{Cf}]/gu,
    (character) => `\\u${(character.codePointAt(0) ?? 0).toString(16).padStart(4, '0')}`,
  );
