import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test, vi } from 'vitest';
import { createLearner, type LearnerInit } from '../../../src/ml/learning/index.ts';
import { patients, WARD_DATA } from '../ml/learning/wards.ts';
import { digits, eventually, Flock } from './flock.ts';
import { tapTraffic, tracesOf } from './traffic.ts';

const FILES = [
  `${patients(1, 400, ['age', 'ward', 'outcome', 'secretname'])}30,secret-ward,ill,secret-patient\n`,
  patients(2, 250, ['secretname', 'outcome', 'ward', 'age'], ';'),
  patients(3, 300, ['ward', 'outcome', 'age'], '\t'),
];

test('validators with different private files certify versions, agree on the best, and send no trace of their rows', async () => {
  using traffic = tapTraffic();
  await using flock = await Flock.make();
  const birds = await Promise.all(['flock-0', 'flock-1', 'flock-2'].map((name) => flock.hatch(name)));
  await Promise.all(birds.map(({ folder }, i) => writeFile(path.join(folder, 'own.csv'), FILES[i]!)));
  const members = birds.map(({ member }) => member);
  const model = digits({
    architecture: { preset: 'logistic' },
    data: WARD_DATA,
    learning: { waitMilliseconds: 50, baseline: true, weighByRows: true },
    serving: { version: 'best' },
  });
  await flock.charter(
    members,
    [model],
    [{ model: model.uid, index: 0, of: 1, holders: members.map((one) => one.peerId) }],
  );
  let trusts = (): number[] => [];
  const watched = (init: LearnerInit) => {
    const learner = createLearner(init);
    const { mock } = vi.spyOn(learner, 'merge');
    trusts = () => mock.calls.map(([, sender]) => sender!.trust);
    return learner;
  };
  await Promise.all(birds.map((bird, i) => flock.start(bird, i === 0 ? { createLearner: watched } : {})));

  let first: string | undefined;
  const all = await eventually('all validators to choose one version that has beaten the first', 90, async () => {
    const models = await Promise.all(birds.map(async ({ name }) => (await flock.status(name)).models[0]));
    const { best } = models[0] ?? {};
    first ??= best?.cid;
    const agrees = (one: (typeof models)[number]): boolean =>
      one?.best?.cid === best?.cid &&
      one?.best?.metrics !== undefined &&
      one.serves !== undefined &&
      one.alone !== undefined;
    return models.every(agrees) && best.cid !== first ? models : undefined;
  });
  for (const { best, alone, losses } of all) {
    expect(best.metrics.accuracy).toBeGreaterThan(0.85);
    expect(alone.accuracy).toBeGreaterThan(0.85);
    expect(losses.length).toBeGreaterThan(0);
  }
  expect(new Set(all.map(({ best }) => best.metrics.loss)).size).toBe(3);
  expect(trusts().at(-1), 'the weight of a peer with fewer rows').toBeLessThan(0.9);

  const sent = traffic.sent();
  // The schema in a manifest, and a field of reports.
  for (const known of ['north', 'charterSeq']) expect(sent.includes(known), known).toBe(true);
  expect(tracesOf(FILES, sent)).toEqual([]);
});
