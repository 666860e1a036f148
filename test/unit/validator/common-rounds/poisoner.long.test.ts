import { expect, test } from 'vitest';
import { patients } from '../../ml/learning/wards.ts';
import { Consortium } from '../joint/consortium.ts';
import { agreedModel, startOwners, untilFinal, WARDS } from './members.ts';

const reversed = (file: string): string =>
  file.replace(/,(ill|well)$/gm, (_, label) => (label === 'ill' ? ',well' : ',ill'));

test('an owner with most rows and reversed labels loses its share and its reputation, and the others learn', async () => {
  await using consortium = new Consortium(agreedModel(WARDS));
  expect(reversed(patients(3, 10))).not.toBe(patients(3, 10));
  const owners = await startOwners(consortium, [patients(1, 400), patients(2, 300), reversed(patients(3, 2000))]);
  const [{ best, commonRounds }] = await untilFinal(owners);
  expect(best.metrics.accuracy).toBeGreaterThan(0.85);
  expect(commonRounds.members).toEqual([
    expect.not.objectContaining({ lowered: expect.anything() }),
    expect.not.objectContaining({ lowered: expect.anything() }),
    expect.objectContaining({ name: 'c', share: 0, trust: 0 }),
  ]);
  const { flock, birds } = owners[0];
  const metrics = await (await fetch(`${flock.birds.get(birds[0].name)!.running.url}/metrics`)).text();
  const learningOf = (owner: string): number =>
    Number(metrics.match(new RegExp(`peer_reputation_ratio{peer="${owner}[^"]*",part="learning"} (.*)`))?.[1]);
  expect([learningOf('b') > 0.55, learningOf('c') < 0.45], metrics.match(/.*reputation.*/g)?.join('\n')).toEqual([
    true,
    true,
  ]);
});
