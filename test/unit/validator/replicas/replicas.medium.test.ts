import { describe, expect, it } from 'vitest';
import { type BuiltVersion, ChunkStore } from '../../../../src/network/chunks/index.ts';
import type { Charter, Placement } from '../../../../src/network/membership/index.ts';
import { Neighbours } from '../../../../src/validator/neighbours.ts';
import { Problems } from '../../../../src/validator/problems.ts';
import { Replicas } from '../../../../src/validator/replicas/replicas.ts';
import { Hub } from '../../network/chunks/swarm/hub.ts';
import { charterOf, folder, heldOf, keptLog, peer, report, version } from '../fixtures.ts';
import { digits } from '../flock.ts';

const self = peer(0);
const [anna, bert] = [peer(1), peer(2)] as const;
const never = new AbortController().signal;
const shard = (index: number, of: number, holders: readonly string[], versionCid?: string): Placement => ({
  model: digits().uid,
  index,
  of,
  holders,
  ...(versionCid === undefined ? {} : { versionCid }),
});

/** One validator's replicas; the others are stores in this process that serve what they have. */
async function replicas(options: {
  readonly placements: readonly Placement[];
  readonly kept: readonly BuiltVersion[];
  readonly here?: readonly (readonly [BuiltVersion, readonly number[]])[];
  readonly there?: Readonly<Record<string, readonly (readonly [BuiltVersion, readonly number[]])[]>>;
  readonly selected?: readonly BuiltVersion[];
  readonly maxBytes?: number;
  readonly maySkip?: boolean;
  readonly inUse?: () => ReadonlySet<string>;
}) {
  const store = await stock(options.here ?? [], options.maxBytes);
  const hub = new Hub();
  const others = Object.entries(options.there ?? {});
  for (const [name, blocks] of others) {
    const { holdings } = hub.join(name, await stock(blocks));
    for (const [built] of blocks) holdings.follow(built.cid, built.manifest);
  }
  const { holdings, fetcher } = hub.join(self, store, { stallMs: 400 });
  const neighbours = new Neighbours(() => 0);
  const problems = new Problems();
  const { log, lines } = keptLog();
  const world = { kept: options.kept, charter: charterOf(options.placements) as Charter | undefined };
  const made = new Replicas({
    self,
    store,
    holdings,
    fetcher,
    neighbours,
    charter: () => world.charter,
    peers: () => others.map(([name]) => name),
    kept: () => world.kept.map(({ cid, manifest }) => ({ cid, model: manifest.model, age: manifest.age })),
    selected: () => (options.selected ?? []).map(({ cid, manifest }) => ({ cid, model: manifest.model })),
    maySkip: () => options.maySkip === true,
    inUse: options.inUse ?? (() => new Set()),
    problems,
    log,
  });
  const says = (who: string, built: BuiltVersion, indexes: readonly number[]) =>
    neighbours.onReport(who, report({ held: [heldOf(built, indexes)] }));
  const held = (built: BuiltVersion) => built.chunks.flatMap(({ cid }, i) => (store.has(cid) ? [i] : []));
  return { replicas: made, store, problems, lines, world, says, held };
}

async function stock(blocks: readonly (readonly [BuiltVersion, readonly number[]])[], maxBytes = Infinity) {
  const store = await ChunkStore.open(await folder(), { maxBytes });
  for (const [built, indexes] of blocks) {
    await store.putVerified(built.cid, built.manifestBlock);
    for (const index of indexes) await store.putVerified(built.chunks[index]!.cid, built.chunks[index]!.bytes);
  }
  return store;
}

describe('a chunk that is placed here', () => {
  it('is fetched from any validator that has it; other chunks are not fetched', async () => {
    const built = version(4);
    const one = await replicas({
      placements: [shard(0, 2, [self]), shard(1, 2, [anna])],
      kept: [built],
      there: { [anna]: [[built, [0, 1, 2, 3]]] },
    });
    await one.replicas.sync(never);
    expect(one.held(built)).toEqual([0, 1]);
    expect(one.replicas.standing()).toEqual({ assigned: 2, held: 2 });
  });

  it('is fetched for the newest version of a model, and for a pinned version by the validators that it is pinned to', async () => {
    const [newest, older, pinned] = [version(2, 300), version(2, 200), version(2, 100)];
    const one = await replicas({
      placements: [shard(0, 2, [anna]), shard(1, 2, [self]), shard(0, 2, [self], pinned.cid.toString())],
      kept: [newest, older],
      there: { [anna]: [newest, older, pinned].map((built) => [built, [0, 1]] as const) },
    });
    await one.replicas.sync(never);
    expect([newest, older, pinned].map(one.held)).toEqual([[1], [], [0]]);
    expect(one.replicas.standing()).toEqual({ assigned: 2, held: 2 });
  });

  it('is logged as missing when no validator sends it; other chunks are kept', async () => {
    const built = version(2);
    const one = await replicas({ placements: [shard(0, 1, [self])], kept: [built], here: [[built, [0]]] });
    await one.replicas.sync(never);
    expect(one.lines.map(({ msg }) => msg)).toEqual(['no connected validator sends the missing chunks; trying again']);
    expect(one.held(built)).toEqual([0]);
    expect(one.replicas.standing()).toEqual({ assigned: 2, held: 1 });
  });

  it('does not delay another version when it cannot be fetched', async () => {
    const [gone, there] = [version(2, 100), version(2, 200)];
    const one = await replicas({
      placements: [shard(0, 1, [self]), shard(0, 1, [self], there.cid.toString())],
      kept: [gone],
      there: { [anna]: [[there, [0, 1]]] },
    });
    await one.replicas.sync(never);
    expect(one.held(there)).toEqual([0, 1]);
  });

  it('becomes a problem when the volume is full, and is fetched once there is room', async () => {
    const [old, built] = [version(3, 100), version(3, 200)];
    const room = old.manifestBlock.byteLength + built.manifestBlock.byteLength + 3 * 1024 + 100;
    const one = await replicas({
      placements: [shard(0, 1, [self])],
      kept: [built, old],
      here: [[old, [0, 1, 2]]],
      there: { [anna]: [[built, [0, 1, 2]]] },
      maxBytes: room,
    });
    await one.replicas.sync(never);
    expect(one.problems.list().map(({ reason }) => reason)).toEqual(['VolumeFull']);
    one.world.kept = [built]; // the old one is kept no longer
    await one.replicas.sync(never);
    await one.replicas.sync(never);
    expect(one.held(built)).toEqual([0, 1, 2]);
    expect(one.problems.list()).toEqual([]);
  });
});

