import { type Code, f32x4, i32, ifNonZero, type Local, local, programOf, repeat, v128 } from './wasm-code.ts';
import { loadProgram, type WasmMemory } from './wasm-engine.ts';

/** Rows and columns of the result that are computed together: as many as the registers of a processor hold. */
export const ROWS = 4;
export const COLUMNS = 8;

/** Products that are added up without a jump between them. */
const STEPS = 4;

const VECTORS = COLUMNS / 4;
const BYTES = Float32Array.BYTES_PER_ELEMENT;
const VECTOR_BYTES = 4 * BYTES;
const STRIP_BYTES = COLUMNS * BYTES;

/** A matrix in the memory, in numbers: where it starts, and how far apart its rows are. The numbers of a row are side by side. */
export interface Matrix {
  readonly at: number;
  readonly row: number;
}

/** A matrix whose rows are side by side. */
export interface Transposed {
  readonly at: number;
  readonly column: number;
}

/** How many products are summed up for each number of the result, and the size of that: multiples of ROWS and COLUMNS, above 0. */
export interface Size {
  readonly rows: number;
  readonly inner: number;
  readonly columns: number;
}

/** c += a b, for matrices of float32 numbers in one memory. */
export type MultiplyAdd = (c: Matrix, a: Matrix | Transposed, b: Matrix, size: Size) => void;

/**
 * The program of MultiplyAdd, made here since JavaScript itself has no vector instructions. Its parameters are addresses and distances in bytes,
 * and numbers of blocks.
 */
function program(isTransposed: boolean): Uint8Array<ArrayBuffer> {
  const [a, aStep, b, bRow, c, cRow, strip, rows, inner, blocks, rest, columns] = [
    0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11,
  ] as const;
  const parameters = 12;
  let last: Local = parameters;
  const several = (count: number): Local[] => Array.from({ length: count }, () => last++);
  const [rowsLeft, innerLeft, nextA, nextC] = several(4) as [Local, Local, Local, Local];
  const [fromB, intoStrip, isWide, source] = several(4) as [Local, Local, Local, Local];
  const fromA = several(isTransposed ? 1 : ROWS);
  const intoC = several(ROWS);
  const numbers = last - parameters;
  const factor = several(1)[0] as Local;
  const factors = several(VECTORS);
  const sums = Array.from({ length: ROWS }, () => several(VECTORS));
  const vectors = last - parameters - numbers;

  const move = (pointer: Local, distance: Code): Code => local.set(pointer, i32.add(local.get(pointer), distance));
  const each = (make: (row: number, vector: number) => Code): Code =>
    sums.flatMap((line, row) => line.flatMap((_, vector) => make(row, vector)));
  const sum = (row: number, vector: number): Local => sums[row]?.[vector] as Local;
  const place = (row: number): Code => local.get(intoC[row] as Local);

  const rowsOfBlock = [
    ...fromA.flatMap((from) => [
      ...local.set(from, local.get(nextA)),
      ...move(nextA, isTransposed ? i32.const(ROWS * BYTES) : local.get(aStep)),
    ]),
    ...intoC.flatMap((into) => [...local.set(into, local.get(nextC)), ...move(nextC, local.get(cRow))]),
  ];
  /** Adds up so many products. */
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
          local.set(
            sum(row, vector),
            f32x4.relaxed_madd(local.get(factor), local.get(other), local.get(sum(row, vector))),
          ),
        ),
      ]),
      ...(isTransposed ? move(fromA[0] as Local, local.get(aStep)) : []),
    ]),
    ...(isTransposed ? [] : fromA.flatMap((from) => move(from, i32.const(steps * BYTES)))),
    ...move(fromB, i32.const(steps * STRIP_BYTES)),
  ];
  // The rows of a wide `b` are so far apart that its blocks would not stay in the cache. So each is copied to one place first.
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
  return programOf(
    { parameters, numbers, vectors },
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
 * Undefined if this processor has no vector instructions.
 * @param strip position of free memory for COLUMNS columns of any `b`
 */
export function loadMultiplyAdd(memory: WasmMemory, strip: number): MultiplyAdd | undefined {
  const load = (isTransposed: boolean) =>
    loadProgram(program(isTransposed), memory) as ((...parameters: readonly number[]) => void) | undefined;
  const [upright, transposed] = [load(false), load(true)];
  if (upright === undefined || transposed === undefined) return undefined;
  return (c, a, b, { rows, inner, columns }) => {
    const [run, step] = 'column' in a ? [transposed, a.column] : [upright, a.row];
    const [fromA, fromB, intoC] = [a.at * BYTES, b.at * BYTES, c.at * BYTES];
    const [blocks, rest] = [Math.floor(inner / STEPS), inner % STEPS];
    const sizes = [rows / ROWS, inner, blocks, rest, columns / COLUMNS] as const;
    run(fromA, step * BYTES, fromB, b.row * BYTES, intoC, c.row * BYTES, strip * BYTES, ...sizes);
  };
}
