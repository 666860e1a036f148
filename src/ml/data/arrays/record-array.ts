import { elementsOf } from '../../../lib/codec/index.ts';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import type { ByteReader, ByteSource } from '../files/byte-source.ts';
import { unpackedFile } from '../files/unpacked-file.ts';
import { type SafeText, safe } from '../safe-text.ts';
import type { Element } from './elements.ts';

/** An array whose first dimension is the records. Its header has been read; the next byte of the reader is the first element. */
export interface RecordArray<E extends Element = Element> {
  readonly reader: ByteReader;
  readonly shape: readonly number[];
  /** Whether it is in Fortran order: the first elements of all records, then the second ones, and so on. */
  readonly isFortranOrder: boolean;
  readonly element: E;
  /** Name of the array or its file, for messages. */
  readonly name: SafeText;
}

/** Gets a view of elements, the index of the row's first element, and the row number. */
type Use = (view: DataView, at: number, row: number) => void;

/** Bytes that are read at once. */
const READ_BYTES = 256 * 1024;
/** Bytes that are transposed at once. */
const TRANSPOSE_BYTES = 32 * 1024 * 1024;

/** Calls `use` for each row, with its elements in C order. @throws DataError if the array is shorter or longer than its header says */
export async function eachRow(array: RecordArray, context: ReadContext, use: Use): Promise<void> {
  const [rows = 0, ...sides] = array.shape;
  const columns = elementsOf(sides);
  if (array.isFortranOrder && columns > 1 && rows > 1) return eachTransposed(array, rows, sides, context, use);
  const { reader, element, name } = array;
  const maxRows = Math.max(1, Math.floor(READ_BYTES / (columns * element.bytes)));
  for (let row = 0; row < rows; ) {
    const count = Math.min(maxRows, rows - row);
    const bytes = await reader.take(count * columns * element.bytes);
    if (bytes.length < count * columns * element.bytes) throw truncated(name);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    for (let i = 0; i < count; i++) use(view, i * columns, row++);
  }
  await checkEnd(array);
}

/** For an array in Fortran order: reads a part of each column and transposes them into rows. */
async function eachTransposed(
  array: RecordArray,
  rows: number,
  sides: readonly number[],
  context: ReadContext,
  use: Use,
): Promise<void> {
  const { bytes: size } = array.element;
  const places = cOrderIndexes(sides);
  const file = await unpackedFile(array.name, storedBytes(array, rows * places.length), context);
  try {
    const maxRows = Math.max(1, Math.floor(TRANSPOSE_BYTES / (places.length * size)));
    const transposed = Buffer.alloc(Math.min(maxRows, rows) * places.length * size);
    const view = new DataView(transposed.buffer, transposed.byteOffset, transposed.byteLength);
    for (let start = 0; start < rows; start += maxRows) {
      const count = Math.min(maxRows, rows - start);
      places.forEach((place, column) => {
        const piece = pieceOf(file.source, (column * rows + start) * size, count * size, array.name);
        scatter(piece, transposed, place, places.length, size);
      });
      for (let i = 0; i < count; i++) use(view, i * places.length, start + i);
    }
  } finally {
    file.close();
  }
}

/** For each element of a record in Fortran order, its index in C order. */
function cOrderIndexes(sides: readonly number[]): Uint32Array {
  const places = new Uint32Array(elementsOf(sides));
  for (let i = 0; i < places.length; i++) {
    let [rest, step, place] = [i, places.length, 0];
    for (const side of sides) {
      step /= side;
      place += (rest % side) * step;
      rest = Math.floor(rest / side);
    }
    places[i] = place;
  }
  return places;
}

function pieceOf(source: ByteSource, offset: number, length: number, name: SafeText): Buffer {
  const piece = source.read(offset, length);
  if (piece.length < length) throw truncated(name);
  return piece;
}

/** Copies the elements of a column into their rows. */
function scatter(piece: Buffer, into: Buffer, place: number, columns: number, size: number): void {
  for (let from = 0, to = place * size; from < piece.length; from += size, to += columns * size) {
    for (let i = 0; i < size; i++) into[to + i] = piece[from + i] as number;
  }
}

async function* storedBytes(array: RecordArray, count: number): AsyncGenerator<Buffer> {
  for (let left = count * array.element.bytes; left > 0; ) {
    const part = await array.reader.take(Math.min(left, READ_BYTES));
    if (part.length === 0) throw truncated(array.name);
    left -= part.length;
    yield part;
  }
  await checkEnd(array);
}

async function checkEnd({ reader, name }: RecordArray): Promise<void> {
  if ((await reader.take(1)).length === 0) return;
  throw new DataError('DataMalformed', safe`${name} is longer than its header says. Save it again.`);
}

export function truncated(file: SafeText): DataError {
  return new DataError(
    'DataTruncated',
    safe`${file} is incomplete: it is shorter than its header says. Save or copy it again.`,
  );
}
