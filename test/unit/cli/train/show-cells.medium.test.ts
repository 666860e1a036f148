import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { Untrainable } from '../../../../src/cli/train/follow.ts';
import { withCells } from '../../../../src/cli/train/show-cells.ts';
import { model } from '../fleet/objects.ts';
import { patients, scratchIo } from '../network/study/patients.ts';

it('a refusal of validators gets its cell from the file that was sent, unless that has no such fault', async () => {
  const io = await scratchIo();
  await writeFile(join(io.folder, 'good.csv'), patients(100, 1));
  await writeFile(
    join(io.folder, 'bad.csv'),
    patients(100, 1, (row, at) => (at === 50 ? { ...row, age: 'Jane Doe' } : row)),
  );
  const { metadata, spec } = model();
  const data = { source: { claim: { claimName: 'rows', path: 'rows.csv' } }, label: 'ill' };
  const written = { metadata, spec: { ...spec, data: { ...spec.data, ...data, classes: 2 } } } as ReturnType<
    typeof model
  >;
  const refusal = new Untrainable('failed', `Model ${metadata.name}: DataMalformed: Row 52 of bad.csv has [hidden].`);
  expect(String(await withCells(refusal, written, 'bad.csv', io))).toContain('Row 52 of bad.csv has "Jane Doe"');
  expect(await withCells(refusal, written, 'good.csv', io)).toBe(refusal);
});
