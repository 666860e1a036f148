/** How many of the labels are 0, 1, and so on. It is empty for quantities, which have no classes. */
export function countClassRows(labels: Iterable<number>, classes: number): readonly number[] {
  if (classes === 0) return [];
  const counts = new Array<number>(classes).fill(0);
  for (const label of labels) counts[label] = (counts[label] ?? 0) + 1;
  return counts;
}
