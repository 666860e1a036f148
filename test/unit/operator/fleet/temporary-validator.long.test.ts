import { describe, expect, it, onTestFinished } from 'vitest';
import { ANNOTATIONS, findCondition } from '../../../../src/api/index.ts';
import { mergePatch } from '../../../../src/embedded/fields/index.ts';
import { VERSION } from '../../../fault/crash/validators.ts';
import { fleetOf, type Loose, nodeOf } from '../cluster.ts';
import { HOUR_MS, RestingNetwork, SLEEP, SUSPEND } from './resting-network.ts';

const FLOCK = ['flock-0', 'flock-1'];
const TEMPORARY = 'flock-2';

const change = (network: RestingNetwork, spec: object) => network.change('ValidatorFleet', 'flock', spec);
const resume = (network: RestingNetwork) => change(network, { suspend: false });
const deletedOf = (network: RestingNetwork) =>
  network.nodes.filter((name) => network.node(name).metadata.deletionTimestamp);

function deleteAll(network: RestingNetwork): RestingNetwork {
  for (const name of network.nodes) network.cluster.delete('ValidatorNode', name);
  return network;
}

function expectReplaced(network: RestingNetwork, names: readonly string[] = FLOCK): void {
  expect([network.run().nodes, deletedOf(network)]).toEqual([names, []]);
  expect(network.keepers).not.toEqual([]);
}

/** Follows the advice in the validator's condition. */
function skipDrain(network: RestingNetwork, name: string): void {
  const { message } = findCondition(network.node(name), 'Ready')!;
  const [, named, key, value] = /kubectl annotate vn (\S+) (\S+)=(\S+)/.exec(message)!;
  network.cluster.put(mergePatch(network.node(named!), { metadata: { annotations: { [key!]: value } } }) as Loose);
}

describe.each([
  ['runs', {}],
  ['sleeps', SLEEP],
  ['is suspended', SUSPEND],
])('deleting all validators of a fleet that %s (invariant 4)', (_, rest) => {
  it.each([
    [1, 1],
    [2, 2],
    [3, 1],
  ])('keeps the version with %i validators and %i copies', (replicas, copies) => {
    const network = RestingNetwork.of(rest, { replicas, copies });
    const { nodes } = network;
    expectReplaced(resume(deleteAll(network).run()), nodes);
  });

  it.each([2, 5, 8])('keeps the version if it is repeated after %i rounds', (rounds) => {
    const network = resume(deleteAll(RestingNetwork.of(rest, { copies: 2 })));
    for (let round = 0; round < rounds; round++) network.round();
    expectReplaced(deleteAll(network));
  });

  it.each([
    ['ValidatorFleet', 'flock'],
    ['Model', 'digits'],
  ])('ends without an heir once the %s is deleted', (kind, name) => {
    const network = deleteAll(RestingNetwork.of(rest, { copies: 2 })).run([TEMPORARY]);
    expect(deletedOf(network)).toEqual(FLOCK);
    network.cluster.delete(kind, name);
    expect(network.run([TEMPORARY]).nodes).not.toContain(TEMPORARY);
    expect(deletedOf(network)).toEqual([]);
  });

  it('ends without an heir once the namespace is deleted', () => {
    const network = deleteAll(RestingNetwork.of(rest, { copies: 2 })).run([TEMPORARY]);
    network.cluster.namespaceTerminating = true;
    expect(deleteAll(network).run([TEMPORARY]).nodes).toEqual([]);
  });

  it('ends without an heir once all have skip-drain', () => {
    const network = deleteAll(RestingNetwork.of(rest, { copies: 2 })).run([TEMPORARY]);
    for (const node of FLOCK.map((name) => network.node(name))) {
      const annotations = { [ANNOTATIONS.skipDrain]: node.metadata.uid };
      network.cluster.put(mergePatch(node, { metadata: { annotations } }) as Loose);
    }
    expect(deletedOf(network.run([TEMPORARY]))).toEqual([]);
    expect(resume(network).run([TEMPORARY]).nodes).toEqual(FLOCK);
  });

  it.each([2, 5, 8])('ends if the fleet is deleted after %i rounds', (rounds) => {
    const network = resume(deleteAll(RestingNetwork.of(rest, { copies: 2 })));
    for (let round = 0; round < rounds; round++) network.round();
    network.cluster.delete('ValidatorFleet', 'flock');
    expect(network.run().nodes).toEqual([]);
  });

  it('replaces an only validator that has lost its key, as its message advises', () => {
    const network = RestingNetwork.of(rest, { replicas: 1 });
    network.cluster.delete('Secret', 'flock-0-stake');
    resume(deleteAll(network.run())).run();
    expect([network.nodes, deletedOf(network)]).toEqual([['flock-0'], []]);
  });
});

