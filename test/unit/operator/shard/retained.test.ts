import { beforeEach, describe, expect, it } from 'vitest';
import type { Model } from '../../../../src/api/index.ts';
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
};

describe.each(Object.keys(ROLES))('a drain of the only holder of the %s version', (role) => {
  beforeEach(() => {
    flock = new ShardFlock(NOW);
    for (const name of ['a', 'b']) flock.add(name);
    flock.addModel('digits', 1, 1);
    flock.certify(NEWEST, 6000, ['a', 'b']);
    flock.settle();
    flock.models = flock.models.map((model) => ({ ...model, ...ROLES[role]!(model) }));
    [leaving, next] = flock.wanted('digits-0').includes('a') ? ['a', 'b'] : ['b', 'a'];
    flock.birds.get(leaving)!.cordon = true;
  });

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
