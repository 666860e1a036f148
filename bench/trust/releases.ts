import { command, eventually, type ValidatorStatus } from '../../test/e2e/cluster.ts';
import { FLEET, VALIDATORS } from './fleet.ts';
import type { Scenario } from './scenario.ts';
import { isReady, isRolledBack, type Release, type Stage } from './stage.ts';

/** Upgrades a running fleet of the last release. */
export const releases =
  (now: Release): Scenario =>
  async (stage) => {
    await change(stage, now);
    return 'all validators kept their keys and models, and certified versions afterwards';
  };

async function change(stage: Stage, to: Release): Promise<void> {
  stage.progress(`changing to ${to.image}`);
  const [keys, ages] = [await stage.keys(), await agesOf(stage)];
  await stage.install(to);
  await stage.ready(600, to.image);
  await stage.versions(3, 180);
  await stage.replicated(120);
  if ((await stage.keys()) !== keys) throw new Error('a validator has other keys than before');
  for (const [index, { startedFrom, startedAtAge = 0 }] of (await modelsOf(stage)).entries()) {
    if (startedFrom === 'scratch') throw new Error(`${FLEET}-${index} has lost its model`);
    if (startedAtAge < (ages[index] ?? 0) - 500)
      throw new Error(`${FLEET}-${index} was at ${ages[index]} updates and has started at ${startedAtAge}`);
  }
}

async function modelsOf(stage: Stage): Promise<readonly ValidatorStatus['models'][number][]> {
  const names = Array.from({ length: VALIDATORS }, (_, index) => `${FLEET}-${index}`);
  const statuses = await Promise.all(names.map((name) => stage.cluster.status(name)));
  return statuses.map(({ models }) => models[0] ?? { name: '', age: 0 });
}

const agesOf = async (stage: Stage): Promise<readonly number[]> => (await modelsOf(stage)).map(({ age }) => age);

/** The fleet is upgraded to an image whose program exits at once. */
export const brokenImage =
  ({ image }: Release): Scenario =>
  async (stage) => {
    const broken = 'murmuration-broken:1';
    await command(
      'docker',
      ['build', '-q', '-t', broken, '-'],
      `FROM ${image}\nENTRYPOINT ["node", "-e", "process.exit(1)"]\n`,
    );
    await stage.load(broken);
    await stage.cluster.patch('vf', FLEET, {
      spec: { updateStrategy: { onRegression: 'Rollback' }, template: { spec: { image: broken } } },
    });
    let reason: string;
    try {
      reason = await eventually(
        'the upgrade to be undone',
        300,
        async () => {
          const fleet = await stage.cluster.get('vf', FLEET);
          return isRolledBack(fleet) && (fleet?.status.upgrade.regression?.reason ?? 'no reason');
        },
        2,
      );
      await stage.ready(300, image);
      await stage.versions(2, 120);
    } finally {
      await stage.cluster.patch('vf', FLEET, { spec: { updateStrategy: null, template: { spec: { image: null } } } });
    }
    await eventually('the fleet to follow its spec again', 120, async () =>
      isReady(await stage.cluster.get('vf', FLEET)),
    );
    await stage.ready(300, image);
    return `undone by the operator: ${reason}`;
  };
