import { DataError } from '../errors.ts';
import type { ByteReader } from '../files/byte-source.ts';
import { fromData, notData, type SafeText, safe } from '../safe-text.ts';
import { type Element, numbersOf, textsOf } from './elements.ts';
import { truncated } from './record-array.ts';

/** Header of a NumPy array file (https://numpy.org/doc/stable/reference/generated/numpy.lib.format.html). */
export interface NpyHeader {
  readonly shape: readonly number[];
  /** Whether it is in Fortran order. */
  readonly isFortranOrder: boolean;
  readonly element: Element;
}

const MAGIC = Buffer.from('\x93NUMPY', 'latin1');
const MAX_HEADER_BYTES = 64 * 1024;
const MAX_DIMENSIONS = 8;

/** Whether a file starts like a NumPy array file. */
export const isNpy = (head: Buffer): boolean => head.subarray(0, MAGIC.length).equals(MAGIC);

/**
 * Reads the header of an array file. The next byte of the reader is then the first element.
 * @throws DataError if it is not an array of numbers or strings
 */
export async function readNpyHeader(reader: ByteReader, file: SafeText): Promise<NpyHeader> {
  const start = await reader.take(8);
  if (!isNpy(start)) {
    throw new DataError(
      'DataFormatUnknown',
      safe`${file} is not a NumPy array file. Write it with numpy.save or numpy.savez.`,
    );
  }
  const version = start[6];
  if (version === undefined || version < 1 || version > 3) {
    throw new DataError(
      'DataFormatUnknown',
      safe`${file} has version ${version} of the array format, but only versions 1 to 3 can be read.`,
    );
  }
  const sizeBytes = version === 1 ? 2 : 4;
  const sized = await reader.take(sizeBytes);
  if (sized.length < sizeBytes) throw truncated(file);
  const length = sizeBytes === 2 ? sized.readUInt16LE() : sized.readUInt32LE();
  if (length > MAX_HEADER_BYTES) throw malformed(file, safe`its header has ${length} bytes`);
  const text = (await reader.take(length)).toString('latin1');
  if (text.length < length) throw truncated(file);
  return headerOf(text, file);
}

function headerOf(text: string, file: SafeText): NpyHeader {
  const order = /'fortran_order':\s*(True|False)/.exec(text)?.[1];
  const sides = /'shape':\s*\(([0-9,\sL]*)\)/.exec(text)?.[1];
  const described = /'descr':\s*'([^']{1,16})'/.exec(text)?.[1];
  if (described === undefined && /'descr':\s*\[/.test(text)) {
    throw malformed(file, safe`its records have named fields: save the columns as one array of numbers`);
  }
  if (order === undefined || sides === undefined || described === undefined) {
    throw malformed(file, safe`its header has no descr, fortran_order and shape`);
  }
  const shape = sides.split(',').map((side) => side.trim().replace(/L$/, ''));
  if (shape.at(-1) === '') shape.pop();
  const numbers = shape.map(Number);
  if (shape.includes('') || numbers.length > MAX_DIMENSIONS || !numbers.every(Number.isSafeInteger)) {
    throw malformed(file, safe`its shape is (${fromData(sides.slice(0, 80))})`);
  }
  return { shape: numbers, isFortranOrder: order === 'True', element: elementOf(described, file) };
}

function elementOf(descr: string, file: SafeText): Element {
  const [, order, type = '', length = ''] = /^([<>|=]?)([a-zA-Z])([0-9]{0,9})(\[.*)?$/.exec(descr) ?? [];
  const isLittleEndian = order !== '>';
  const element =
    type === 'U' || type === 'S'
      ? textsOf(type, Number(length), isLittleEndian)
      : numbersOf(`${type}${length}`, isLittleEndian);
  if (element === undefined) throw malformed(file, safe`its values are ${notData(ADVICE[type] ?? otherType(descr))}`);
  return element;
}

/** The problem and the fix for types that cannot be read. */
const ADVICE: Readonly<Record<string, string>> = {
  O: 'Python objects: save x.astype("float32"), and names of classes as y.astype(str)',
  M: 'dates: save x.astype("datetime64[s]").astype("int64")',
  m: 'durations: save x.astype("timedelta64[s]").astype("int64")',
  c: 'complex numbers: save the real and imaginary parts as separate columns',
  U: 'strings that are too long for labels',
  S: 'strings that are too long for labels',
};

const otherType = (descr: string): SafeText =>
  safe`of type ${fromData(descr.slice(0, 16))}, but only bool, int8 to int64, uint8 to uint64 and float16 to float64 can be read: save x.astype("float32")`;

const malformed = (file: SafeText, why: SafeText): DataError =>
  new DataError('DataMalformed', safe`${file} cannot be read: ${why}.`);