describe('a chunk that is not placed here', () => {
  it('is kept until all validators that it is placed on report it', async () => {
    const built = version(4);
    const one = await replicas({
      placements: [shard(0, 2, [anna, bert]), shard(1, 2, [self])],
      kept: [built],
      here: [[built, [0, 1, 2, 3]]],
    });
    await one.replicas.sync(never);
    expect(one.held(built)).toEqual([0, 1, 2, 3]);
    one.says(anna, built, [0, 1]);
    one.says(bert, built, [1]);
    await one.replicas.sync(never);
    expect(one.held(built)).toEqual([0, 2, 3]);
    one.says(bert, built, [0, 1]);
    await one.replicas.sync(never);
    expect(one.held(built)).toEqual([2, 3]);
  });

  it('is kept when the charter places it on no validator', async () => {
    const built = version(4);
    const one = await replicas({
      placements: [shard(0, 4, [anna]), shard(1, 4, [])],
      kept: [built],
      here: [[built, [0, 1, 2, 3]]],
    });
    one.says(anna, built, [0, 1, 2, 3]);
    await one.replicas.sync(never);
    expect(one.held(built)).toEqual([1, 2, 3]);
  });

  it('is kept when nothing of the model is placed yet', async () => {
    const built = version(2);
    const one = await replicas({ placements: [], kept: [built], here: [[built, [0, 1]]] });
    one.says(anna, built, [0, 1]);
    await one.replicas.sync(never);
    expect(one.held(built)).toEqual([0, 1]);
  });

  it('is kept while there is no charter, or the manifest of a kept version is missing', async () => {
    const [built, lost] = [version(2, 100), version(2, 200)];
    const one = await replicas({ placements: [shard(0, 1, [anna])], kept: [], here: [[built, [0, 1]]] });
    one.world.charter = undefined;
    await one.replicas.sync(never);
    expect(one.held(built)).toEqual([0, 1]);
    one.world.charter = charterOf([shard(0, 1, [anna])]);
    one.world.kept = [lost];
    await one.replicas.sync(never);
    expect(one.held(built)).toEqual([0, 1]);
  });

  it.each([true, false])(
    'is deleted although an older version was never fetched, if that may happen: %s',
    async (maySkip) => {
      const [newest, skipped, old] = [version(2, 300), version(2, 200), version(2, 100)];
      const here = [newest, old].map((built) => [built, [0, 1]] as const);
      const one = await replicas({ placements: [shard(0, 1, [self])], kept: [newest, skipped], here, maySkip });
      await one.replicas.sync(never);
      expect(one.held(old)).toEqual(maySkip ? [] : [0, 1]);
    },
  );

  it('is deleted when it belongs to no kept version, unless it is in use', async () => {
    const [proposed, forgotten] = [version(2, 300), version(2, 100)];
    const inUse = new Set([proposed.cid, ...proposed.manifest.chunks].map(String));
    const one = await replicas({
      placements: [],
      kept: [],
      here: [
        [proposed, [0, 1]],
        [forgotten, [0, 1]],
      ],
      inUse: () => inUse,
    });
    await one.replicas.sync(never);
    expect([proposed, forgotten].map(one.held)).toEqual([[0, 1], []]);
    expect(one.store.has(forgotten.cid)).toBe(false);
  });

  it('is kept when it is used again after its deletion was planned', async () => {
    const forgotten = version(2);
    let asked = 0;
    const one = await replicas({
      placements: [],
      kept: [],
      here: [[forgotten, [0, 1]]],
      inUse: () => new Set(asked++ === 0 ? [] : [forgotten.chunks[1]!.cid.toString()]),
    });
    await one.replicas.sync(never);
    expect(one.held(forgotten)).toEqual([1]);
  });

  it('is not deleted because of an invalid buffer map of a neighbour', async () => {
    const built = version(2);
    const one = await replicas({ placements: [shard(0, 1, [anna])], kept: [built], here: [[built, [0, 1]]] });
    one.says(anna, { ...built, manifest: { ...built.manifest, chunks: built.manifest.chunks.slice(0, 1) } }, [0]);
    await one.replicas.sync(never);
    expect(one.held(built)).toEqual([0, 1]);
  });
});

it('fetches the placed chunks of the best version too, but not those of other older versions', async () => {
  const [newest, older, best] = [version(4, 300), version(4, 200), version(4, 100)];
  const all = [newest, older, best];
  const one = await replicas({
    placements: [shard(0, 2, [self]), shard(1, 2, [anna])],
    kept: all,
    selected: [best],
    there: { [anna]: all.map((built) => [built, [0, 1, 2, 3]] as const) },
  });
  await one.replicas.sync(never);
  expect(all.map(one.held)).toEqual([[0, 1], [], [0, 1]]);
});
