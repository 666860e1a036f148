/** Orders names, cuts lines, and decodes text files given by users: UTF-8 or UTF-16. Pure. */

/** Orders names with numbers in numeric order: flock-2 before flock-10. */
export const compareNames = (a: string, b: string): number => a.localeCompare(b, 'en', { numeric: true });

/** Whether the file starts with a UTF-16 byte order mark. No binary format that is accepted as data does. */
export const hasUtf16Mark = ([first, second]: Uint8Array): boolean =>
  (first === 0xfe && second === 0xff) || (first === 0xff && second === 0xfe);

/**
 * Decodes UTF-8, or UTF-16 as Windows programs write it, with or without a byte order mark. Every file read here starts
 * with an ASCII character, so a zero byte beside it reveals UTF-16, as in YAML 1.2.2, section 5.2.
 */
export function decodeText(bytes: Uint8Array): string {
  const [first, second] = bytes;
  const encoding =
    (first === 0xfe && second === 0xff) || (first === 0 && second !== 0)
      ? 'utf-16be'
      : (first === 0xff && second === 0xfe) || (first !== 0 && second === 0)
        ? 'utf-16le'
        : 'utf-8';
  // TextDecoder removes the byte order mark.
  return new TextDecoder(encoding).decode(bytes);
}

/** Cuts a line to `width` characters, ending in `…` if something was cut. */
export function cut(line: string, width: number): string {
  const characters = [...line];
  if (characters.length <= width) return line;
  return width < 1 ? '' : `${characters.slice(0, width - 1).join('')}…`;
}

/** Quotes a word for a shell where needed. */
export const quoted = (word: string): string =>
  /^[\w@%+=:,./~-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
