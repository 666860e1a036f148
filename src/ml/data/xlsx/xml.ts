/** Reads the XML files in a workbook as streams. A whole sheet can be larger than the heap. */
import { decode, Parser } from 'saxen';
import { errorMessage } from '../../../lib/base/index.ts';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import type { ByteSource } from '../files/byte-source.ts';
import { zipEntries } from '../files/zip.ts';
import { fromData, type SafeText, safe } from '../safe-text.ts';
import { shownName } from '../typed/typed-table.ts';

/** The value of an attribute, by its name without a prefix. */
export type Attribute = (name: string) => string | undefined;

/** Names of elements are given without their prefix. */
export interface XmlListener {
  open(name: string, attribute: Attribute): void;
  close?(name: string): void;
  text?(text: string): void;
}

/** Excel allows 32767 characters in a cell. */
export const MAX_TEXT_CHARACTERS = 1024 * 1024;
const MAX_DEPTH = 64;

const localName = (name: string): string => name.slice(name.indexOf(':') + 1);

/** Like `decode`, which cuts characters such as emoji to 16 bits. */
const decoded = (text: string): string =>
  decode(text.replace(/&#(x[\da-f]{5}|\d{5,6});/gi, (_, code: string) => String.fromCodePoint(Number(`0${code}`))));

/** Parses a file of the workbook, and yields after each part of it. A file that is missing is empty. @throws DataError */
export async function* xmlParts(
  source: ByteSource,
  path: string,
  listener: XmlListener,
  { limits }: ReadContext,
): AsyncGenerator<void> {
  let depth = 0;
  /** Characters since the last tag, which the parser holds. */
  let pending = 0;
  const parser = new Parser()
    .on('openTag', (name, attributes) => {
      pending = 0;
      if (++depth > MAX_DEPTH) throw new Error('its XML is nested too deeply');
      listener.open(localName(name), (wanted) => {
        const all = attributes() || {};
        // Only the attribute for relationships has a prefix.
        const key = wanted === 'id' ? Object.keys(all).find((one) => localName(one) === wanted) : wanted;
        const value = all[key ?? wanted];
        return value?.includes('&') ? decoded(value) : value;
      });
    })
    .on('closeTag', (name) => {
      depth--;
      listener.close?.(localName(name));
    })
    .on('text', (text) => listener.text?.(text.includes('&') ? decoded(text) : text))
    .on('cdata', (text) => listener.text?.(text));
  const utf8 = new TextDecoder();
  try {
    for await (const entry of zipEntries(source, limits)) {
      if (entry.path.toLowerCase() !== path.toLowerCase()) continue;
      for await (const part of entry.bytes()) {
        for (let at = 0; at < part.length; at += PART_BYTES) {
          pending += Math.min(PART_BYTES, part.length - at);
          if (pending > MAX_TEXT_CHARACTERS) throw new Error('a text is too long');
          parser.write(utf8.decode(part.subarray(at, at + PART_BYTES), { stream: true }));
          yield;
        }
      }
      parser.end();
      return;
    }
  } catch (error) {
    throw damaged(error, source.name);
  }
}

const PART_BYTES = 16 * 1024;

/** Parses a whole file of the workbook. @throws DataError */
export async function readXml(...options: Parameters<typeof xmlParts>): Promise<void> {
  for await (const _ of xmlParts(...options));
}

function damaged(error: unknown, file: SafeText): DataError {
  if (error instanceof DataError) return error;
  return new DataError(
    'DataMalformed',
    safe`${file} is a damaged Excel workbook (${fromData(shownName(errorMessage(error)))}). Save or copy it again.`,
    { cause: error },
  );
}

/** Collects the text of a string, without the reading aids of Japanese texts. */
export class RichText {
  #text = '';
  #isInText = false;
  #isPhonetic = false;

  /** To be called when an element starts or ends. */
  mark(name: string, isOpen: boolean): void {
    if (name === 't' || name === 'v') this.#isInText = isOpen;
    else if (name === 'rPh') this.#isPhonetic = isOpen;
  }

  add(text: string): void {
    if (this.#isInText && !this.#isPhonetic) this.#text += text;
    if (this.#text.length > MAX_TEXT_CHARACTERS) throw new Error('a text is too long');
  }

  /** The text since the last call. Excel writes control characters as in `_x000D_`. */
  take(): string {
    const text = this.#text;
    this.#text = '';
    if (!text.includes('_x')) return text;
    return text.replace(/_x([\dA-F]{4})_/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)));
  }
}
