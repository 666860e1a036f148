import { describe, expect, it } from 'vitest';
import { findDrained } from '../../../../src/cli/drain/find-drained.ts';
import { drainState } from '../../../../src/cli/drain/progress.ts';
import { mergePatch } from '../../../../src/embedded/fields/index.ts';
import { CORDONED_BY_FLEET } from '../../../../src/operator/labels.ts';
import { fleetOf, type Loose, NAMESPACE, nodeOf } from '../cluster.ts';
import { HOUR_MS, RestingNetwork, SLEEP, SUSPEND } from './resting-network.ts';

const FLOCK = ['flock-0', 'flock-1'];
const RESTS = [
  ['sleeps', SLEEP],
  ['is suspended', SUSPEND],
] as const;

const resume = (network: RestingNetwork) => network.change('ValidatorFleet', 'flock', { suspend: false });

function patchNode(network: RestingNetwork, name: string, patch: object): void {
  network.cluster.put(mergePatch(network.node(name), patch) as Loose);
}

/** Deletes the validator with the only copy. */
function deleteKeeper(network: RestingNetwork) {
  const name = network.keepers[0]!;
  const { uid } = network.node(name).metadata;
  network.cluster.delete('ValidatorNode', name);
  return { name, uid, isGone: () => network.node(name)?.metadata.uid !== uid };
}

describe('a deleted validator at rest (invariant 4)', () => {
  it('wakes its fleet, hands its chunks over, and is replaced before the fleet sleeps again', () => {
    const network = RestingNetwork.of(SLEEP);
    const { isGone } = deleteKeeper(network);
    expect([network.run().nodes, isGone(), network.keepers.length, network.pods]).toEqual([FLOCK, true, 1, []]);
  });

  it.each(FLOCK)('keeps the last copy, although %s needs an hour to start', (slow) => {
    const network = RestingNetwork.of(SLEEP);
    const { isGone } = deleteKeeper(network);
    network.run([slow]).cluster.now += HOUR_MS;
    network.run([slow]);
    expect(isGone()).toBe(false);
    expect([network.run().keepers.length, isGone()]).toEqual([1, true]);
  });

  it('goes without having run again if it cannot start, and others have copies', () => {
    const network = RestingNetwork.of(SLEEP, { copies: 2 });
    const { name, isGone } = deleteKeeper(network);
    network.run([name]).cluster.now += HOUR_MS;
    expect(isGone()).toBe(false);
    network.run([name]);
    expect(isGone()).toBe(true);
  });

  it('waits without a pod until its fleet is resumed, and says so', () => {
    const network = RestingNetwork.of(SUSPEND);
    const { name, isGone } = deleteKeeper(network);
    expect([network.run().pods, network.reason(name, 'Drained')]).toEqual([[], 'FleetSuspended']);
    expect([resume(network).run().keepers.length, isGone()]).toEqual([1, true]);
  });

  it('does not wait with skip-drain', () => {
    const network = RestingNetwork.of(SUSPEND);
    const { name, uid } = deleteKeeper(network);
    patchNode(network, name, { metadata: { annotations: { 'murmuration.dev/skip-drain': uid } } });
    expect(network.run().nodes).not.toContain(name);
  });

  it('keeps the version if all are deleted at once, and the fleet replaces them', () => {
    const network = RestingNetwork.of(SLEEP);
    const { isGone } = deleteKeeper(network);
    for (const name of FLOCK) network.cluster.delete('ValidatorNode', name);
    expect([network.run().nodes, network.keepers.length, isGone()]).toEqual([FLOCK, 1, true]);
  });

  it('starts no pod of its suspended fleet for a new validator, and both name that fleet', () => {
    const network = RestingNetwork.of(SUSPEND);
    const { name, isGone } = deleteKeeper(network);
    network.run().cluster.put(nodeOf('robin'));
    expect([network.run().pods, network.reason(name, 'Drained'), network.reason('robin', 'Ready')]).toEqual([
      [],
      'FleetSuspended',
      'FleetSuspended',
    ]);
    expect([resume(network).run().keepers.length, isGone()]).toEqual([1, true]);
  });
});

