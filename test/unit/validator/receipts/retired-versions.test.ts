import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { silent } from '../../../../src/lib/base/index.ts';
import { BLOCK_BYTES, realDisk } from '../../../../src/lib/disk/index.ts';
import { type BuiltVersion, buildVersion } from '../../../../src/network/chunks/index.ts';
import { MAX_RETIRED, RETIRED_MS, RetiredVersions } from '../../../../src/validator/receipts/retired-versions.ts';
import { folder } from '../../network/chunks/fixtures.ts';
import { digits } from '../flock.ts';

const audited = digits({ learning: { audit: {} } });
/** A manifest and one chunk. */
const VERSION_BYTES = 2 * BLOCK_BYTES;

/** A validator with `versions.keep: 1`. */
async function validator() {
  const [built, newest] = [new Map<string, BuiltVersion>(), new Map<string, BuiltVersion>()];
  const models = [
    { ...audited, uid: 'a' },
    { ...audited, uid: 'b' },
    { ...digits(), uid: 'plain' },
  ];
  const world = { now: 0, capacity: 1e9, free: 1e9, models, file: join(await folder(), 'retired') };
  const start = () =>
    new RetiredVersions({
      ...{
        charter: () => world,
        space: () => world,
        now: () => world.now,
        disk: realDisk,
        file: world.file,
        log: silent,
      },
      kept: () => [...newest.values()].map(({ cid, manifest: { model, age } }) => ({ cid, model, age })),
      store: { check: async () => true, sizeOf: () => BLOCK_BYTES },
      holdings: { get: (cid) => built.get(String(cid)) as never, follow: () => undefined as never },
      fetcher: { manifest: async (cid) => built.get(String(cid))!.manifest },
    });
  const retired = start();
  const certify = (model: string, count: number): void => {
    for (let age = 1; age <= count; age++) {
      const tensors = [{ name: 'w', shape: [1], data: Float32Array.of(built.size) }];
      const version = buildVersion({ model, network: 'n', age, tensors });
      built.set(String(version.cid), version);
      newest.set(model, version);
      retired.follow();
    }
  };
  const ages = (uid: string, of = retired): number[] => {
    of.follow();
    return of.list(uid).map(({ age }) => age);
  };
  return { world, retired, start, certify, ages };
}

describe('replaced versions', () => {
  it('stay for an hour if answers are checked, also through a restart', async () => {
    const { world, retired, start, certify, ages } = await validator();
    certify('a', 3);
    certify('plain', 3);
    await retired.save();
    world.now = RETIRED_MS - 1;
    const again = start();
    await again.load();
    expect([ages('a', again), ages('plain', again), again.inUse().length]).toEqual([[1, 2], [], 4]);
    world.now++;
    expect(again.inUse()).toEqual([]);
  });

  it('are limited in number, and a quick model does not push out those of a slow one', async () => {
    const { certify, ages } = await validator();
    certify('a', 3);
    certify('b', MAX_RETIRED + 1);
    expect([ages('a'), ages('b').length, ages('b')[0]]).toEqual([[1, 2], MAX_RETIRED - 2, 3]);
  });

  it('take a tenth of the volume, and give way when it fills', async () => {
    const { world, certify, ages } = await validator();
    world.capacity = 40 * VERSION_BYTES;
    certify('a', 9);
    expect(ages('a')).toEqual([5, 6, 7, 8]);
    world.free = 0;
    expect(ages('a')).toEqual([7, 8]);
  });

  it('go with their Model', async () => {
    const { world, retired, certify } = await validator();
    certify('a', 3);
    world.models = [];
    expect(retired.inUse()).toEqual([]);
  });

  it('do not prevent a start if their list is damaged', async () => {
    const { world, retired } = await validator();
    await writeFile(world.file, 'damaged');
    await expect(retired.load()).resolves.toBeUndefined();
  });
});
