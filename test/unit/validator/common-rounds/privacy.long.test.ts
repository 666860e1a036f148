import { gunzipSync } from 'node:zlib';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createLearner, type LearnerInit } from '../../../../src/ml/learning/index.ts';
import { planLeases } from '../../../../src/operator/privacy/leases.ts';
import { Notary } from '../../../../src/validator/learn/loops/common-rounds/agreement/notes.ts';
import { DIGITS } from '../../ml/learning/fleet.ts';
import { eventually } from '../flock.ts';
import { Consortium, type Owner } from '../joint/consortium.ts';
import { agreedModel, loseVolume, shownBy, until, untilFinal } from './members.ts';

const STEPS = 160;
const ROWS = gunzipSync(DIGITS).toString().trim().split('\n');

test('owners take only their leased steps, and end together although one has lost steps in a restart', async () => {
  const model = agreedModel({
    data: { source: { builtin: 'digits' }, classes: 10, scale: '16', partition: 'own' },
    learning: {
      ...{ commonRounds: {}, waitMilliseconds: 10, localSteps: 10 },
      privacy: { epsilon: '8', steps: STEPS, samplingRate: '0.1' },
    },
    versions: { everyAge: 100 },
  });
  const signed = vi.spyOn(Notary.prototype, 'sign');
  onTestFinished(() => signed.mockRestore());
  await using consortium = new Consortium(model);
  const a = await consortium.owner('a', 'exposed', [ROWS.slice(600).join('\n')]);
  const b = await consortium.owner('b', 'dials', [ROWS.slice(0, 600).join('\n')]);
  const taken: Record<string, number> = {};
  const start = (owner: Owner) =>
    consortium.start(owner, {
      createLearner(init: LearnerInit) {
        const learner = createLearner(init);
        const { update } = learner;
        return Object.assign(learner, {
          async update(leased = 0) {
            const result = await update(leased);
            taken[owner.name] = (taken[owner.name] ?? 0) + leased;
            return result;
          },
        });
      },
    });
  /** Does what the owner's operator does. @returns the steps that it has leased so far */
  const lease = async (owner: Owner): Promise<number> => {
    const recorded = consortium.models.get(owner.name)?.privacy;
    const reports = await shownBy([owner]);
    const privacy = planLeases({ privacy: model.spec.learning.privacy!, recorded, spentInStatus: 0, reports });
    consortium.models.set(owner.name, { ...model, privacy });
    if (privacy.spent !== recorded?.spent) await consortium.charter(owner);
    return privacy.spent;
  };
  await consortium.agree([a, b]);
  for (const owner of [a, b]) await start(owner);
  await until('both to ask for steps', [a, b], ({ privacy }) => privacy);

  await lease(b);
  await until(
    'b to wait for a, which has no steps',
    [b],
    ({ commonRounds }) => commonRounds?.waitingFor?.[0] === 'a' && taken.b,
  );
  expect(taken).toEqual({ b: 10 });
  await b.flock.stop(b.birds[0].name);
  await start(b);

  await eventually('both budgets to be leased', 60, async () =>
    (await lease(a)) + (await lease(b)) === 2 * STEPS ? true : undefined,
  );
  const [ended] = await untilFinal([a, b]);
  expect(taken).toEqual({ a: STEPS, b: STEPS - 10 });
  const [ofA, ofB] = ended.commonRounds.members;
  expect(ofB.rounds).toBeLessThan(ofA.rounds);
  expect(ofB.share).toBe(0.5);
  const offers = signed.mock.calls.flatMap(([note]) => (note.kind === 'offer' && note.weights ? note : []));
  expect(new Set(offers.map(({ rows }) => rows))).toEqual(new Set([undefined]));

  // Its operator forgets the count too, as in a copy from before the run. Only the signed record has it then.
  await b.flock.stop(b.birds[0].name);
  await loseVolume(b.birds[0]);
  consortium.models.set(b.name, model);
  await consortium.charter(b);
  await start(b);
  for (const shown of await untilFinal([a, b])) expect(shown.certified.cid).toBe(ended.certified.cid);
  expect(await until('b to report its steps', [b], ({ privacy }) => privacy)).toMatchObject([
    { privacy: { seen: STEPS } },
  ]);
  expect(await lease(b)).toBe(STEPS);
  expect(taken).toEqual({ a: STEPS, b: STEPS - 10 });
  for (const { operator, birds } of [a, b])
    await expect.poll(() => operator.reports.get(birds[0].name)?.models[0]).toMatchObject({ isDone: true });
});
