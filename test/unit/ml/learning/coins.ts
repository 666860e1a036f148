import { seeded } from '../../../../src/lib/base/index.ts';

const COLUMNS = 40;

/** Rows whose labels are coin flips. A model is right on half of them, unless it has been trained on them. */
export function coinRows(count: number): string[] {
  const random = seeded(1);
  return Array.from({ length: count }, () => {
    const features = Array.from({ length: COLUMNS }, () => random().toFixed(3));
    return `${features},${random() < 0.5 ? 'heads' : 'tails'}`;
  });
}

export const coinsCsv = (rows: readonly string[]): Buffer =>
  Buffer.from([`${Array.from({ length: COLUMNS }, (_, at) => `x${at}`)},side`, ...rows].join('\n'));