describe.each(RESTS)('a fleet that %s', (_, rest) => {
  it('can be deleted as a whole, without starting a pod', () => {
    const network = RestingNetwork.of(rest);
    network.cluster.delete('ValidatorFleet', 'flock');
    expect(network.run(FLOCK).nodes).toEqual([]);
  });

  it('does not delay the deletion of its namespace', () => {
    const network = RestingNetwork.of(rest);
    network.cluster.namespaceTerminating = true;
    const { name } = deleteKeeper(network);
    expect(network.run(FLOCK).nodes).not.toContain(name);
  });

  it('runs before a new validator gets a pod, however long that takes', () => {
    const network = RestingNetwork.of(rest);
    network.cluster.put(nodeOf('robin'));
    network.run(FLOCK).cluster.now += HOUR_MS;
    expect([network.run(FLOCK).pods, network.reason('robin', 'Ready')]).toEqual(
      rest === SLEEP ? [FLOCK, 'WaitingForModel'] : [[], 'FleetSuspended'],
    );
    expect(resume(network).run().pods).toContain('robin');
  });

  it('starts the validators that have the Model before those that it is scaled up by', () => {
    const network = resume(RestingNetwork.of(rest)).change('ValidatorFleet', 'flock', { replicas: 4 });
    expect(network.run(FLOCK).pods).toEqual(FLOCK);
    expect(network.run().node('flock-3').status.backend).toBeDefined();
  });

  it('passes the Model on to the fleet that replaces it', () => {
    const network = RestingNetwork.of(rest);
    network.cluster.put(fleetOf('tern', { replicas: 1 }));
    network.run(FLOCK).cluster.now += HOUR_MS;
    network.cluster.delete('ValidatorFleet', 'flock');
    expect([network.run().nodes, network.keepers]).toEqual([['tern-0'], ['tern-0']]);
  });

  it('takes the chunks back from a single validator that is deleted', () => {
    const network = RestingNetwork.of({});
    network.cluster.put(nodeOf('robin'));
    expect(network.run().change('ValidatorFleet', 'flock', rest).run().pods).toEqual(['robin']);
    network.cluster.delete('ValidatorNode', 'robin');
    expect(network.run().nodes.includes('robin')).toBe(rest === SUSPEND);
    expect([resume(network).run().nodes, network.keepers.length]).toEqual([FLOCK, 1]);
  });

  it('has validators that are found by their last node, and can be drained', () => {
    const network = RestingNetwork.of(rest);
    const name = network.keepers[0]!;
    const { nodes } = findDrained(network.cluster.list<never>('ValidatorNode'), 'machine-0', { namespace: NAMESPACE });
    expect(nodes).toHaveLength(2);
    const phase = () => drainState(network.run().node(name) as never).phase;
    network.change('ValidatorNode', name, { cordon: true });
    expect([phase(), network.pods]).toEqual([rest === SLEEP ? 'drained' : 'stuck', []]);
    resume(network);
    expect([phase(), network.keepers]).toEqual(['drained', FLOCK.filter((other) => other !== name)]);
  });

  it('risks only maxUnavailable validators on a new image', () => {
    const network = RestingNetwork.of(rest, { replicas: 3 });
    const updated = () => network.nodes.filter((name) => network.node(name).spec.image === 'murmuration:next');
    resume(network).change('ValidatorFleet', 'flock', { template: { spec: { image: 'murmuration:next' } } });
    network.run(['flock-2']);
    expect(updated()).toEqual(['flock-2']);
    expect(network.run().nodes).toEqual(updated());
  });
});

it('a fleet that has missed versions waits for the one that has them', () => {
  const network = RestingNetwork.of({});
  network.cluster.put(fleetOf('tern', { replicas: 1 }));
  network.run().change('ValidatorFleet', 'flock', SUSPEND).run();
  const version = { age: 1000, certifiedAt: new Date(network.cluster.now).toISOString() };
  network.cluster.put(mergePatch(network.cluster.get('Model', 'digits'), { status: { version } }) as Loose);
  network.change('ValidatorFleet', 'tern', SUSPEND).run();
  expect([resume(network).run().pods, network.reason('flock-0', 'Ready')]).toEqual([[], 'FleetSuspended']);
  expect(network.change('ValidatorFleet', 'tern', { suspend: false }).run().pods).toEqual([...FLOCK, 'tern-0']);
});

it('a new validator loses a pod that has not started when the others are suspended', () => {
  const network = RestingNetwork.of({});
  network.cluster.put(nodeOf('robin'));
  network.run(['robin']).cluster.now += HOUR_MS;
  expect(network.change('ValidatorFleet', 'flock', SUSPEND).run(['robin']).pods).toEqual([]);
});

it('nobody waits for a fleet that is scaled to zero', () => {
  const network = RestingNetwork.of({ replicas: 0 });
  const { name } = deleteKeeper(network);
  expect(network.run().nodes).not.toContain(name);
  network.cluster.put(nodeOf('robin'));
  expect(network.run().pods).toEqual(['robin']);
});

describe('a fleet that release 0.5.0 has put to sleep', () => {
  function asleep(): RestingNetwork {
    const network = RestingNetwork.of(SLEEP);
    const metadata = { annotations: { [CORDONED_BY_FLEET]: 'true' } };
    for (const name of FLOCK)
      patchNode(network, name, { metadata, spec: { cordon: true }, status: { rest: null, nodeName: null } });
    network.restart();
    return network;
  }

  it('sleeps on, and can be drained by the name of a node', () => {
    const network = asleep().run(FLOCK);
    const { spec, status } = network.node(network.keepers[0]!);
    expect([network.pods, spec.cordon, status.nodeName]).toEqual([[], false, 'machine-0']);
  });

  it('keeps the chunks of a validator that was deleted during the upgrade', () => {
    const network = asleep();
    const { isGone } = deleteKeeper(network);
    expect([network.run().keepers.length, isGone()]).toEqual([1, true]);
  });
});
