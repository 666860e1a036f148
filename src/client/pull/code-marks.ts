/** Reads the tensor in which the Python package marks what the sites have changed. See python/murmuration/merging.py. */
import {
  bytesOfShapes,
  fromLittleEndian,
  littleEndian,
  PIECE_BYTES,
  pieceReader,
  type TensorShape,
  type TensorStream,
} from '../../lib/codec/index.ts';

const MARKS = 'murmuration.marks';
const COLUMNS = 4;
/** Rounding in a secure sum stays below this. */
const ROUNDING = Math.fround(1e-5);

/** @param all sorted by name. It is read several times @returns those that are the same for all sites, and whether sites have constants of their own besides */
export async function commonTensors(
  all: TensorStream,
): Promise<{ readonly common: TensorStream; readonly hasOwn: boolean }> {
  if (!all.shapes.some(({ name }) => name === MARKS)) return { common: all, hasOwn: false };
  const marks: number[] = [];
  for await (const { tensor, numbers } of blocksOf(all))
    if (tensor.name === MARKS) for (const mark of numbers) marks.push(mark);
    else if (marks.length > 0) break;
  const others = all.shapes.filter(({ name }) => name !== MARKS);
  const kept = new Map(
    others.flatMap((tensor, row) => {
      const [isChanged, isOwn, isInteger, isFlag] = marks
        .slice(COLUMNS * row, COLUMNS * (row + 1))
        .map((mark) => mark > 0);
      return isOwn && !isChanged ? [] : [[tensor, isInteger ? nearestEven : isFlag ? asFlag : undefined] as const];
    }),
  );
  async function* pieces(): AsyncIterable<Uint8Array> {
    for await (const { tensor, numbers } of blocksOf(all)) {
      const round = kept.get(tensor);
      if (kept.has(tensor)) yield littleEndian(round ? numbers.map(round) : numbers);
    }
  }
  return { common: { shapes: [...kept.keys()], pieces }, hasOwn: kept.size < others.length };
}

async function* blocksOf({
  shapes,
  pieces,
}: TensorStream): AsyncIterable<{ tensor: TensorShape; numbers: Float32Array }> {
  await using reader = pieceReader(pieces());
  const memory = new Uint8Array(PIECE_BYTES);
  for (const tensor of shapes)
    for (let left = bytesOfShapes([tensor]); left > 0; left -= PIECE_BYTES) {
      const { length } = await reader.fill(memory.subarray(0, left));
      yield { tensor, numbers: fromLittleEndian(memory.buffer).subarray(0, length / 4) };
    }
}

const asFlag = (mean: number): number => Number(mean > ROUNDING);

/** Rounds as NumPy does, so that the file has the numbers that the sites have measured. Adding 0 turns -0 into 0. */
const nearestEven = (mean: number): number =>
  (Math.abs(mean % 1) === 0.5 ? 2 * Math.round(mean / 2) : Math.round(mean)) + 0;