it.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10])('a suspension after %i rounds of the replacement loses nothing', (rounds) => {
  const network = deleteAll(RestingNetwork.of({}, { copies: 2 }));
  for (let round = 0; round < rounds; round++) network.round();
  expect(change(network, SUSPEND).run().pods).toEqual([]);
  expectReplaced(resume(network));
});

it('suspended validators that are deleted in turn all wait, without a pod', () => {
  const network = RestingNetwork.of(SUSPEND, { copies: 2 });
  for (const name of FLOCK) network.run().cluster.delete('ValidatorNode', name);
  expect([network.run().pods, FLOCK.map((name) => network.reason(name, 'Drained'))]).toEqual([
    [],
    ['FleetSuspended', 'FleetSuspended'],
  ]);
  expectReplaced(resume(network));
});

describe('while the temporary validator cannot start', () => {
  function waiting(): RestingNetwork {
    const network = deleteAll(RestingNetwork.of({}, { copies: 2 })).run([TEMPORARY]);
    network.cluster.now += HOUR_MS;
    return network.run([TEMPORARY]);
  }

  it('the fleet says why the deletion waits', () => {
    const network = waiting();
    expect(findCondition(network.cluster.get<Loose>('ValidatorFleet', 'flock')!, 'Ready')?.message).toContain(
      `${TEMPORARY}: ${findCondition(network.node(TEMPORARY), 'Ready')?.message}`,
    );
    expectReplaced(network);
  });

  it('skip-drain on one validator lets its successor take the chunks', () => {
    const network = waiting();
    skipDrain(network, 'flock-0');
    expect(network.run([TEMPORARY]).nodes).toEqual(FLOCK);
    expectReplaced(network);
  });

  it('suspend stops all pods, and the handover goes on afterwards', () => {
    const network = change(waiting(), SUSPEND);
    expect(network.run([TEMPORARY]).pods).toEqual([]);
    expectReplaced(resume(network));
  });

  it('deleted validators that lose their pods get new ones', () => {
    const network = waiting();
    for (const name of FLOCK) network.cluster.delete('Pod', name);
    expectReplaced(network.run([TEMPORARY]));
  });

  it('a scale-up keeps it', () => {
    const network = change(waiting(), { replicas: 3 });
    const { uid } = network.node(TEMPORARY).metadata;
    expectReplaced(network, [...FLOCK, TEMPORARY]);
    expect(network.node(TEMPORARY).metadata.uid).toBe(uid);
  });

  it('it follows a corrected template', () => {
    const network = change(waiting(), { template: { spec: { image: 'murmuration:next' } } });
    expect(network.run([TEMPORARY]).node(TEMPORARY).spec.image).toBe('murmuration:next');
  });

  it('nobody waits for a new fleet with the same name', () => {
    const network = waiting();
    network.cluster.delete('ValidatorFleet', 'flock');
    network.cluster.put(fleetOf('flock', { replicas: 2 }));
    expect([network.run([TEMPORARY]).nodes, deletedOf(network)]).toEqual([FLOCK, []]);
  });
});

it('validators whose chunks do not fit on the temporary one wait until a scale-up brings room', () => {
  // The usual version fits on the smallest volume.
  const { bytes } = VERSION;
  onTestFinished(() => void Object.assign(VERSION, { bytes }));
  Object.assign(VERSION, { bytes: 2 ** 21 });
  const sized = (size: string) => ({ template: { spec: { storage: { size } } } });
  const network = change(deleteAll(RestingNetwork.of({}, { copies: 2 })), sized('1Mi')).run();
  expect(findCondition(network.node('flock-0'), 'Drained')?.message).toContain('scale the fleet up by two or more');
  expect(deletedOf(change(network, { replicas: 3 }).run())).toEqual(FLOCK);
  expectReplaced(change(network, { replicas: 4, ...sized('1Gi') }), [...FLOCK, TEMPORARY, 'flock-3']);
});

it('the temporary validator leaves a fleet that has fewer validators than copies', () => {
  expectReplaced(deleteAll(RestingNetwork.of({}, { copies: 3 })));
});

it('the last validator that is not drained is replaced with its chunks', () => {
  const network = RestingNetwork.of({}).change('ValidatorNode', 'flock-0', { cordon: true }).run();
  network.cluster.delete('ValidatorNode', 'flock-1');
  expectReplaced(network);
});

it('a single validator with the only copy waits for the successors in a fleet', () => {
  const network = RestingNetwork.of({});
  network.cluster.put(nodeOf('robin'));
  for (const name of FLOCK) network.change('ValidatorNode', name, { cordon: true });
  expect(network.run().keepers).toEqual(['robin']);
  expectReplaced(deleteAll(network));
});

it('validators whose volumes are retained need no temporary one', () => {
  const network = deleteAll(RestingNetwork.of({ template: { spec: { storage: { retain: 'Retain' } } } }));
  expect([network.run([TEMPORARY]).nodes, deletedOf(network)]).toEqual([FLOCK, []]);
});
