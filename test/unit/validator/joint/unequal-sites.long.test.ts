import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { patients, WARD_DATA } from '../../ml/learning/wards.ts';
import { digits, eventually } from '../flock.ts';
import { Consortium, type Owner } from './consortium.ts';

const consortium = new Consortium(
  digits({
    architecture: { preset: 'logistic' },
    data: WARD_DATA,
    learning: {
      commonRounds: {},
      pace: 'adaptive',
      localSteps: 20,
      earlyStopping: { patience: 400, minDelta: '0.05' },
    },
    versions: { everyAge: 200 },
    serving: { version: 'best' },
  }),
);
let [hub, healthy, tiny, late] = [] as unknown as [Owner, Owner, Owner, Owner];

const reportOf = ({ operator, birds }: Owner) => operator.reports.get(birds[0].name)?.models[0];
const fileOf = ({ birds }: Owner): string => path.join(birds[0].folder, 'own.csv');
const roundsOf = ({ name }: Owner): number =>
  reportOf(hub)?.commonRounds?.members.find((one) => one.name === name)?.rounds ?? 0;

/** Waits until the rounds have ended above this height, and all these owners serve one version. */
const ended = (owners: readonly Owner[], above = 0) =>
  eventually(`one final version above ${above}`, 120, async () => {
    const first = reportOf(hub);
    const isCommon = owners
      .map(reportOf)
      .every((one) => one?.commonRounds?.final && (one.certified?.age ?? 0) > above && one.serves === first?.best?.cid);
    return isCommon && first?.best?.metrics ? first : undefined;
  });

// The tests follow one another on one network.
describe('common rounds in which only one owner has an address', () => {
  afterAll(() => consortium[Symbol.asyncDispose]());

  it('count a site with one class, and one with a hundredth of the rows', async () => {
    hub = await consortium.owner('hub', 'exposed', [patients(1, 800)]);
    healthy = await consortium.owner('healthy', 'dials', [patients(2, 200).replace(/.*,ill\n/g, '')]);
    tiny = await consortium.owner('tiny', 'dials', [patients(3, 8)]);
    late = await consortium.owner('late', 'dials', ['']);
    await Promise.all([hub, healthy, tiny, late].map((owner) => consortium.start(owner)));
    await consortium.agree([hub, healthy, tiny, late]);
    const { best, commonRounds } = await ended([hub, healthy, tiny]);
    expect(best?.metrics?.accuracy).toBeGreaterThan(0.85);
    expect([healthy, tiny, late].map(roundsOf)).toEqual([commonRounds?.round, commonRounds?.round, 0]);
  });

  it('go on for an owner that gives its rows after the end, while another is away', async () => {
    const above = reportOf(hub)?.certified?.age;
    await tiny.flock.stop(tiny.birds[0].name);
    await writeFile(fileOf(late), patients(4, 300));
    await ended([hub, healthy, late], above);
    expect(roundsOf(late)).toBeGreaterThan(0);
  });

  it('give the final version to the one that returns', async () => {
    await consortium.start(tiny);
    await ended([hub, healthy, tiny, late], reportOf(tiny)?.certified?.age);
  });
});
