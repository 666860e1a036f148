import { writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { Hasher } from '../../../src/network/chunks/hasher.ts';
import { type ChunkStore, cidOf } from '../../../src/network/chunks/index.ts';
import { openState } from '../../../src/validator/context/state.ts';
import { realWorld } from '../../../src/validator/world.ts';
import { folder, silent } from '../validator/fixtures.ts';
import { hasHistory, unpack } from './sources.ts';

const block = (index: number): Uint8Array => new Uint8Array(32 * 1024).fill(index);

test.runIf(hasHistory())('chunks outlast an upgrade from 0.4.0 and a rollback, and each is hashed once', async () => {
  const old = createRequire(import.meta.url)(join(await unpack('0.4.0', await folder()), 'chunks/index.ts'));
  const [stateDir, identity] = [await folder(), join(await folder(), 'identity.key')];
  await writeFile(identity, 'identity');
  const openOld = (): Promise<ChunkStore> => old.ChunkStore.open(join(stateDir, 'chunks'));
  const start = async () => {
    using hashing = vi.spyOn(Hasher.prototype, 'matches');
    await using opened = new AsyncDisposableStack();
    const { chunks } = await openState({ identity, stateDir, log: silent }, realWorld, opened);
    await chunks.verified;
    return { held: chunks.names().length, hashed: hashing.mock.calls.length };
  };

  const first = await openOld();
  for (const index of [0, 1, 2]) await first.put(block(index));
  await first.close();
  expect(await start()).toEqual({ held: 3, hashed: 3 });
  expect(await start()).toEqual({ held: 3, hashed: 0 });

  const rolledBack = await openOld();
  expect(await rolledBack.verified).toEqual({ checked: 3, corrupt: 0 });
  await rolledBack.delete(cidOf(block(0)));
  await rolledBack.put(block(3));
  await rolledBack.close();
  expect(await start()).toEqual({ held: 3, hashed: 1 });
});
