import {
  assemble,
  type Code,
  i32,
  ifNonZero,
  type Local,
  local,
  type Madd,
  maddOf,
  repeat,
  v128,
} from './wasm-code.ts';
import { instantiate, type WasmMemory } from './wasm-engine.ts';

/** The tile of the result that is computed at once. It fits into the processor's registers. */
export const ROWS = 4;
export const COLUMNS = 8;

/** The unroll factor of the inner loop. */
const STEPS = 4;

const VECTORS = COLUMNS / 4;
const BYTES = Float32Array.BYTES_PER_ELEMENT;
const VECTOR_BYTES = 4 * BYTES;
const STRIP_BYTES = COLUMNS * BYTES;

/** A row-major matrix: its position and its row stride, in floats. */
export interface Matrix {
  readonly at: number;
  readonly row: number;
}

/** A column-major matrix: its position and its column stride, in floats. */
export interface Transposed {
  readonly at: number;
  readonly column: number;
}

/** The dimensions of a matrix product, all above 0. `rows` and `columns` are multiples of ROWS and COLUMNS. */
export interface Size {
  readonly rows: number;
  readonly inner: number;
  readonly columns: number;
}

/** c += a b (GEMM), for float32 matrices in one memory. */
export type MultiplyAdd = (c: Matrix, a: Matrix | Transposed, b: Matrix, size: Size) => void;

/** Assembles the GEMM kernel. Its parameters are addresses and strides in bytes, and counts of tiles. */
function program(isTransposed: boolean, tileRows: number, madd: Madd): Uint8Array<ArrayBuffer> {
  const [a, aStep, b, bRow, c, cRow, strip, rows, inner, blocks, rest, columns] = [
    0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11,
  ] as const;
  const parameters = 12;
  let last: Local = parameters;
  const several = (count: number): Local[] => Array.from({ length: count }, () => last++);
  const [rowsLeft, innerLeft, nextA, nextC] = several(4) as [Local, Local, Local, Local];
  const [fromB, intoStrip, isWide, source] = several(4) as [Local, Local, Local, Local];
  const fromA = several(isTransposed ? 1 : tileRows);
  const intoC = several(tileRows);
  const integers = last - parameters;
  const factor = several(1)[0] as Local;
  const factors = several(VECTORS);
  const sums = Array.from({ length: tileRows }, () => several(VECTORS));
  const vectors = last - parameters - integers;

  const move = (pointer: Local, distance: Code): Code => local.set(pointer, i32.add(local.get(pointer), distance));
  const each = (make: (row: number, vector: number) => Code): Code =>
    sums.flatMap((line, row) => line.flatMap((_, vector) => make(row, vector)));
  const sum = (row: number, vector: number): Local => sums[row]?.[vector] as Local;
  const place = (row: number): Code => local.get(intoC[row] as Local);

  const rowsOfBlock = [
    ...fromA.flatMap((from) => [
      ...local.set(from, local.get(nextA)),
      ...move(nextA, isTransposed ? i32.const(tileRows * BYTES) : local.get(aStep)),
    ]),
    ...intoC.flatMap((into) => [...local.set(into, local.get(nextC)), ...move(nextC, local.get(cRow))]),
  ];
  /** Accumulates `steps` products. */
  const multiplyAdd = (steps: number): Code => [
    ...[...Array(steps).keys()].flatMap((step) => [
      ...factors.flatMap((into, vector) =>
        local.set(into, v128.load(local.get(fromB), step * STRIP_BYTES + vector * VECTOR_BYTES)),
      ),
      ...sums.flatMap((_, row) => [
        ...local.set(
          factor,
          v128.load32_splat(local.get(fromA[isTransposed ? 0 : row] as Local), (isTransposed ? row : step) * BYTES),
        ),
        ...factors.flatMap((other, vector) =>
          local.set(sum(row, vector), madd(local.get(factor), local.get(other), local.get(sum(row, vector)))),
        ),
      ]),
      ...(isTransposed ? move(fromA[0] as Local, local.get(aStep)) : []),
    ]),
    ...(isTransposed ? [] : fromA.flatMap((from) => move(from, i32.const(steps * BYTES)))),
    ...move(fromB, i32.const(steps * STRIP_BYTES)),
  ];
  // The rows of a wide `b` are too far apart to stay in the cache, so each strip is first packed into a contiguous buffer.
  const copyStrip = [
    ...local.set(source, local.get(strip)),
    ...local.set(fromB, local.get(b)),
    ...local.set(intoStrip, local.get(strip)),
    ...local.set(innerLeft, local.get(inner)),
    ...repeat(
      innerLeft,
      factors.flatMap((_, vector) =>
        v128.store(local.get(intoStrip), vector * VECTOR_BYTES, v128.load(local.get(fromB), vector * VECTOR_BYTES)),
      ),
      move(fromB, local.get(bRow)),
      move(intoStrip, i32.const(STRIP_BYTES)),
    ),
  ];
  return assemble(
    { parameters, integers, vectors },
    repeat(
      columns,
      local.set(source, local.get(b)),
      local.set(isWide, i32.add(local.get(bRow), i32.const(-STRIP_BYTES))),
      ifNonZero(isWide, copyStrip),
      local.set(nextA, local.get(a)),
      local.set(nextC, local.get(c)),
      local.set(rowsLeft, local.get(rows)),
      repeat(
        rowsLeft,
        rowsOfBlock,
        each((row, vector) => local.set(sum(row, vector), v128.load(place(row), vector * VECTOR_BYTES))),
        local.set(fromB, local.get(source)),
        local.set(innerLeft, local.get(blocks)),
        ifNonZero(innerLeft, repeat(innerLeft, multiplyAdd(STEPS))),
        local.set(innerLeft, local.get(rest)),
        ifNonZero(innerLeft, repeat(innerLeft, multiplyAdd(1))),
        each((row, vector) => v128.store(place(row), vector * VECTOR_BYTES, local.get(sum(row, vector)))),
      ),
      move(b, i32.const(STRIP_BYTES)),
      move(c, i32.const(STRIP_BYTES)),
    ),
  );
}

/**
 * Returns undefined if the processor lacks WebAssembly SIMD.
 * @param strip position of scratch space for COLUMNS columns of any `b`
 * @param tileRows replaces ROWS. At most 6 fit into the registers of x64
 * @param isExact whether the results have the same bits on every processor
 */
export function loadMultiplyAdd(
  memory: WasmMemory,
  strip: number,
  tileRows = ROWS,
  isExact = false,
): MultiplyAdd | undefined {
  const load = (isTransposed: boolean) =>
    instantiate(program(isTransposed, tileRows, maddOf(isExact)), memory) as
      | ((...parameters: readonly number[]) => void)
      | undefined;
  const [upright, transposed] = [load(false), load(true)];
  if (upright === undefined || transposed === undefined) return undefined;
  return (c, a, b, { rows, inner, columns }) => {
    const [run, step] = 'column' in a ? [transposed, a.column] : [upright, a.row];
    const [fromA, fromB, intoC] = [a.at * BYTES, b.at * BYTES, c.at * BYTES];
    const [blocks, rest] = [Math.floor(inner / STEPS), inner % STEPS];
    const sizes = [rows / tileRows, inner, blocks, rest, columns / COLUMNS] as const;
    run(fromA, step * BYTES, fromB, b.row * BYTES, intoC, c.row * BYTES, strip * BYTES, ...sizes);
  };
}
