import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { loadCredentials, saveCredentials } from '../../../src/embedded/saved-credentials.ts';

it('credentials stay the same over restarts, and are recreated if their file is damaged', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'credentials-'));
  const first = await loadCredentials(folder, 0);
  await saveCredentials(folder, { ...first, port: 1234 });
  expect(await loadCredentials(folder, 0)).toEqual({ ...first, port: 1234 });
  writeFileSync(join(folder, 'access.json'), '');
  expect((await loadCredentials(folder, 0)).token).not.toBe(first.token);
  rmSync(folder, { recursive: true });
});
