/** Reads the tensor in which the Python package marks what the sites have changed. See python/murmuration/merging.py. Pure. */
import type { encodeSafetensors } from '../../ml/pretrained/index.ts';

type Tensors = Parameters<typeof encodeSafetensors>[0];

const MARKS = 'murmuration.marks';

/** @param all sorted by name @returns those that are the same for all sites, and whether sites have constants of their own besides */
export function commonTensors(all: Tensors): { readonly tensors: Tensors; readonly hasOwn: boolean } {
  const marks = all.find(({ name }) => name === MARKS)?.data;
  const others = all.filter(({ name }) => name !== MARKS);
  const isOwn = (row: number): boolean => {
    const [changed = 0, own = 0] = marks?.subarray(2 * row) ?? [];
    return own > 0 && changed <= 0;
  };
  const tensors = others.filter((_, row) => !isOwn(row));
  return { tensors, hasOwn: tensors.length < others.length };
}
