import { expect, it } from 'vitest';
import { pull, restore, started } from '../restore/pulled-folders.ts';
import { extended } from './tables.ts';

it('negative own labels that a restored version cannot learn are an error of the data, which validators conceal', async () => {
  const caseOf = (lowest: number, target: object) =>
    extended(
      Array.from({ length: 100 }, (_, x) => ({ x, y: lowest + x })),
      'regression',
      {
        source: undefined,
        partition: 'own',
        label: 'y',
        schema: {
          columns: [{ name: 'x', offset: '50', factor: '0.03' }],
          target: { offset: '50', factor: '0.03', ...target },
        },
      },
    );
  const folder = await pull(await started(caseOf(0, { nonNegative: true })));
  await expect(restore(folder, caseOf(-5, {}))).rejects.toMatchObject({ name: 'DataError', reason: 'LabelOutOfRange' });
  await restore(folder, caseOf(-5, { nonNegative: false }));
});
