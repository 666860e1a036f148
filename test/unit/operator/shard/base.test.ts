import { describe, expect, it } from 'vitest';
import { findCondition, type Model } from '../../../../src/api/index.ts';
import { NOW } from '../cluster.ts';
import { CHUNKS, ShardFlock } from './flock.ts';

const MIB = 2 ** 20;
const BASE = `bafy${'b'.repeat(55)}`;
const PRETRAINED = { architecture: { pretrained: { hub: 'birds/songs' } } };
const HEAD = { ...PRETRAINED, data: { source: { configMap: { name: 'songs' } } } };
const STORED = { ...PRETRAINED, data: undefined };

/** Two validators with volumes of 1 GiB, and two shards with one replica each. The first layer has five of the six chunks. */
function flockWith(spec: object, bytes: number, isCertified = false): ShardFlock {
  const flock = new ShardFlock(NOW);
  for (const name of ['a', 'b']) flock.add(name);
  flock.addModel('songs', 2, isCertified ? 1 : 2, spec);
  if (isCertified) flock.certify(`bafy${'n'.repeat(55)}`, 6000, ['a', 'b']);
  const pretrained = { base: { cid: BASE, bytes, chunks: CHUNKS, layerStarts: [0, 5] } };
  flock.models = flock.models.map((model): Model => ({ ...model, status: { ...model.status, pretrained } }));
  return flock;
}
const hold = (flock: ShardFlock, node: string, chunks: readonly number[]) =>
  flock.birds.get(node)!.held.set(BASE, new Set(chunks));

describe('the shards of a pretrained model', () => {
  it.each([STORED, HEAD])('are cut between its layers, before anything is certified', (spec) => {
    const flock = flockWith(spec, 6000);
    hold(flock, 'a', [0, 1, 2, 3, 4]);
    hold(flock, 'b', [0, 1, 2, 5]);
    flock.look();
    expect(flock.shards.map(({ status }) => status)).toMatchObject([
      { versionCid: BASE, base: { firstChunk: 0 }, chunks: 5, availableReplicas: 1 },
      { versionCid: BASE, base: { firstChunk: 5 }, chunks: 1, availableReplicas: 1 },
    ]);
  });

  it('count the base and the trained version, and are complete only with both', () => {
    const flock = flockWith(HEAD, 600_000, true);
    for (const node of ['a', 'b']) hold(flock, node, [0, 1, 5]);
    flock.look();
    expect(flock.shards.map(({ status }) => status)).toMatchObject([
      { chunks: 3 + 5, bytes: 3000 + 500_000, copied: '5/8', availableReplicas: 0, holders: [{ chunks: 5 }] },
      { chunks: 3 + 1, bytes: 3000 + 100_000, copied: '4/4', availableReplicas: 1, holders: [{ chunks: 4 }] },
    ]);
    expect(findCondition(flock.shard('songs-0'), 'FullyReplicated')?.status).toBe('False');
  });

  it('keep a holder that is drained until the next one has the base beside the trained version', () => {
    const flock = flockWith(HEAD, 6000, true);
    flock.look();
    const [leaving, next] = flock.wanted('songs-0').includes('a') ? (['a', 'b'] as const) : (['b', 'a'] as const);
    flock.birds.get(leaving)!.cordon = true;
    hold(flock, leaving, [0, 1, 2, 3, 4, 5]);
    hold(flock, next, [0, 1, 2]);
    flock.look();
    expect(flock.stateOf('songs-0', leaving)).toBe('Draining');
    hold(flock, next, [0, 1, 2, 3, 4]);
    flock.look();
    expect(flock.stateOf('songs-0', leaving)).toBeUndefined();
  });

  it.each([STORED, HEAD])('need room for it once, whatever versions.keep is', (spec) => {
    const flock = flockWith(spec, 800 * MIB);
    flock.look();
    expect(findCondition(flock.shard('songs-0'), 'Ready')?.reason).toBe('InProgress');
  });

  it('need that room beside the trained versions too', () => {
    const flock = flockWith(HEAD, 1024 * MIB, true);
    flock.look();
    expect(findCondition(flock.shard('songs-0'), 'Ready')?.message).toMatch(
      /also keeps the 1(\.0)? GiB.*storage\.size/,
    );
  });
});
