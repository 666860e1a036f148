import { findCondition } from '../../../src/api/index.ts';
import { type Client, type KubeObject, type ObjectKey, Pod } from '../../../src/lib/kube/index.ts';
import { Model, ModelShard, StakeKeyReservation, ValidatorFleet, ValidatorNode } from '../../../src/operator/kinds.ts';

/** The namespace in which the steps are run. */
export interface Place {
  /** Client with administrator permissions. */
  readonly client: Pick<Client, 'find' | 'list' | 'apply' | 'patch' | 'scale' | 'delete'>;
  readonly namespace: string;
}

/** One action of a user, and its expected result. */
export interface Step {
  readonly name: string;
  readonly act: (place: Place) => Promise<void>;
  /** Returns what is still missing, undefined if the result is reached. */
  readonly missing: (place: Place) => Promise<string | undefined>;
}

const FLEET = 'flock';
const SOLO = 'solo';
const MODEL = 'digits';
const IMAGES = { first: 'murmuration:test', second: 'murmuration:next' } as const;
const API_VERSION = 'murmuration.dev/v1alpha1';

const key = ({ namespace }: Place, name: string): ObjectKey => ({ namespace, name });

const apply = async ({ client, namespace }: Place, kind: typeof ValidatorFleet, object: object): Promise<void> => {
  const { metadata, ...rest } = object as KubeObject;
  const whole = { ...rest, metadata: { ...metadata, namespace } } as unknown as ValidatorFleet;
  await client.apply(kind, whole, { fieldManager: 'person' });
};

/** Returns what is still missing for a condition of an object. */
async function conditionMissing(
  place: Place,
  kind: typeof ValidatorNode | typeof ValidatorFleet | typeof Model,
  name: string,
  types: readonly string[],
): Promise<string | undefined> {
  const found = await place.client.find(kind as typeof ValidatorNode, key(place, name));
  if (found === undefined) return `${kind.kind} ${name} is not there`;
  for (const type of types) {
    const condition = findCondition(found, type);
    if (condition?.status === 'True' && condition.observedGeneration === found.metadata.generation) continue;
    const is =
      condition === undefined ? 'not judged' : `${condition.status}, ${condition.reason}: ${condition.message}`;
    return `${type} of ${kind.kind} ${name} is ${is}`;
  }
  return undefined;
}

async function fleetMissing(place: Place, replicas: number): Promise<string | undefined> {
  const found = await place.client.find(ValidatorFleet, key(place, FLEET));
  if (found?.status?.replicas !== replicas) return `the fleet has ${found?.status?.replicas} of ${replicas} validators`;
  return conditionMissing(place, ValidatorFleet, FLEET, ['Ready', 'Converged']);
}

/** @param replicas of the fleet. One more validator votes, which is not part of it. */
async function modelMissing(place: Place, replicas: number): Promise<string | undefined> {
  const found = await place.client.find(Model, key(place, MODEL));
  const [offline, expected] = [found?.status?.faultTolerance?.offline, Math.floor((replicas + 1) / 3)];
  if (offline !== expected) return `the Model tolerates ${offline} validators offline instead of ${expected}`;
  return conditionMissing(place, Model, MODEL, ['Ready', 'Learning', 'Replicated']);
}

const first = async (...all: readonly Promise<string | undefined>[]): Promise<string | undefined> =>
  (await Promise.all(all)).find((one) => one !== undefined);

/** Kinds that must have no objects at the end. */
const PASSING = [ValidatorFleet, Model, ModelShard, ValidatorNode, Pod] as const;

