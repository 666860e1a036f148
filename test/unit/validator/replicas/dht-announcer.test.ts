import { describe, expect, it } from 'vitest';
import { BufferMap, type BuiltVersion, type Holding } from '../../../../src/network/chunks/index.ts';
import type { Placement } from '../../../../src/network/membership/index.ts';
import { MAX_PROVIDED_KEYS, providerKey } from '../../../../src/network/overlay/index.ts';
import { DhtAnnouncer, keysOf, type Offer } from '../../../../src/validator/replicas/dht-announcer.ts';
import { charterOf, member, peer, version } from '../fixtures.ts';
import { digits } from '../flock.ts';

const uid = digits().uid;
const holding = (built: BuiltVersion, chunks: readonly number[]): Holding => ({
  cid: built.cid,
  manifest: built.manifest,
  map: BufferMap.of(built.manifest.chunks.length, chunks),
});
const shard = (index: number, of: number, versionCid?: string): Placement => ({
  model: uid,
  index,
  of,
  holders: [],
  ...(versionCid === undefined ? {} : { versionCid }),
});
const [newest, older] = [version(4, 200), version(4, 100)];

const offer = (change: Partial<Offer> = {}): Offer => ({
  isValidator: true,
  models: [uid],
  wanted: [],
  holdings: [holding(newest, [0, 1, 2])],
  placements: [shard(0, 2), shard(1, 2)],
  newest: () => newest.cid.toString(),
  ...change,
});

describe('the keys that a validator announces in the DHT', () => {
  it('name the shards of a base, which are cut at its layers', () => {
    const base = { cid: newest.cid.toString(), bytes: 1, chunks: 4, layerStarts: [1] };
    const keys = keysOf(offer({ holdings: [holding(newest, [0])], newest: () => undefined, base: () => base }));
    expect(keys.at(-1)).toBe(providerKey.shard(uid, 0, 2));
  });

  it('name all validators, its models, versions of which it has a chunk, and complete shards', () => {
    expect(keysOf(offer())).toEqual([
      'validators',
      `model/${uid}`,
      `version/${newest.cid}`,
      `shard/${uid}/0/2`, // it has chunks 0 and 1 of four, and only one of the other half
    ]);
  });

  it('name shared data of which it has embeddings', () => {
    expect(keysOf(offer({ embeddings: ['abc'] }))).toContain('embeddings/abc');
  });

  it('name models that take users', () => {
    expect(keysOf(offer({ wanted: [uid] }))).toContain(`data/${uid}`);
  });

  it('do not name a version of which it has only the manifest', () => {
    expect(keysOf(offer({ holdings: [holding(newest, [])] }))).toEqual(['validators', `model/${uid}`]);
  });

  it('name the shard of a pinned version', () => {
    const held = { holdings: [holding(newest, [0]), holding(older, [0, 1, 2, 3])] };
    expect(keysOf(offer({ ...held, placements: [shard(0, 2)] }))).not.toContain(providerKey.shard(uid, 0, 2));
    const pinned = offer({ ...held, placements: [shard(0, 2, older.cid.toString())] });
    expect(keysOf(pinned)).toContain(providerKey.shard(uid, 0, 2));
  });

  it('do not name a shard without chunks', () => {
    const one = version(1);
    const placements = [shard(0, 2), shard(1, 2)];
    const keys = keysOf(offer({ holdings: [holding(one, [0])], placements, newest: () => one.cid.toString() }));
    expect(keys.filter((key) => key.startsWith('shard/'))).toEqual([providerKey.shard(uid, 1, 2)]);
  });

  it('are none while the charter does not name the validator', () => {
    expect(keysOf(offer({ isValidator: false }))).toEqual([]);
  });

  it('are limited in number: old versions and shards are left out first', () => {
    const many = Array.from({ length: 100 }, (_, age) => version(1, age));
    const keys = keysOf(offer({ holdings: many.map((built) => holding(built, [0])) }));
    expect(keys).toHaveLength(MAX_PROVIDED_KEYS);
    expect(keys.slice(0, 3)).toEqual(['validators', `model/${uid}`, `version/${many[99]!.cid}`]);
    expect(keys).not.toContain(`version/${many[0]!.cid}`);
  });
});

describe('the DHT announcer', () => {
  const self = peer(0);

  function market() {
    const calls: string[] = [];
    const world = {
      charter: charterOf([shard(0, 1)], [member(0)]),
      kept: [newest],
      holdings: [holding(newest, [0, 1, 2, 3])],
      stored: new Set([newest.cid.toString()]),
    };
    const made = new DhtAnnouncer({
      charter: () => world.charter,
      overlay: {
        peerId: self,
        provide: async (key) => void calls.push(`+${key}`),
        withhold: async (key) => void calls.push(`-${key}`),
      },
      validators: () => world.charter.members,
      tasks: () => [{ model: digits() }],
      wanted: () => [],
      versions: {
        stored: {
          kept: () => world.kept.map(({ cid, manifest }) => ({ cid, model: manifest.model, age: manifest.age })),
        },
        latest: () => world.kept[0] && ({ version: world.kept[0].cid.toString() } as never),
      },
      holdings: { list: () => world.holdings },
      store: { has: (cid) => world.stored.has(cid.toString()) },
    });
    const sync = async () => {
      calls.length = 0;
      await made.sync();
      await new Promise(setImmediate); // it is told in the background
      return calls.toSorted();
    };
    return { world, sync };
  }

  it('announces what is new once, and withdraws what is gone', async () => {
    const { world, sync } = market();
    const [old, next] = [`version/${newest.cid}`, version(2, 300)];
    expect(await sync()).toEqual(['+validators', `+model/${uid}`, `+shard/${uid}/0/1`, `+${old}`].sort());
    expect(await sync()).toEqual([]);
    world.kept = [next];
    world.holdings = [holding(newest, [0, 1, 2, 3]), holding(next, [0])];
    world.stored.add(next.cid.toString());
    expect(await sync()).toEqual([`+version/${next.cid}`, `-shard/${uid}/0/1`, `-${old}`].sort());
  });

  it('announces no version without a stored manifest, and none that is not certified', async () => {
    const { world, sync } = market();
    world.stored.clear();
    expect(await sync()).toEqual(['+validators', `+model/${uid}`].sort());
    world.stored.add(newest.cid.toString());
    world.kept = [];
    expect(await sync()).toEqual([]);
  });
});
