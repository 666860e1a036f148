/**
 * dp-sgd.medium.test.ts audits the private steps. Here they are replaced by fixed ones. So whatever still tells two neighbouring data sets
 * apart has left the site outside of its epsilon.
 */
import { gunzipSync } from 'node:zlib';
import { expect, test, vi } from 'vitest';
import { createLearner, type LearnerInit } from '../../../../src/ml/learning/index.ts';
import { planLeases } from '../../../../src/operator/privacy/leases.ts';
import { jointReportOf } from '../../../../src/validator/joint/joint-report.ts';
import { Notary } from '../../../../src/validator/learn/loops/common-rounds/agreement/notes.ts';
import type { Verdict } from '../../../../src/validator/learn/loops/common-rounds/rules/parts.ts';
import { patient } from '../../../time-limits.ts';
import { DIGITS } from '../../ml/learning/fleet.ts';
import { eventually } from '../flock.ts';
import { Consortium } from '../joint/consortium.ts';
import { agreedModel, shownBy, untilFinal } from './members.ts';

const STEPS = 40;
const ROWS = gunzipSync(DIGITS).toString().trim().split('\n');
const ODD_ROW = `${'16,'.repeat(64)}3`;
const model = agreedModel({
  architecture: { preset: 'logistic' },
  data: { source: { builtin: 'digits' }, classes: 10, scale: '16', partition: 'own' },
  learning: {
    ...{ commonRounds: {}, waitMilliseconds: 10, localSteps: 10 },
    privacy: { epsilon: '8', steps: STEPS, samplingRate: '0.1' },
  },
  versions: { everyAge: 100 },
});

function withFixedSteps(init: LearnerInit): ReturnType<typeof createLearner> {
  const learner = createLearner(init);
  const { trainedWeights } = learner;
  let round = 0;
  return Object.assign(learner, {
    async trainedWeights() {
      const { length } = await trainedWeights();
      round++;
      return new Uint8Array(Float32Array.from({ length: length / 4 }, (_, at) => Math.sin(at + round) / 10).buffer);
    },
  });
}

/** What the others get from the first owner, without what follows from times and keys: its offers, its report, and the state that all sign. */
async function receivedFrom(rows: readonly string[]) {
  using signed = vi.spyOn(Notary.prototype, 'sign');
  await using consortium = new Consortium(model);
  const files = [rows, ROWS.slice(400, 700), ROWS.slice(700, 900)].map((some) => some.join('\n'));
  const owners = await Promise.all(files.map((file, at) => consortium.owner('abc'[at]!, 'exposed', [file])));
  await consortium.agree(owners);
  await Promise.all(owners.map((owner) => consortium.start(owner, { createLearner: withFixedSteps })));
  await eventually('all budgets to be leased', 90, async () => {
    for (const owner of owners) {
      const recorded = consortium.models.get(owner.name)?.privacy;
      const world = { recorded, roundSteps: 10, spentInStatus: 0, reports: await shownBy([owner]) };
      const privacy = planLeases({ ...world, privacy: model.spec.learning.privacy! });
      consortium.models.set(owner.name, { ...model, privacy });
      if (privacy.spent !== recorded?.spent) await consortium.charter(owner);
    }
    return [...consortium.models.values()].every(({ privacy }) => privacy?.spent === STEPS) || undefined;
  });
  const [{ commonRounds }] = await untilFinal(owners);
  const { operator, birds } = owners[0]!;
  const report = await eventually('the last report', 30, async () => {
    const own = operator.reports.get(birds[0].name);
    return own?.models[0]?.isDone && own.models[0].best?.metrics ? own : undefined;
  });
  const options = { joint: { owner: 'a' } as never, models: [model], votingAge: () => undefined, evidence: {} };
  const offers = signed.mock.results.flatMap(({ value }) => {
    const { at: _at, after: _after, envelope: _envelope, spent: _leased, author, verdicts = [], ...offer } = value;
    const harms = Object.fromEntries((verdicts as Verdict[]).map(({ name, harm }) => [name, harm]));
    return offer.kind === 'offer' && author === birds[0].member.peerId ? { ...offer, harms } : [];
  });
  const text = JSON.stringify(jointReportOf(report, options).models).replace(/"(cid|at)":[^,}]+/g, '"$1":0');
  return { offers, commonRounds, report: JSON.parse(text) };
}

test('nothing but its steps tells another owner of one more private row', { timeout: patient(240_000) }, async () => {
  const [without, withRow] = [
    await receivedFrom(ROWS.slice(0, 300)),
    await receivedFrom([...ROWS.slice(0, 300), ODD_ROW]),
  ];
  expect(withRow).toEqual(without);
  expect(without.offers.flatMap(({ weights, round }) => (weights ? round : []))).toEqual([1, 2, 3, 4]);
});
