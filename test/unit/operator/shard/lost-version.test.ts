import { expect, it } from 'vitest';
import { findCondition } from '../../../../src/api/index.ts';
import { NOW } from '../cluster.ts';
import { ShardFlock } from './flock.ts';

const CID = 'bafyreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy';

function replicated(): ShardFlock {
  const flock = new ShardFlock(NOW);
  for (const name of ['a', 'b', 'c']) flock.add(name);
  flock.addModel('digits', 1, 2);
  flock.addShard('pinned', 'digits', { index: 0, of: 1, replicas: 2, versionCid: CID });
  flock.certify(CID, 600, ['a', 'b', 'c']);
  flock.settle();
  return flock;
}
const reason = (flock: ShardFlock, name: string) => findCondition(flock.shard(name), 'FullyReplicated')?.reason;

it('says that the version of a shard is lost, and places the next one', () => {
  const flock = replicated();
  flock.birds.clear();
  const lostVersion = { cid: CID, short: 'x', age: 500, certifiedAt: '', lostAt: '' };
  flock.models = flock.models.map((model) => ({ ...model, status: { lostVersion } }));
  flock.look();
  expect([reason(flock, 'digits-0'), reason(flock, 'pinned')]).toEqual(['VersionLost', 'VersionLost']);
  expect(flock.shard('digits-0').status).not.toHaveProperty('replicatedCid');
  for (const name of ['a', 'b']) flock.add(name);
  flock.certify('bafyreinew', 600, ['a']);
  flock.look();
  expect(reason(flock, 'pinned')).toBe('VersionLost');
  flock.settle();
  expect(flock.shard('digits-0').status).toMatchObject({ replicatedCid: 'bafyreinew', availableReplicas: 2 });
});

it('is not FullyReplicated by the copies of an earlier spec while a version is new', () => {
  const flock = replicated();
  for (const bird of flock.birds.values()) bird.held.clear();
  flock.certify('bafyreinew', 600);
  flock.shards = flock.shards.map((shard) => ({
    ...shard,
    metadata: { ...shard.metadata, generation: 2 },
    spec: { ...shard.spec, replicas: 3 },
  }));
  flock.look();
  expect(reason(flock, 'digits-0')).toBe('UnderReplicated');
});
