import { beforeEach, describe, expect, it } from 'vitest';
import { findCondition, type Model } from '../../../../src/api/index.ts';
import { numberedCidOf } from '../../../../src/operator/objects/shard.ts';
import { NOW } from '../cluster.ts';
import { ShardFlock } from './flock.ts';

const NEWEST = `bafy${'n'.repeat(55)}`;
const OLD = `bafy${'o'.repeat(55)}`;
const ALL = [0, 1, 2, 3, 4, 5];

let flock: ShardFlock;
let leaving: string;
let next: string;

const hold = (node: string, chunks: readonly number[]) => flock.birds.get(node)!.held.set(OLD, new Set(chunks));
const states = () => [flock.stateOf('digits-0', leaving), flock.stateOf('digits-0', next)];

const ROLES: Readonly<Record<string, (model: Model) => object>> = {
  best: (model) => ({ status: { ...model.status, bestVersion: { cid: OLD } } }),
  pinned: (model) => ({ spec: { ...model.spec, serving: { version: OLD } } }),
  resumed: (model) => ({ spec: { ...model.spec, learning: { ...model.spec.learning, resumeFrom: OLD } } }),
  served: (model) => ({ status: { ...model.status, versions: [{ cid: OLD, age: 100, roles: ['served'] }] } }),
  earlier: (model) => ({ status: { ...model.status, versions: [{ cid: OLD, age: 100, roles: ['earlier'] }] } }),
};

function drainOnlyHolder(role: string): void {
  flock = new ShardFlock(NOW);
  for (const name of ['a', 'b']) flock.add(name);
  flock.addModel('digits', 1, 1);
  flock.certify(NEWEST, 6000, ['a', 'b']);
  flock.settle();
  flock.models = flock.models.map((model) => ({ ...model, ...ROLES[role]!(model) }));
  [leaving, next] = flock.wanted('digits-0').includes('a') ? ['a', 'b'] : ['b', 'a'];
  flock.birds.get(leaving)!.cordon = true;
}

describe.each(Object.keys(ROLES))('a drain of the only holder of the %s version', (role) => {
  beforeEach(() => drainOnlyHolder(role));

  it('ends only when the next holder has its chunks too', () => {
    hold(leaving, ALL);
    flock.settle();
    expect(states()).toEqual(['Draining', 'Fetching']);
    expect(flock.shard('digits-0').status).toMatchObject({ versionCid: NEWEST, chunks: 6, retainedChunks: 6 });
    hold(next, ALL);
    flock.look();
    expect(states()).toEqual([undefined, 'Verified']);
  });

  it('does not wait for chunks that nobody has', () => {
    hold(leaving, [0, 1]);
    hold(next, [0, 1]);
    flock.settle();
    expect(states()).toEqual([undefined, 'Verified']);
  });

  it('waits for a silent holder until it counts as lost', () => {
    hold(leaving, ALL);
    flock.settle();
    flock.birds.get(leaving)!.up = false;
    flock.pass(60_000);
    flock.look();
    expect(states()).toEqual(['Draining', 'Fetching']);
    flock.pass(120_000);
    flock.look();
    expect(states()).toEqual([undefined, 'Verified']);
  });

  it('does not end because a new operator has not heard of the holder yet', () => {
    hold(leaving, ALL);
    flock.settle();
    flock.reception = { since: undefined, isAllSilent: false };
    flock.birds.get(leaving)!.heardAt = undefined;
    flock.look();
    flock.look();
    expect(states()).toEqual(['Draining', 'Fetching']);
  });
});

describe('a drain whose next holder awaits the certificate', () => {
  const awaits = (node: string, awaitsCertificate: true | undefined) => {
    flock.birds.get(node)!.says = { models: [{ uid: 'uid-digits', awaitsCertificate }] } as never;
  };
  beforeEach(() => {
    drainOnlyHolder('best');
    awaits(next, true);
  });

  it('ends when it has arrived', () => {
    flock.settle();
    expect(states()).toEqual(['Draining', 'Fetching']);
    awaits(next, undefined);
    flock.settle();
    expect(states()).toEqual([undefined, 'Verified']);
  });

  it('does not wait if the leaving one lacks it too', () => {
    awaits(leaving, true);
    flock.settle();
    expect(states()).toEqual([undefined, 'Verified']);
  });
});

describe('an earlier version', () => {
  beforeEach(() => {
    drainOnlyHolder('earlier');
    hold(leaving, ALL);
  });

  it.each([
    ['has given it up', { models: [{ uid: 'uid-digits', givenUp: [100] }] }],
    ['keeps no history', { keepsHistory: undefined }],
  ])('does not block a drain if the next holder %s', (_, says) => {
    flock.birds.get(next)!.says = says as never;
    flock.settle();
    expect(states()).toEqual([undefined, 'Verified']);
    expect(findCondition(flock.shard('digits-0'), 'Ready')?.status).toBe('True');
  });

  it.each(['c', 'd', 'e'])('goes to a new holder that has room for it, such as %s', (roomy) => {
    // There is room for the newest versions, which are small, but not for six whole chunks.
    const disk = { usedBytes: 0, freeBytes: 2 ** 18 };
    for (const name of [next, 'c', 'd', 'e']) flock.add(name, { size: '1Mi', disk });
    flock.add(roomy, { size: '8Mi', storage: 0.4 });
    flock.look();
    expect(flock.wanted('digits-0')).toEqual([roomy]);
  });
});

describe('a shard that names a version by its number', () => {
  const placed = () => numberedCidOf(flock.shard('kept'), flock.models[0]);
  beforeEach(() => {
    drainOnlyHolder('earlier');
    hold(next, ALL);
  });

  it('keeps that version, also when the Model no longer lists it', () => {
    flock.addShard('kept', 'digits', { index: 0, of: 1, replicas: 1, versionCid: '100' });
    flock.look();
    flock.certify(NEWEST, 6000);
    flock.look();
    expect(flock.shard('kept').status).toMatchObject({ versionCid: OLD, versionAge: 100, availableReplicas: 1 });
    expect(placed()).toBe(OLD);
  });

  it('says so if no stored version has that number', () => {
    flock.addShard('kept', 'digits', { index: 0, of: 1, replicas: 1, versionCid: '101' });
    flock.look();
    expect(findCondition(flock.shard('kept'), 'Ready')?.message).toContain('No validator reports version 101.');
    expect(placed()).toBeUndefined();
  });
});
