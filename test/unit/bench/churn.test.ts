import { expect, it } from 'vitest';
import { type Figures, growthOf } from '../../../bench/churn/growth.ts';

it.each([
  ['rise with every sample', [10, 12, 14, 16, 18, 20], false],
  ['rise only at the start', [10, 15, 20, 20, 20, 20], true],
  ['are higher once', [10, 10, 10, 10, 10, 50], true],
])('files that %s (%j) are flat: %s', (_what, counts, isFlat) => {
  const growth = growthOf(counts.map((files) => ({ pod: { files } as Figures })));
  expect(growth.find(({ figure }) => figure === 'files')).toMatchObject({ isFlat });
});
