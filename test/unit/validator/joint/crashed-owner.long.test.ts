import { rmSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { patients, WARD_DATA } from '../../ml/learning/wards.ts';
import { digits, eventually } from '../flock.ts';
import { copyLive } from '../live-copy.ts';
import { Consortium, type Owner } from './consortium.ts';

const model = digits({
  architecture: { preset: 'logistic' },
  data: WARD_DATA,
  learning: { waitMilliseconds: 200, localSteps: 40 },
  versions: { everyAge: 300 },
});

const reportOf = ({ operator, birds }: Owner) => operator.reports.get(birds[0].name)?.models[0];

it('tells the operators of three owners that versions wait for one that has crashed, and until when', async () => {
  await using consortium = new Consortium(model);
  const ownerOf = (name: string, seed: number) =>
    consortium.owner(name, 'exposed', [patients(seed, 200, ['age', 'ward', 'outcome', 'secretname'])]);
  const owners = [await ownerOf('a', 1), await ownerOf('b', 2), await ownerOf('c', 3)] as const;
  const [, , c] = owners;
  await Promise.all(owners.map((owner) => consortium.start(owner)));
  await consortium.agree(owners);
  await eventually('a first version', 90, async () => reportOf(c)?.certified);

  // The copy of a running validator is what a crash leaves: its signer has not marked a clean shutdown.
  const { folder, name } = c.birds[0];
  const copy = (): void => {
    rmSync(`${folder}.crashed`, { recursive: true, force: true });
    copyLive(folder, `${folder}.crashed`);
  };
  await expect.poll(copy).toBeUndefined();
  await c.flock.stop(name);
  await rm(folder, { recursive: true });
  await rename(`${folder}.crashed`, folder);
  // The usual two heights can pass between two reports.
  await consortium.start(c, {}, { MURMURATION_LISTEN_HEIGHTS: '999' });

  for (const owner of owners) {
    const awaited = await eventually(`${owner.name} to name a voter`, 90, async () => reportOf(owner)?.awaitedVoters);
    expect(awaited.map((one) => one.name)).toEqual(['c']);
    expect(awaited[0]?.votesFrom).toBeGreaterThan(999 * 300);
  }
});
