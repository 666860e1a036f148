/** Reads a number; `at` is its index. */
type Get = (view: DataView, at: number) => number;

/** Numbers in an array file. */
export interface NumberElement {
  readonly kind: 'number';
  readonly bytes: number;
  /** Whether they are unsigned bytes. */
  readonly isByte: boolean;
  /** Whether the type has numbers that are not exact as float32. */
  readonly isWide: boolean;
  readonly get: Get;
}

/** Strings of a fixed length, padded with zeros. */
export interface TextElement {
  readonly kind: 'text';
  readonly bytes: number;
  readonly get: (view: DataView, at: number) => string;
}

export type Element = NumberElement | TextElement;

const GETTERS: Readonly<Record<string, (isLittleEndian: boolean) => Get>> = {
  b1: () => (view, at) => (view.getUint8(at) === 0 ? 0 : 1),
  i1: () => (view, at) => view.getInt8(at),
  u1: () => (view, at) => view.getUint8(at),
  i2: (little) => (view, at) => view.getInt16(2 * at, little),
  u2: (little) => (view, at) => view.getUint16(2 * at, little),
  i4: (little) => (view, at) => view.getInt32(4 * at, little),
  u4: (little) => (view, at) => view.getUint32(4 * at, little),
  i8: (little) => (view, at) => Number(view.getBigInt64(8 * at, little)),
  u8: (little) => (view, at) => Number(view.getBigUint64(8 * at, little)),
  f2: (little) => (view, at) => view.getFloat16(2 * at, little),
  f4: (little) => (view, at) => view.getFloat32(4 * at, little),
  f8: (little) => (view, at) => view.getFloat64(8 * at, little),
};
const WIDE = new Set(['i4', 'u4', 'i8', 'u8', 'f8']);
/** Maximum number of characters in a label. */
const MAX_CHARACTERS = 4096;
/** Bytes of a character in NumPy's type U. */
const CHARACTER_BYTES = 4;

/** The reader for a NumPy dtype without byte order, such as `f4` or `u1`; undefined for an unknown type. */
export function numbersOf(type: string, isLittleEndian: boolean): NumberElement | undefined {
  const get = Object.hasOwn(GETTERS, type) ? GETTERS[type]?.(isLittleEndian) : undefined;
  if (get === undefined) return undefined;
  return { kind: 'number', bytes: Number(type[1]), isByte: type === 'u1', isWide: WIDE.has(type), get };
}

/** Strings of up to `length` characters, `U` as Unicode and `S` as bytes; undefined if they are too long for labels. */
export function textsOf(type: 'U' | 'S', length: number, isLittleEndian: boolean): TextElement | undefined {
  if (length < 1 || length > MAX_CHARACTERS) return undefined;
  if (type === 'S') {
    return {
      kind: 'text',
      bytes: length,
      get(view, at) {
        const stored = Buffer.from(view.buffer, view.byteOffset + at * length, length);
        const end = stored.indexOf(0);
        return stored.toString('utf8', 0, end < 0 ? length : end);
      },
    };
  }
  const bytes = CHARACTER_BYTES * length;
  return {
    kind: 'text',
    bytes,
    get(view, at) {
      let text = '';
      for (let start = at * bytes, i = 0; i < length; i++) {
        const character = view.getUint32(start + CHARACTER_BYTES * i, isLittleEndian);
        if (character === 0) break;
        text += character > 0x10ffff ? '\uFFFD' : String.fromCodePoint(character);
      }
      return text;
    },
  };
}
