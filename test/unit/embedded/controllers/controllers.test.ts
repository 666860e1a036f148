import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { startControllers } from '../../../../src/embedded/controllers/index.ts';
import type { KubeObject, OwnerReference } from '../../../../src/embedded/json.ts';
import type { DeleteOptions } from '../../../../src/embedded/objects.ts';
import type { Resource } from '../../../../src/embedded/resource.ts';
import type { Store } from '../../../../src/embedded/store/index.ts';
import { FakeClock, log, loggedErrors, open } from '../store/cluster.ts';
import { builtIn, configMaps, definitions, gadgetDefinition, kind, namespaces, pods } from '../store/kinds.ts';

const free = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } as const;
const budgets = kind(
  'poddisruptionbudgets',
  'PodDisruptionBudget',
  { group: 'policy', hasStatus: true },
  { spec: free, status: free },
);
const accounts = kind('serviceaccounts', 'ServiceAccount');

let objects: Store;
let clock: FakeClock;
let stop: () => void;

beforeEach(async () => {
  loggedErrors.length = 0;
  clock = new FakeClock();
  objects = await open({ clock, resources: [...builtIn, budgets, accounts] });
  stop = startControllers(objects, objects.resources, { clock, log });
  settle();
});
afterEach(() => {
  stop();
  expect(loggedErrors).toEqual([]);
});

/** Runs the controllers until they are idle. */
const settle = () => {
  for (let turn = 0; turn < 20; turn += 1) clock.advance(0);
};
const at = (name: string, namespace = 'default') => ({ namespace, name });
const make = (name: string, owners: readonly OwnerReference[] = [], resource: Resource = configMaps) =>
  objects.create(resource, 'default', { metadata: { name, ownerReferences: owners } }).object;
const ownedBy = ({ apiVersion, kind, metadata }: KubeObject, more: Partial<OwnerReference> = {}): OwnerReference => ({
  apiVersion,
  kind,
  name: metadata.name,
  uid: metadata.uid!,
  ...more,
});
const names = (resource: Resource = configMaps, namespace = 'default') =>
  objects.list(resource, { namespace }).items.map(({ metadata }) => metadata.name);
const remove = (name: string, options?: DeleteOptions) => {
  objects.delete(configMaps, at(name), options);
  settle();
};
const finalizers = (name: string, given: readonly string[] | null) =>
  objects.patch(configMaps, at(name), { type: 'merge', body: { metadata: { finalizers: given } } });

describe('a dependent', () => {
  it('is deleted after its owner, and so are its own dependents', () => {
    const owner = make('owner');
    const child = make('child', [ownedBy(owner)]);
    make('grandchild', [ownedBy(child)]);
    make('other');
    objects.delete(configMaps, at('owner'));
    expect(names()).toEqual(['child', 'grandchild', 'other']);
    settle();
    expect(names()).toEqual(['other']);
  });

  it('stays while one of several owners exists, and loses its references to the others', () => {
    const [first, second] = [make('first'), make('second')];
    make('child', [ownedBy(first), ownedBy(second)]);
    remove('first');
    expect(objects.get(configMaps, at('child')).metadata.ownerReferences).toEqual([ownedBy(second)]);
    remove('second');
    expect(names()).toEqual([]);
  });

  it('is deleted if its owner does not exist or has another uid', () => {
    const owner = make('owner');
    make('of-nobody', [ownedBy(owner, { name: 'nobody' })]);
    make('of-a-namesake', [ownedBy(owner, { uid: 'another' })]);
    make('of-an-unknown-kind', [ownedBy(owner, { kind: 'Unheard' })]);
    settle();
    expect(names()).toEqual(['of-an-unknown-kind', 'owner']);
  });

  it('of a kind that was defined later is collected too', () => {
    objects.create(definitions, '', gadgetDefinition);
    const gadgets = objects.resources.find('kube.test', 'v1', 'gadgets')!;
    make('child', [ownedBy(make('gadget', [], gadgets))]);
    objects.delete(gadgets, at('gadget'));
    settle();
    expect(names()).toEqual([]);
  });

  it('is collected after a restart if its owner was deleted while the collector was stopped', () => {
    make('child', [ownedBy(make('owner'))]);
    settle();
    stop();
    objects.delete(configMaps, at('owner'));
    stop = startControllers(objects, objects.resources, { clock, log });
    settle();
    expect(names()).toEqual([]);
  });
});