/** The actions of users, from creating a fleet to deleting it. */
export const SCENARIO: readonly Step[] = [
  {
    name: 'create a fleet of 3, and a validator that is to be retained',
    act: async (place) => {
      const spec = { replicas: 3, template: { spec: { image: IMAGES.first } } };
      await apply(place, ValidatorFleet, {
        apiVersion: API_VERSION,
        kind: 'ValidatorFleet',
        metadata: { name: FLEET },
        spec,
      });
      await apply(place, ValidatorNode as never, {
        apiVersion: API_VERSION,
        kind: 'ValidatorNode',
        metadata: { name: SOLO },
        spec: { image: IMAGES.first, storage: { retain: 'Retain' } },
      });
    },
    missing: (place) => first(fleetMissing(place, 3), conditionMissing(place, ValidatorNode, SOLO, ['Ready'])),
  },
  {
    name: 'give it a model',
    act: (place) =>
      apply(place, Model as never, {
        apiVersion: API_VERSION,
        kind: 'Model',
        metadata: { name: MODEL },
        spec: { data: { source: { builtin: 'digits' }, classes: 10 }, shards: { count: 2, replicas: 2 } },
      }),
    missing: (place) => first(fleetMissing(place, 3), modelMissing(place, 3)),
  },
  {
    name: 'upgrade its image',
    act: async (place) => {
      const patch = { spec: { template: { spec: { image: IMAGES.second } } } };
      await place.client.patch(ValidatorFleet, key(place, FLEET), patch);
    },
    missing: async (place) => {
      const missing = await first(fleetMissing(place, 3), modelMissing(place, 3));
      if (missing !== undefined) return missing;
      const { items } = await place.client.list(Pod, { namespace: place.namespace });
      const old = items.find(
        ({ metadata, spec }) => metadata.name !== SOLO && spec?.containers[0]?.image !== IMAGES.second,
      );
      return old === undefined ? undefined : `pod ${old.metadata.name} runs the old image`;
    },
  },
  {
    name: 'scale it to 5',
    act: (place) => place.client.scale(ValidatorFleet, key(place, FLEET), 5),
    missing: (place) => first(fleetMissing(place, 5), modelMissing(place, 5)),
  },
  {
    name: 'scale it to 2',
    act: (place) => place.client.scale(ValidatorFleet, key(place, FLEET), 2),
    missing: (place) => first(fleetMissing(place, 2), modelMissing(place, 2)),
  },
  {
    name: 'cordon one',
    act: async (place) => {
      await place.client.patch(ValidatorNode, key(place, `${FLEET}-1`), { spec: { cordon: true } });
    },
    missing: (place) =>
      first(
        fleetMissing(place, 2),
        modelMissing(place, 2),
        conditionMissing(place, ValidatorNode, `${FLEET}-1`, ['Drained', 'Ready']),
      ),
  },
  {
    name: 'delete everything',
    act: async (place) => {
      await place.client.delete(ValidatorFleet, key(place, FLEET));
      await place.client.delete(Model, key(place, MODEL));
      await place.client.delete(ValidatorNode, key(place, SOLO));
    },
    missing: async ({ client, namespace }) => {
      for (const kind of PASSING) {
        const [left] = (await client.list<KubeObject>(kind, { namespace })).items;
        if (left !== undefined) return `${kind.kind} ${left.metadata.name} is still there`;
      }
      const { items } = await client.list(StakeKeyReservation);
      const held = items.find(({ spec }) => spec.nodeRef.namespace === namespace);
      return held === undefined ? undefined : `the stake key of ${held.spec.nodeRef.name} is still reserved`;
    },
  },
];

/** Returns what is still missing for a fleet without pods, and for the version of its Model. */
async function restMissing(place: Place, reason: string): Promise<string | undefined> {
  const fleet = await place.client.find(ValidatorFleet, key(place, FLEET));
  if (findCondition(fleet ?? {}, 'Ready')?.reason !== reason)
    return `the fleet is not ${reason}: ${fleet?.status?.sleep?.message}`;
  const model = await place.client.find(Model, key(place, MODEL));
  return model?.status?.version === undefined ? 'the version is lost' : fleetMissing(place, 0);
}

const change =
  (kind: typeof ValidatorFleet | typeof Model, name: string, spec: object): Step['act'] =>
  async (place) => {
    await place.client.patch(kind as typeof Model, key(place, name), { spec });
  };

const trainingMissing: Step['missing'] = (place) =>
  first(fleetMissing(place, 3), conditionMissing(place, Model, MODEL, ['Ready', 'Learning', 'Replicated']));

/** A fleet falls asleep, wakes, is suspended and is resumed. */
export const SLEEP_SCENARIO: readonly Step[] = [
  {
    name: 'create a model, and a fleet that may sleep',
    act: async (place) => {
      await apply(place, Model as never, {
        apiVersion: API_VERSION,
        kind: 'Model',
        metadata: { name: MODEL },
        spec: { data: { source: { builtin: 'digits' }, classes: 10 }, serving: { scaleToZero: {} } },
      });
      await apply(place, ValidatorFleet, {
        apiVersion: API_VERSION,
        kind: 'ValidatorFleet',
        metadata: { name: FLEET },
        spec: { replicas: 3, sleep: { afterSeconds: 5 }, template: { spec: { image: IMAGES.first } } },
      });
    },
    missing: trainingMissing,
  },
  {
    name: 'suspend the model',
    act: change(Model, MODEL, { suspend: true }),
    missing: (place) => restMissing(place, 'Asleep'),
  },
  { name: 'resume the model', act: change(Model, MODEL, { suspend: false }), missing: trainingMissing },
  {
    name: 'suspend the fleet',
    act: change(ValidatorFleet, FLEET, { suspend: true }),
    missing: (place) => restMissing(place, 'Suspended'),
  },
  { name: 'resume the fleet', act: change(ValidatorFleet, FLEET, { suspend: false }), missing: trainingMissing },
];
