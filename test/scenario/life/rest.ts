/** Lets a step of a life begin while the fleets sleep or are suspended. */
import { Pod } from '../../../src/lib/kube/index.ts';
import { Model, ValidatorFleet, ValidatorNode } from '../../../src/operator/kinds.ts';
import { condition, eventually, type Home } from '../cluster.ts';

export const FLEET_STATES = ['awake', 'asleep', 'suspended'] as const;
export type FleetState = (typeof FLEET_STATES)[number];

const namespace = 'default';

/** A step, and the state in which it finds the fleets. */
export interface Turn<Name> {
  readonly name: Name;
  readonly state: FleetState;
}

/** Each step takes the states in turn, so as many rounds as there are states have all pairs. */
export function inStates<Name>(names: readonly Name[], states: readonly FleetState[]): readonly Turn<Name>[] {
  const counts = new Map<Name, number>();
  return names.map((name) => {
    const count = counts.get(name) ?? counts.size;
    counts.set(name, count + 1);
    return { name, state: states[count % states.length]! };
  });
}

export const turnText = ({ name, state }: Turn<string>): string => (state === 'awake' ? name : `${name} (${state})`);

async function changeAll({ client }: Home, kind: typeof Model | typeof ValidatorFleet, spec: object): Promise<void> {
  for (const { metadata } of (await client.list(kind as typeof Model, { namespace })).items)
    await client.patch(kind as typeof Model, { namespace, name: metadata.name }, { spec });
}

/** Returns when no pod is left. @param isEndless the Model has to be suspended, since it would keep its fleet awake */
export async function beginRest(home: Home, state: FleetState, isEndless: boolean): Promise<void> {
  if (state === 'asleep')
    await changeAll(home, Model, {
      serving: { scaleToZero: { holdSeconds: 10 } },
      ...(isEndless && { suspend: true }),
    });
  await changeAll(home, ValidatorFleet, state === 'asleep' ? { sleep: { afterSeconds: 10 } } : { suspend: true });
  await eventually(`the fleets to be ${state}`, 300, async () => {
    const fleets = (await home.client.list(ValidatorFleet, { namespace })).items;
    const awake = fleets.find((one) => one.spec.replicas > 0 && condition(one, 'Ready').reason.toLowerCase() !== state);
    if (awake !== undefined) throw new Error(JSON.stringify([awake.status?.sleep, condition(awake, 'Ready')]));
    const models = (await home.client.list(Model, { namespace })).items;
    const isKnown = models.every((one) => ['Asleep', 'ScaledToZero'].includes(condition(one, 'Ready').reason));
    return isKnown && (await home.client.list(Pod, { namespace })).items.length === 0;
  });
}

/** Keeps the fleets awake again, but not before the operator has seen what has changed while they rested. */
export async function endRest(home: Home): Promise<void> {
  for (const kind of [Model, ValidatorFleet, ValidatorNode]) {
    await eventually(`the operator to see each ${kind.kind}`, 60, async () => {
      const { items } = await home.client.list(kind as typeof Model, { namespace });
      return items.every(({ metadata, status }) => status?.observedGeneration === metadata.generation);
    });
  }
  await changeAll(home, ValidatorFleet, { sleep: null, suspend: null });
  await changeAll(home, Model, { serving: { scaleToZero: null }, suspend: null });
}
