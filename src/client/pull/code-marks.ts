/** Reads the tensor in which the Python package marks what the sites have changed. See python/murmuration/merging.py. Pure. */
import type { encodeSafetensors } from '../../ml/pretrained/index.ts';

type Tensors = Parameters<typeof encodeSafetensors>[0];

const MARKS = 'murmuration.marks';
const COLUMNS = 4;
/** Rounding in a secure sum stays below this. */
const ROUNDING = Math.fround(1e-5);

/** @param all sorted by name @returns those that are the same for all sites, and whether sites have constants of their own besides */
export function commonTensors(all: Tensors): { readonly tensors: Tensors; readonly hasOwn: boolean } {
  const marks = all.find(({ name }) => name === MARKS)?.data;
  const others = all.filter(({ name }) => name !== MARKS);
  const tensors = others.flatMap((tensor, row) => {
    const [isChanged, isOwn, isInteger, isFlag] = [...(marks?.subarray(COLUMNS * row, COLUMNS * (row + 1)) ?? [])].map(
      (mark) => mark > 0,
    );
    if (isOwn && !isChanged) return [];
    if (isInteger) return { ...tensor, data: tensor.data.map(nearestEven) };
    return isFlag ? { ...tensor, data: tensor.data.map((mean) => Number(mean > ROUNDING)) } : tensor;
  });
  return { tensors, hasOwn: tensors.length < others.length };
}

/** Rounds as NumPy does, so that the file has the numbers that the sites have measured. Adding 0 turns -0 into 0. */
const nearestEven = (mean: number): number =>
  (Math.abs(mean % 1) === 0.5 ? 2 * Math.round(mean / 2) : Math.round(mean)) + 0;
