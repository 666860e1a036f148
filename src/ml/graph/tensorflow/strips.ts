// Products by a matrix that is packed into strips of COLUMNS columns, [strips, rows, COLUMNS], so that it is read in order.
import {
  assemble,
  COLUMNS,
  i32,
  instantiate,
  loadMultiplyAdd,
  local,
  type Madd,
  maddOf,
  repeat,
  v128,
  type WasmMemory,
} from '../../simd/index.ts';

const BYTES = Float32Array.BYTES_PER_ELEMENT;
/** Rows of a tile. More rows need fewer loads. */
const ROWS = 6;
/** So many numbers of the left matrix stay in the processor's cache while all strips pass. */
const BLOCK = 65_536;
/** A single row waits for memory, which is faster with several strips at once. */
const STREAMS = 4;

/** c += a b, given by their positions in floats. `b` is packed, and `c` has all columns of its strips. */
export type MultiplyByStrips = (c: number, a: number, b: number, rows: number, inner: number, strips: number) => void;

/** Returns undefined if the processor lacks WebAssembly SIMD. */
export function loadMultiplyByStrips(memory: WasmMemory, isExact: boolean): MultiplyByStrips | undefined {
  // Strips need no scratch space.
  const tiles = loadMultiplyAdd(memory, 0, ROWS, isExact);
  const oneRow = instantiate(rowProgram(maddOf(isExact)), memory) as
    | ((...parameters: readonly number[]) => void)
    | undefined;
  if (tiles === undefined || oneRow === undefined) return undefined;
  return (c, a, b, rows, inner, strips) => {
    if (inner === 0) return;
    const [width, length] = [strips * COLUMNS, inner * COLUMNS];
    const tiled = rows - (rows % ROWS);
    const block = ROWS * Math.ceil(BLOCK / inner / ROWS);
    for (let row = 0; row < tiled; row += block) {
      const size = { rows: Math.min(block, tiled - row), inner, columns: COLUMNS };
      for (let strip = 0; strip < strips; strip++) {
        const into = { at: c + row * width + strip * COLUMNS, row: width };
        tiles(into, { at: a + row * inner, row: inner }, { at: b + strip * length, row: COLUMNS }, size);
      }
    }
    // Each stream is a long run of strips. One that is left over is all streams at once.
    const run = Math.floor(strips / STREAMS);
    for (let strip = 0; strip < strips && tiled < rows; strip += strip === run - 1 ? (STREAMS - 1) * run + 1 : 1) {
      const apart = strip < run ? run * BYTES : 0;
      for (let row = tiled; row < rows; row++) {
        const [intoC, fromA, fromB] = [c + row * width + strip * COLUMNS, a + row * inner, b + strip * length];
        oneRow(intoC * BYTES, apart * COLUMNS, fromA * BYTES, fromB * BYTES, apart * length, inner);
      }
    }
  };
}

/** Multiplies one row by STREAMS strips. Its parameters are addresses and strides in bytes, and the length of the row. */
function rowProgram(madd: Madd): Uint8Array<ArrayBuffer> {
  const [c, cStep, a, b, bStep, inner, factor] = [0, 1, 2, 3, 4, 5, 6] as const;
  const parts = Array.from({ length: (STREAMS * COLUMNS) / 4 }, (_, at) => {
    const stream = i32.const(Math.floor((4 * at) / COLUMNS));
    return {
      sum: factor + 1 + at,
      offset: ((4 * at) % COLUMNS) * BYTES,
      inC: i32.add(local.get(c), i32.mul(local.get(cStep), stream)),
      inB: i32.add(local.get(b), i32.mul(local.get(bStep), stream)),
    };
  });
  return assemble(
    { parameters: factor, integers: 0, vectors: 1 + parts.length },
    ...parts.map(({ sum, offset, inC }) => local.set(sum, v128.load(inC, offset))),
    repeat(
      inner,
      local.set(factor, v128.load32_splat(local.get(a), 0)),
      ...parts.map(({ sum, offset, inB }) =>
        local.set(sum, madd(local.get(factor), v128.load(inB, offset), local.get(sum))),
      ),
      local.set(a, i32.add(local.get(a), i32.const(BYTES))),
      local.set(b, i32.add(local.get(b), i32.const(COLUMNS * BYTES))),
    ),
    ...parts.map(({ sum, offset, inC }) => v128.store(inC, offset, local.get(sum))),
  );
}

/** Packs the rows from `first` on, of a matrix with this height and width, or the same numbers of its transpose. */
export function packRows(
  rows: Float32Array,
  first: number,
  [height = 0, width = 0]: readonly number[],
  isTransposed: boolean,
  into: Float32Array,
): void {
  for (let from = 0, row = first; from < rows.length; from += width, row++) {
    if (isTransposed) {
      const start = (row - (row % COLUMNS)) * width + (row % COLUMNS);
      for (let at = 0; at < width; at++) into[start + at * COLUMNS] = rows[from + at] as number;
    } else {
      for (let column = 0; column < width; column += COLUMNS) {
        const [start, count] = [column * height + row * COLUMNS, Math.min(COLUMNS, width - column)];
        for (let at = 0; at < count; at++) into[start + at] = rows[from + column + at] as number;
      }
    }
  }
}
