import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import { SET_FILE } from '../../../src/api/index.ts';
import { encodeVotingSet, votingSetOf } from '../../../src/network/trust/index.ts';
import { key } from '../network/trust/fixtures.ts';
import { type Bird, digits, eventually, Flock } from './flock.ts';

async function hasAccepted({ running }: Bird): Promise<true | undefined> {
  const metrics = await (await fetch(`${running.url}/metrics`)).text();
  return /votes_total{.*verdict="accept".*} [1-9]/.test(metrics) || undefined;
}

test('validators with a quorum of the stake certify nothing until a charter gives them the majority', async () => {
  await using flock = await Flock.make();
  const hatched = await Promise.all(['low-0', 'low-1'].map((name) => flock.hatch(name)));
  // The keys are new, so the validators vote from the first height on.
  const since = Math.floor(Date.now() / 1000);
  const membersWith = (factor: number) => hatched.map(({ member }) => ({ ...member, since, factor }));
  // The third voter has left, so it has the full factor, and nobody waits for its turn.
  const set = votingSetOf([...membersWith(50), { stakeKey: key(0).publicKey, weight: 1 }])!;
  await writeFile(path.join(path.dirname(flock.charterFile), `${SET_FILE}${set.digest}`), encodeVotingSet(set));
  const model = {
    ...digits({ architecture: { preset: 'logistic' }, versions: { everyAge: 100, minimumVoters: 2 } }),
    voting: [{ from: 0, set: set.digest }],
  };
  await flock.charter(membersWith(50), [model]);
  const birds = await Promise.all(hatched.map((bird) => flock.start(bird)));
  const status = async () => (await flock.status('low-0')).models[0];
  for (const bird of birds) await eventually(`${bird.name} to accept a version`, 120, () => hasAccepted(bird));
  const { age } = await status();
  await eventually('the votes to have had time', 120, async () => (await status()).age >= age + 100 || undefined);
  expect((await status()).certified).toBeUndefined();
  await flock.charter(membersWith(55), [model]);
  expect(await eventually('a certificate', 120, async () => (await status()).certified)).toMatchObject({ voters: 2 });
});
