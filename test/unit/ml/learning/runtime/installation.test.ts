import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packagesInstalled } from '../../../../../src/ml/learning/runtime/installation.ts';
import { scratch } from '../../../worker/fixtures.ts';

it('waits for packages that are being installed, and says what to do if they never come', async () => {
  const folder = await scratch();
  const marker = join(folder, '.incomplete');
  await writeFile(marker, '');
  await expect(packagesInstalled([folder], async () => undefined)).rejects.toThrow('Run make up again');
  let waits = 0;
  await packagesInstalled([folder], async () => (++waits === 3 ? rm(marker) : undefined));
  expect(waits).toBe(3);
});
