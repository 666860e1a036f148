import { expect, it } from 'vitest';
import type { EventNote } from '../../../../src/lib/kube/index.ts';
import { shardEvents } from '../../../../src/operator/shard/events.ts';
import { NOW } from '../cluster.ts';
import { ShardFlock } from './flock.ts';

const CID = 'bafyreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy';

/** A network whose shard has three replicas, and the events of each look at it. */
function scene() {
  const flock = new ShardFlock(NOW);
  flock.addModel('digits', 1, 3);
  const events: EventNote[] = [];
  const look = () => {
    const before = flock.shard('digits-0').status;
    flock.look();
    events.push(...shardEvents(before, flock.shard('digits-0').status ?? {}));
  };
  const copy = () => {
    flock.obey();
    flock.pass(1_000);
    look();
  };
  const warnings = () =>
    events.filter(({ type }) => type === 'Warning').map(({ reason, note }) => `${reason}: ${note}`);
  look();
  return { flock, look, copy, events, warnings };
}

it('warns of nothing in a normal start, and of a copy that is lost later', () => {
  const { flock, look, copy, events, warnings } = scene();
  for (const name of ['a', 'b', 'c', 'd']) {
    flock.add(name);
    look();
  }
  flock.certify(CID, 6_000, ['a']);
  look();
  copy();
  copy();
  expect(warnings()).toEqual([]);
  expect(events.map(({ reason }) => reason)).toEqual(['Available', 'FullyReplicated']);
  const [lost = ''] = flock.wanted('digits-0');
  flock.birds.delete(lost);
  look();
  expect(warnings()).toEqual([
    expect.stringContaining(`Repairing: 2 of 3 validators hold every chunk, after the loss of ${lost}.`),
  ]);
});

it('warns once that there are too few validators, when there is a version to copy', () => {
  const { flock, look, copy, warnings } = scene();
  flock.add('a');
  flock.add('b');
  look();
  expect(warnings()).toEqual([]);
  flock.certify(CID, 6_000, ['a']);
  look();
  copy();
  expect(warnings()).toEqual([expect.stringMatching(/^UnderReplicated: .*Add validators/)]);
});
