import { plain } from './checked.ts';
import { type Hole, piecesOf } from './parts.ts';

const FLOAT64 = 0xfb;
/** A whole number below this is its own first byte. From here on, that byte says that 1, 2, 4 or 8 more follow. */
const DIRECT = 24;

/** What stands in the holes of a template, each kind in the order of the encoding. */
export interface Filling {
  readonly numbers: readonly number[];
  /** Where each byte string begins. */
  readonly offsets: readonly number[];
}

/**
 * The DAG-CBOR of a value that is sent many times, with holes for what changes. Writing or recognising it builds no objects, and takes
 * a small share of the time of `encode` or `decodeChecked`.
 *
 *     const template = new Template({ v: 1, age: new Hole('number'), data: new Hole(3) });
 *     const { bytes, offsets } = template.write([17]); // as encode({ v: 1, age: 17, data: new Uint8Array(3) })
 *     template.match(bytes); // { numbers: [17], offsets }
 *
 * Holes count in the order of the encoding, in which shorter keys come first, and keys of one length follow the alphabet.
 */
export class Template {
  /** Each hole, and the bytes before it. */
  readonly #steps: { readonly fixed: Uint8Array; readonly hole: Hole['holds'] }[] = [];
  readonly #end: Uint8Array;
  /** Without the numbers. */
  readonly #length: number;

  constructor(value: unknown) {
    let fixed: Uint8Array[] = [];
    for (const piece of piecesOf(value)) {
      if (piece instanceof Uint8Array) fixed.push(piece);
      else {
        this.#steps.push({ fixed: new Uint8Array(Buffer.concat(fixed)), hole: piece.holds });
        fixed = [];
      }
    }
    this.#end = new Uint8Array(Buffer.concat(fixed));
    this.#length = this.#steps.reduce(
      (sum, step) => sum + step.fixed.length + (step.hole === 'number' ? 0 : step.hole),
      this.#end.length,
    );
  }

  /**
   * Encodes the value into memory of its own. Its byte strings are zeros, for the caller to fill.
   * @returns undefined if a number is negative or not finite
   */
  write(numbers: readonly number[]): ({ readonly bytes: Uint8Array } & Pick<Filling, 'offsets'>) | undefined {
    let length = this.#length;
    for (const number of numbers) {
      if (!(number >= 0 && Number.isFinite(number))) return undefined;
      length += sizeOf(number);
    }
    const bytes = new Uint8Array(length);
    const view = new DataView(bytes.buffer);
    const offsets: number[] = [];
    let at = 0;
    let next = 0;
    for (const { fixed, hole } of this.#steps) {
      bytes.set(fixed, at);
      at += fixed.length;
      if (hole === 'number') at += writeNumber(view, at, numbers[next++] as number);
      else {
        offsets.push(at);
        at += hole;
      }
    }
    bytes.set(this.#end, at);
    return { bytes, offsets };
  }

  /** Reads untrusted bytes. Undefined unless {@link Template.write} gives exactly these, apart from the content of byte strings. */
  match(given: Uint8Array): Filling | undefined {
    const bytes = plain(given);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const numbers: number[] = [];
    const offsets: number[] = [];
    let at = 0;
    for (const { fixed, hole } of this.#steps) {
      if (!hasAt(bytes, at, fixed)) return undefined;
      at += fixed.length;
      if (hole === 'number') {
        const number = readNumber(view, at);
        if (number === undefined) return undefined;
        numbers.push(number);
        at += sizeOf(number);
      } else {
        offsets.push(at);
        at += hole;
      }
    }
    return at + this.#end.length === bytes.length && hasAt(bytes, at, this.#end) ? { numbers, offsets } : undefined;
  }
}

function hasAt(bytes: Uint8Array, at: number, wanted: Uint8Array): boolean {
  const { length } = wanted;
  if (at + length > bytes.length) return false;
  for (let i = 0; i < length; i++) if (bytes[at + i] !== wanted[i]) return false;
  return true;
}

/** The bytes of a number that is not negative. A whole one takes as few as possible, and any other is a float64. */
function sizeOf(number: number): number {
  if (!Number.isSafeInteger(number) || number >= 2 ** 32) return 9;
  if (number < DIRECT) return 1;
  if (number < 2 ** 8) return 2;
  return number < 2 ** 16 ? 3 : 5;
}

function firstByteOf(number: number): number {
  if (!Number.isSafeInteger(number)) return FLOAT64;
  return number < DIRECT ? number : DIRECT + Math.log2(sizeOf(number) - 1);
}

/** @returns its size */
function writeNumber(view: DataView, at: number, number: number): number {
  const [first, size] = [firstByteOf(number), sizeOf(number)];
  view.setUint8(at, first);
  if (first === FLOAT64) view.setFloat64(at + 1, number);
  else
    for (let i = size - 1, rest = number; i > 0; i--, rest = Math.floor(rest / 256)) view.setUint8(at + i, rest % 256);
  return size;
}

/** Undefined for anything that `writeNumber` would not have written. */
function readNumber(view: DataView, at: number): number | undefined {
  if (at >= view.byteLength) return undefined;
  const first = view.getUint8(at);
  if (first < DIRECT) return first;
  if (first !== FLOAT64 && first > DIRECT + 3) return undefined;
  const following = first === FLOAT64 ? 8 : 1 << (first - DIRECT);
  if (at + following >= view.byteLength) return undefined;
  let number = 0;
  if (first === FLOAT64) number = view.getFloat64(at + 1);
  else for (let i = 1; i <= following; i++) number = number * 256 + view.getUint8(at + i);
  return number >= 0 && Number.isFinite(number) && firstByteOf(number) === first ? number : undefined;
}
