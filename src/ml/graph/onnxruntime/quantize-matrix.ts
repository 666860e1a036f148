/** Makes the files that matrix-format.ts describes. The memory for that does not grow with the matrix. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { FLOAT_BYTES, readBytes, type StoredTensor } from '../stored-tensor.ts';
import { hadamardParts, int4Parts, int8Parts, type MatrixPart } from './matrix-format.ts';
import { RowQuantizer } from './quantize-rows.ts';

/** Rows that are converted at a time. They should fit into the processor's cache. */
const ROWS = 32;
/** A matrix is transposed in strips of about this size. */
const STRIP_BYTES = 64 * 2 ** 20;
/** The least factor of a column, as a share of their mean. */
const MIN_COLUMN = 1 / 16;

/** Writes at a position of a file. */
export type Write = (data: Uint8Array | Float32Array, position: number) => void;

export interface Conversion {
  readonly tensor: StoredTensor;
  /** Whether the stored matrix has one row for each input. */
  readonly isTransposed: boolean;
  readonly blockSize: number;
  readonly stripBytes?: number;
}

export async function writeInt8(conversion: Conversion, write: Write): Promise<void> {
  const { outputs, inputs, quantizer } = start(conversion);
  const parts = int8Parts(outputs, inputs, conversion.blockSize);
  for await (const [first, rows] of rowsOf(conversion)) {
    const result = quantizer.load(rows).int8(conversion.blockSize, 'uint8');
    for (const name of ['bytes', 'scales'] as const) write(result[name], positionOf(parts[name], first));
  }
}

export async function writeHadamardInt8(conversion: Conversion, write: Write): Promise<void> {
  const { outputs, inputs, quantizer } = start(conversion);
  const parts = hadamardParts(outputs, inputs);
  const width = Math.min(outputs, stripRows(conversion, inputs));
  const strip = new Uint8Array(inputs * width);
  for await (const [first, rows] of rowsOf(conversion)) {
    const { bytes, scales } = quantizer.load(rows).mix().int8(inputs, 'int8');
    const withInputStep = scales.map((scale) => scale / 127 / conversion.blockSize);
    write(withInputStep, positionOf(parts.scales, first));
    const column = first % width;
    transposeBytes(bytes, inputs, strip.subarray(column), width);
    const filled = column + scales.length;
    if (filled === outputs) write(strip, 0);
    else if (filled === width || first + scales.length === outputs)
      for (let at = 0; at < inputs; at++)
        write(strip.subarray(at * width, at * width + filled), at * outputs + first - column);
  }
  strip.buffer.transfer(0);
}

/** Columns of small weights often meet large inputs, and would be rounded to zero. So a first pass finds them, and they are enlarged. */
export async function writeInt4(conversion: Conversion, write: Write): Promise<void> {
  const { outputs, inputs, quantizer } = start(conversion);
  const parts = int4Parts(outputs, inputs, conversion.blockSize);
  // Reading from chunks hashes them, so a matrix of up to two strips is read only once.
  const rowBytes = inputs * FLOAT_BYTES[conversion.tensor.dtype];
  const kept = outputs <= 2 * stripRows(conversion, rowBytes) ? new Uint8Array(outputs * rowBytes) : undefined;
  for await (const [first, rows] of rowsOf(conversion)) {
    quantizer.load(rows).addSquares();
    kept?.set(rows, first * rowBytes);
  }
  const norms = quantizer.columns.map(Math.sqrt);
  const mean = norms.reduce((a, b) => a + b) / inputs || 1;
  quantizer.columns.set(norms.map((norm) => Math.min(1, Math.max(MIN_COLUMN, norm / mean))));
  write(quantizer.columns, parts.columns.offset);
  for await (const [first, rows] of kept ? piecesOf(kept, rowBytes) : rowsOf(conversion)) {
    const result = quantizer.load(rows).int4();
    for (const name of ['bytes', 'scales', 'zeros'] as const) write(result[name], positionOf(parts[name], first));
  }
  kept?.buffer.transfer(0);
}

function start({ tensor: { shape, dtype }, isTransposed, blockSize }: Conversion) {
  const [outputs = 0, inputs = 0] = isTransposed ? shape.toReversed() : shape;
  return { outputs, inputs, quantizer: new RowQuantizer(dtype, [Math.min(ROWS, outputs), inputs], blockSize) };
}

