/** Detects the encoding of a text, and converts it to UTF-8 with newlines. */

/** Encoding and line ends of a text. */
export interface TextFormat {
  /** As TextDecoder names it. */
  readonly encoding: string;
  /** Whether lines end with a carriage return alone. */
  readonly hasReturnsOnly: boolean;
  /** Whether the encoding is a guess. */
  readonly isAssumed: boolean;
}

const RETURN = 0x0d;
const NEWLINE = 0x0a;
/** What Windows programs in Western countries write if they do not write Unicode. */
const WESTERN = 'windows-1252';

/**
 * Detects the encoding and line ends of the text that starts with these bytes.
 * @param wanted the encoding that the spec sets; a byte order mark overrides it
 */
export function formOf(head: Buffer, wanted?: string): TextFormat {
  const marked = markedEncoding(head) ?? wanted ?? unmarkedUnicode(head);
  const encoding = marked ?? (isUtf8(head) ? 'utf-8' : WESTERN);
  const text = encoding.startsWith('utf-16') ? head.filter((byte) => byte !== 0) : head;
  const hasReturnsOnly = !text.includes(NEWLINE) && text.subarray(0, -1).includes(RETURN);
  return { encoding, hasReturnsOnly, isAssumed: marked === undefined && encoding === WESTERN };
}

/** The encoding according to the byte order mark. */
function markedEncoding([first, second, third]: Buffer): string | undefined {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  return first === 0xef && second === 0xbb && third === 0xbf ? 'utf-8' : undefined;
}

/** Detects UTF-16 without a byte order mark: tables start with ASCII characters, which have one zero byte each. */
function unmarkedUnicode(head: Buffer): string | undefined {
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
export async function* asUtf8(parts: AsyncIterable<Buffer>, form: TextFormat): AsyncGenerator<Buffer> {
  if (form.encoding === 'utf-8' && !form.hasReturnsOnly) return yield* withoutMark(parts);
  const decoder = new TextDecoder(form.encoding);
  const written = (text: string) => Buffer.from(form.hasReturnsOnly ? text.replaceAll('\r', '\n') : text);
  for await (const part of parts) yield written(decoder.decode(part, { stream: true }));
  yield written(decoder.decode());
}

async function* withoutMark(parts: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let isFirst = true;
  for await (const part of parts) {
    yield isFirst && markedEncoding(part) === 'utf-8' ? part.subarray(3) : part;
    isFirst = false;
  }
}
