import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createFile } from '../../../../src/lib/disk/index.ts';

it('createFile can be repeated after a failed write, and never replaces a file', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'create-file-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'key');
  function* cutOff(): Generator<string> {
    yield 'half';
    throw new Error('no space');
  }
  await expect(createFile(file, cutOff())).rejects.toThrow('no space');
  await createFile(file, 'whole');
  await expect(createFile(file, 'other')).rejects.toThrow('EEXIST');
  expect(readFileSync(file, 'utf8')).toBe('whole');
});
