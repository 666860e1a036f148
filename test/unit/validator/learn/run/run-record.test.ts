import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, it } from 'vitest';
import { realDisk } from '../../../../../src/lib/disk/index.ts';
import { runFile } from '../../../../../src/validator/learn/run/run-record.ts';
import { folder } from '../../fixtures.ts';

const RECORD = { spec: 'a', data: 'b', hasGoneBack: true, epochsFrom: { age: 100, rows: 800 } };
/** As release 0.5.0 writes it. Later releases must read it. */
const STORED =
  'a561760164646174616162647370656361616a65706f63687346726f6da263616765186464726f77731903206b686173476f6e654261636bf5';

it('reads the record of a run in the format that is on volumes', async () => {
  const file = path.join(await folder(), 'run');
  await writeFile(file, STORED, 'hex');
  expect(await runFile(realDisk, file).read()).toEqual(RECORD);
  await runFile(realDisk, file).write(RECORD);
  expect(await readFile(file, 'hex')).toBe(STORED);
});
