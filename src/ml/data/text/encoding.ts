/** Detects the encoding of a text, and converts it to UTF-8 with newlines. */
import { isAscii, isUtf8 as isValidUtf8 } from 'node:buffer';

/** Encoding and line ends of a text. */
export interface TextFormat {
  /** As TextDecoder names it. */
  readonly encoding: string;
  /** Whether lines end with a carriage return alone. */
  readonly hasReturnsOnly: boolean;
  /** Whether the text starts with ASCII only, so that its first other characters show the encoding. */
  readonly isUndecided: boolean;
  /** Whether the text is not Unicode, and is assumed to be windows-1252. For an undecided text, reading it sets this. */
  isAssumed: boolean;
  /** Set when reading meets bytes that are not valid in the encoding. */
  isDamaged?: boolean;
}

const RETURN = 0x0d;
const NEWLINE = 0x0a;
/** What Windows programs in Western countries write if they do not write Unicode. */
export const WESTERN = 'windows-1252';
/** Bytes from the first non-ASCII one on that decide the encoding of an undecided text. */
const DECIDING_BYTES = 256 * 1024;

/**
 * Detects the encoding and line ends of the text that starts with these bytes.
 * @param wanted the encoding that the spec sets; a byte order mark overrides it
 */
export function formOf(head: Buffer, wanted?: string): TextFormat {
  const marked = markedEncoding(head) ?? wanted ?? unmarkedUnicode(head);
  const encoding = marked ?? (isUtf8(head) ? 'utf-8' : WESTERN);
  const text = encoding.startsWith('utf-16') ? transcoded(head, encoding) : head;
  const hasReturnsOnly =
    text.subarray(0, -1).includes(RETURN) && (!text.includes(NEWLINE) || hasQuotedNewlinesOnly(text));
  // The last bytes may be the start of a character.
  const isUndecided = marked === undefined && encoding === 'utf-8' && isAscii(head.subarray(0, -3));
  return { encoding, hasReturnsOnly, isUndecided, isAssumed: marked === undefined && encoding === WESTERN };
}

/** The start of a text as UTF-8. In UTF-16, a byte of a letter can look like a control character, as both of "Њ" (04 0A) do. */
export const transcoded = (head: Buffer, encoding: string): Buffer =>
  Buffer.from(new TextDecoder(encoding).decode(head, { stream: true }));

/** Whether lines end with carriage returns, and newlines are only in quoted cells. Excel for the Mac saves texts this way. */
function hasQuotedNewlinesOnly(text: Uint8Array): boolean {
  const unquoted = Buffer.from(text)
    .toString('latin1')
    .replace(/"[^"]*("|$)/g, '');
  return !unquoted.includes('\n') && unquoted.slice(0, -1).includes('\r');
}

/** The encoding according to the byte order mark. */
export function markedEncoding([first, second, third]: Buffer): string | undefined {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  return first === 0xef && second === 0xbb && third === 0xbf ? 'utf-8' : undefined;
}

/** Detects UTF-16 without a byte order mark: tables start with ASCII characters, which have one zero byte each. */
export function unmarkedUnicode(head: Buffer): string | undefined {
  const [first, second] = head;
  if (first === 0 && second !== 0) return 'utf-16be';
  return second === 0 && first !== 0 ? 'utf-16le' : undefined;
}

/**
 * Whether bytes are UTF-8. The last character may be incomplete. A few damaged characters among others are accepted, since in other
 * encodings hardly any letter with an accent looks like UTF-8.
 */
function isUtf8(head: Buffer): boolean {
  const text = new TextDecoder('utf-8').decode(head, { stream: true });
  const others = text.match(/[^\0-\x7f]/gu) ?? [];
  const damaged = others.filter((character) => character === '\uFFFD').length;
  return damaged === 0 || damaged * 2 < others.length;
}

/** Converts a text to UTF-8 without a byte order mark, and lone carriage returns to newlines. */
export async function* asUtf8(stored: AsyncIterable<Buffer>, form: TextFormat): AsyncGenerator<Buffer> {
  const parts = form.isUndecided ? decidedLater(stored, form) : stored;
  if (form.encoding === 'utf-8' && !form.hasReturnsOnly) return yield* withoutMark(parts);
  const decoder = new TextDecoder(form.encoding);
  const written = (text: string): Buffer => {
    if (text.includes('\uFFFD') && !form.encoding.startsWith('utf-16')) form.isDamaged = true;
    return Buffer.from(form.hasReturnsOnly ? text.replaceAll('\r', '\n') : text);
  };
  for await (const part of parts) yield written(decoder.decode(part, { stream: true }));
  yield written(decoder.decode());
}

/** Decodes whole characters that {@link asUtf8} has returned, and notes in `form` if they are not valid. */
export function decoded(bytes: Buffer, form: Pick<TextFormat, 'isDamaged'>, from = 0, to = bytes.length): string {
  const text = bytes.toString('utf8', from, to);
  if (text.includes('\uFFFD') && !isValidUtf8(bytes.subarray(from, to))) form.isDamaged = true;
  return text;
}

/** Converts an undecided text to UTF-8. The result does not depend on how the text is split into parts. */
async function* decidedLater(parts: AsyncIterable<Buffer>, form: TextFormat): AsyncGenerator<Buffer> {
  const western = new TextDecoder(WESTERN);
  const held: Buffer[] = [];
  let [heldBytes, isDecided] = [0, false];
  const converted = (part: Buffer) => (form.isAssumed ? Buffer.from(western.decode(part, { stream: true })) : part);
  const decide = (): Buffer => {
    const bytes = Buffer.concat(held.splice(0));
    isDecided = true;
    form.isAssumed = !isUtf8(bytes.subarray(0, DECIDING_BYTES));
    return converted(bytes);
  };
  for await (const part of parts) {
    if (isDecided) yield converted(part);
    else if (heldBytes === 0 && isAscii(part)) yield part;
    else {
      const start = heldBytes === 0 ? part.findIndex((byte) => byte > 0x7f) : 0;
      if (start > 0) yield part.subarray(0, start);
      held.push(part.subarray(start));
      heldBytes += part.length - start;
      if (heldBytes >= DECIDING_BYTES) yield decide();
    }
  }
  if (held.length > 0) yield decide();
}

async function* withoutMark(parts: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let isFirst = true;
  for await (const part of parts) {
    yield isFirst && markedEncoding(part) === 'utf-8' ? part.subarray(3) : part;
    isFirst = false;
  }
}
