/** What an administrator does to the validators of a Model. Each change returns when the fleet has taken it in. */
import { ValidatorFleet, ValidatorNode } from '../../../../src/operator/kinds.ts';
import { condition, eventually } from '../../cluster.ts';
import { object } from '../../losses.ts';
import type { GatedLife } from './gated-life.ts';

const namespace = 'default';

const nodeWhere = (life: GatedLife, name: string, what: string, holds: (node?: ValidatorNode) => boolean) =>
  eventually(`${name} ${what}`, 240, async () => {
    const node = await life.home.find(ValidatorNode, name);
    if (!holds(node)) throw new Error(JSON.stringify(node?.status));
    return true;
  });

const isReady = (node?: ValidatorNode): boolean => condition(node, 'Ready').status === 'True';

const validators = (life: GatedLife): readonly string[] =>
  Array.from({ length: life.replicas.flock }, (_, ordinal) => `flock-${ordinal}`);

export async function replaceValidator(life: GatedLife): Promise<void> {
  const name = life.oneOf(validators(life));
  const { uid } = (await life.home.find(ValidatorNode, name))!.metadata;
  await life.act(
    () => life.home.client.delete(ValidatorNode, { namespace, name }),
    () => nodeWhere(life, name, 'to be replaced', (node) => node?.metadata.uid !== uid && isReady(node)),
  );
}

/** A validator without a fleet joins, and leaves again. */
export async function addValidator(life: GatedLife): Promise<void> {
  await life.act(
    () => life.home.apply(object('ValidatorNode', 'robin', { storage: { size: '256Mi' } })),
    () => nodeWhere(life, 'robin', 'to be ready', isReady),
  );
  const count = life.replicas.flock + life.replicas.web + 1;
  await life.until('robin to answer', ({ serving }) => serving?.validators?.ready === count);
  await life.home.client.delete(ValidatorNode, { namespace, name: 'robin' });
  await nodeWhere(life, 'robin', 'to be gone', (node) => node === undefined);
}

export async function drainValidator(life: GatedLife): Promise<void> {
  const name = life.oneOf(validators(life));
  await life.done('drain', name);
  await life.home.done('drain', name, '--undo');
}

/** At rest, all validators have their new keys before any of them runs. */
export async function rotateKeys(life: GatedLife): Promise<void> {
  const key = life.oneOf(['stake', 'identity']);
  const { items } = await life.home.client.list(ValidatorNode, { namespace });
  const pods = items.map(({ status }) => status?.podUid);
  await life.act(async () => {
    for (const name of validators(life)) await life.home.done('key', 'rotate', name, '--key', key);
  });
  for (const name of validators(life))
    await nodeWhere(life, name, 'to restart', (node) => !pods.includes(node?.status?.podUid) && isReady(node));
}

export async function upgradeFleet(life: GatedLife): Promise<void> {
  const change = (spec: object) => life.home.client.patch(ValidatorFleet, { namespace, name: 'flock' }, { spec });
  const { revisions } = (await life.home.find(ValidatorFleet, 'flock'))!.status!;
  const to = revisions!.at(-1)!.number + 1;
  const reaches = (phase: string) =>
    eventually(`the upgrade to be ${phase}`, 300, async () => {
      const fleet = await life.home.find(ValidatorFleet, 'flock');
      const { upgrade } = fleet!.status!;
      if (upgrade?.to === to && upgrade.phase === phase) return true;
      throw new Error(JSON.stringify([upgrade, condition(fleet, 'Converged')]));
    });
  await life.act(
    () => change({ template: { spec: { podTemplate: { metadata: { annotations: { revision: String(to) } } } } } }),
    () => reaches('Watching'),
  );
  // Otherwise the upgrade is watched for ten minutes, in which the fleet does not sleep.
  await change({ updateStrategy: { canary: { count: 1, minutes: 1 } } });
  await reaches('Done');
  await change({ updateStrategy: { canary: null } });
}