describe('an owner that is deleted in the foreground', () => {
  it('waits for dependents that block it, and for no others', () => {
    const owner = make('owner');
    make('blocking', [ownedBy(owner, { blockOwnerDeletion: true })]);
    make('free', [ownedBy(owner)]);
    for (const name of ['blocking', 'free']) finalizers(name, ['a.b/c']);
    remove('owner', { propagationPolicy: 'Foreground' });
    expect(names()).toEqual(['blocking', 'free', 'owner']);
    expect(objects.get(configMaps, at('free')).metadata.deletionTimestamp).toBeDefined();
    finalizers('blocking', null);
    settle();
    expect(names()).toEqual(['free']);
  });

  it('is removed after the dependents of its dependents', () => {
    const owner = make('owner');
    const child = make('child', [ownedBy(owner, { blockOwnerDeletion: true })]);
    make('grandchild', [ownedBy(child, { blockOwnerDeletion: true })]);
    finalizers('grandchild', ['a.b/c']);
    remove('owner', { propagationPolicy: 'Foreground' });
    expect(names()).toEqual(['child', 'grandchild', 'owner']);
    finalizers('grandchild', null);
    settle();
    expect(names()).toEqual([]);
  });

  it('does not deadlock in an ownership cycle', () => {
    const owner = make('owner');
    const child = make('child', [ownedBy(owner, { blockOwnerDeletion: true })]);
    const body = { metadata: { ownerReferences: [ownedBy(child, { blockOwnerDeletion: true })] } };
    objects.patch(configMaps, at('owner'), { type: 'merge', body });
    remove('owner', { propagationPolicy: 'Foreground' });
    expect(names()).toEqual([]);
  });
});

it('keeps its dependents when it is deleted with the policy Orphan', () => {
  make('child', [ownedBy(make('owner'))]);
  remove('owner', { propagationPolicy: 'Orphan' });
  expect(names()).toEqual(['child']);
  expect(objects.get(configMaps, at('child')).metadata.ownerReferences).toBeUndefined();
});

describe('a namespace', () => {
  it('has a default service account, which is recreated when it is deleted', () => {
    expect(names(accounts)).toEqual(['default']);
    objects.delete(accounts, at('default'));
    settle();
    expect(names(accounts)).toEqual(['default']);
  });

  it('is emptied when it is deleted, and is removed when it is empty', () => {
    objects.create(namespaces, '', { metadata: { name: 'n' } });
    objects.create(configMaps, 'n', { metadata: { name: 'a' } });
    objects.create(pods, 'n', { metadata: { name: 'p' }, spec: { nodeName: 'x', terminationGracePeriodSeconds: 30 } });
    settle();
    expect(objects.delete(namespaces, at('n', ''))).toMatchObject({
      gone: false,
      object: { status: { phase: 'Terminating' } },
    });
    expect(() => objects.create(configMaps, 'n', { metadata: { name: 'b' } })).toThrow(
      'configmaps "b" is forbidden: unable to create new content in namespace n because it is being terminated',
    );
    settle();
    expect([...names(configMaps, 'n'), ...names(accounts, 'n'), ...names(pods, 'n')]).toEqual(['p']);
    expect(objects.find(namespaces, at('n', ''))).toBeDefined();
    objects.delete(pods, at('p', 'n'), { gracePeriodSeconds: 0 });
    settle();
    expect(objects.find(namespaces, at('n', ''))).toBeUndefined();
  });
});

describe('a PodDisruptionBudget', () => {
  const pod = (name: string, isReady: boolean) => {
    const ownerReferences = [{ apiVersion: 'kube.test/v1', kind: 'Gadget', name: 'g', uid: 'g', controller: true }];
    objects.create(pods, 'default', { metadata: { name, labels: { app: 'a' }, ownerReferences } });
    objects.amend(pods, at(name), (one) => ({
      ...one,
      status: { conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }] },
    }));
  };
  const statusOf = (spec: object) => {
    objects.create(budgets, 'default', { metadata: { name: 'b' }, spec });
    settle();
    return objects.get(budgets, at('b')).status;
  };
  const selector = { matchExpressions: [{ key: 'app', operator: 'In', values: ['a', 'b'] }] };

  it('reports how many disruptions are allowed, and is updated when pods change', () => {
    for (const [name, isReady] of [
      ['x', true],
      ['y', true],
      ['z', false],
    ] as const)
      pod(name, isReady);
    expect(statusOf({ minAvailable: 1, selector })).toMatchObject({
      expectedPods: 3,
      currentHealthy: 2,
      desiredHealthy: 1,
      disruptionsAllowed: 1,
      conditions: [{ type: 'DisruptionAllowed', status: 'True', reason: 'SufficientPods' }],
    });
    objects.amend(pods, at('x'), (one) => ({ ...one, spec: { nodeName: 'n', terminationGracePeriodSeconds: 30 } }));
    objects.delete(pods, at('x'));
    settle();
    expect(objects.get(budgets, at('b')).status).toMatchObject({
      expectedPods: 3,
      disruptionsAllowed: 0,
      conditions: [{ status: 'False', reason: 'InsufficientPods' }],
    });
  });

  it('allows no disruption if the expected number of pods is unknown', () => {
    pod('x', true);
    expect(statusOf({ maxUnavailable: 1, selector })).toMatchObject({
      disruptionsAllowed: 0,
      conditions: [{ status: 'False', reason: 'SyncFailed', message: 'found no controllers for pod "x"' }],
    });
  });
});