const positionOf = ({ offset, length, shape: [rows = 1] }: MatrixPart, row: number): number =>
  offset + row * (length / rows);

const stripRows = ({ stripBytes = STRIP_BYTES }: Conversion, rowBytes: number): number =>
  ROWS * Math.ceil(stripBytes / rowBytes / ROWS);

/** Up to ROWS rows in their stored type, which the next overwrite. */
type Pieces = AsyncIterable<readonly [first: number, rows: Uint8Array]>;

/** A row for each output. */
const rowsOf = (conversion: Conversion): Pieces =>
  conversion.isTransposed ? storedColumns(conversion) : storedRows(conversion.tensor);

async function* piecesOf(rows: Uint8Array, rowBytes: number, first = 0): Pieces {
  for (let at = 0; at * rowBytes < rows.length; at += ROWS) {
    yield [first + at, rows.subarray(at * rowBytes, (at + ROWS) * rowBytes)];
    await nextTurn();
  }
}

async function* storedRows(tensor: StoredTensor): Pieces {
  const [rows = 0, columns = 0] = tensor.shape;
  const rowBytes = columns * FLOAT_BYTES[tensor.dtype];
  const memory = new Uint8Array(Math.min(ROWS, rows) * rowBytes);
  for (let first = 0; first < rows; first += ROWS) {
    const piece = memory.subarray(0, (rows - first) * rowBytes);
    readBytes(tensor, first * rowBytes, piece);
    yield [first, piece];
    await nextTurn();
  }
}

/** Reads the matrix once for each strip. */
async function* storedColumns(conversion: Conversion): Pieces {
  const { shape, dtype } = conversion.tensor;
  const [rows = 0, columns = 0] = shape;
  const Numbers = dtype === 'float32' ? Int32Array : Int16Array;
  const columnBytes = rows * FLOAT_BYTES[dtype];
  const width = Math.min(columns, stripRows(conversion, columnBytes));
  const strip = new Numbers(width * rows);
  for (let left = 0; left < columns; left += width) {
    const count = Math.min(width, columns - left);
    for await (const [first, { buffer }] of storedRows(conversion.tensor)) {
      const [piece, height] = [new Numbers(buffer as ArrayBuffer), Math.min(ROWS, rows - first)];
      for (let column = 0; column < count; column++)
        for (let row = 0; row < height; row++)
          strip[column * rows + first + row] = piece[row * columns + left + column] ?? 0;
    }
    yield* piecesOf(new Uint8Array(strip.buffer, 0, count * columnBytes), columnBytes, left);
  }
  strip.buffer.transfer(0);
}

/** Moves squares of 4 by 4 bytes as four words. @param width of `from`, a multiple of 4 @param stride the width of `to` */
function transposeBytes(from: Uint8Array, width: number, to: Uint8Array, stride: number): void {
  const source = new DataView(from.buffer, from.byteOffset, from.length);
  const target = new DataView(to.buffer, to.byteOffset, to.length);
  const rows = from.length / width;
  const whole = rows & ~3;
  for (let column = 0; column < width; column += 4) {
    for (let row = 0; row < whole; row += 4) {
      const a = source.getInt32(row * width + column, true);
      const b = source.getInt32((row + 1) * width + column, true);
      const c = source.getInt32((row + 2) * width + column, true);
      const d = source.getInt32((row + 3) * width + column, true);
      const evenAB = (a & 0xff00ff) | ((b & 0xff00ff) << 8);
      const evenCD = (c & 0xff00ff) | ((d & 0xff00ff) << 8);
      const oddAB = ((a >> 8) & 0xff00ff) | (b & ~0xff00ff);
      const oddCD = ((c >> 8) & 0xff00ff) | (d & ~0xff00ff);
      const at = column * stride + row;
      target.setInt32(at, (evenAB & 0xffff) | (evenCD << 16), true);
      target.setInt32(at + stride, (oddAB & 0xffff) | (oddCD << 16), true);
      target.setInt32(at + 2 * stride, (evenAB >>> 16) | (evenCD & ~0xffff), true);
      target.setInt32(at + 3 * stride, (oddAB >>> 16) | (oddCD & ~0xffff), true);
    }
  }
  for (let row = whole; row < rows; row++)
    for (let column = 0; column < width; column++) to[column * stride + row] = from[row * width + column] ?? 0;
}
