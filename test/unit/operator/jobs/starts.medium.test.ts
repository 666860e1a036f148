import { describe, expect, it } from 'vitest';
import type { Existing } from '../../../../src/lib/kube/index.ts';
import type { ChainJob } from '../../../../src/market/chain/index.ts';
import { type ChainCharter, type CharterModel, MAX_STUCK_JOBS } from '../../../../src/network/membership/index.ts';
import type { JobsPlan } from '../../../../src/operator/jobs/plan.ts';
import type { RecordedStarts } from '../../../../src/operator/jobs/starts.ts';
import type { Model } from '../../../../src/operator/kinds.ts';
import { effectiveSpec } from '../../../../src/operator/objects/effective-spec.ts';
import { bonded, job, plan, viewOf } from './fixtures.ts';

const view = viewOf([]);
const idsFrom = (first: number, length: number) => Array.from({ length }, (_, at) => first + at);

const charterWith = (starts: Partial<RecordedStarts>, genesis = view.genesis) => ({
  chain: { network: view.network, genesis, work: [], ...starts } as unknown as ChainCharter,
  models: [],
});

/** Plans once a turn, while no Model is ever trained. */
function plansOf(turns: number, turnSeconds: number, jobsIn: (turn: number) => ChainJob[]): JobsPlan[] {
  let models: Existing<Model>[] = [];
  const plans: JobsPlan[] = [];
  for (let turn = 0; turn < turns; turn++) {
    const nowSeconds = turnSeconds * turn;
    const recorded = charterWith(plans.at(-1)?.starts ?? {});
    const next = plan({ view: viewOf(jobsIn(turn)), models, recorded, nowSeconds });
    const created = next.actions.flatMap((action) => (action.do === 'create' ? (action.object as Model) : []));
    const creationTimestamp = new Date(1000 * nowSeconds).toISOString();
    models = [
      ...models.filter(({ metadata }) => next.matches.some(({ model }) => model?.name === metadata.name)),
      ...created.map((one) => ({ ...one, metadata: { ...one.metadata, uid: one.metadata.name, creationTimestamp } })),
    ] as Existing<Model>[];
    expect(models.length).toBeLessThanOrEqual(18);
    plans.push(next);
  }
  return plans;
}

const turnsWithPlace = (id: number, plans: readonly JobsPlan[]): number[] =>
  plans.flatMap(({ matches }, turn) =>
    matches.some((match) => match.job.id === id && match.phase === 'Training') ? [turn] : [],
  );

describe('better offers that cannot be loaded', () => {
  it('delay a job by those before it and nine later ones, while more come all the time', () => {
    const jobsIn = (turn: number) => idsFrom(1, turn + 4).map((id) => job(id, id === 3 ? 600 : 900));
    expect(turnsWithPlace(3, plansOf(12, 601, jobsIn))).toEqual([11]);
  });

  it('keep no job out if more of them are before it than a network has Models', () => {
    const older = idsFrom(1, 20).map((id) => job(id, 900));
    const jobsIn = (turn: number) => [...older, job(21, 600), ...idsFrom(22, turn).map((id) => job(id, 2000))];
    expect(turnsWithPlace(21, plansOf(30, 601, jobsIn))).toEqual([29]);
  });

  it.each<[string, (id: number, newest: number) => ChainJob[]]>([
    ['end', (id, newest) => [job(id, 900, id < newest ? { end: 0 } : {})]],
    ['leave the view', (id, newest) => (id < newest ? [] : [job(id, 900)])],
    ['outbid each other', (id) => [job(id, 900 + id)]],
  ])('keep no job out if they %s before they are stuck', (_, falseJob) => {
    const jobsIn = (turn: number) => [job(1, 600), ...idsFrom(2, turn + 1).flatMap((id) => falseJob(id, turn + 2))];
    // The ninth loses its place in turn 9, and the next plan reads that from the charter.
    expect(turnsWithPlace(1, plansOf(14, 10, jobsIn))).toEqual([10, 11, 12, 13]);
  });

  it('gain no time by outbidding each other in turn', () => {
    const jobsIn = (turn: number) => [job(1, 600), job(2, 900), job(3, turn % 2 === 0 ? 800 : 1000)];
    expect(turnsWithPlace(1, plansOf(7, 201, jobsIn))).toEqual([6]);
  });

  it('cannot get a job set aside by outbidding it before it trains', () => {
    const plans = plansOf(8, 301, (turn) => [job(1, 600), ...idsFrom(2, turn > 0 ? 3 : 0).map((id) => job(id, 900))]);
    expect(turnsWithPlace(1, plans)).toEqual([0, 7]);
    expect(plans[7]!.starts).toEqual({ stuck: [2, 3, 4], interrupted: [{ id: 1, seconds: 301, resumedAt: 7 * 301 }] });
  });

  it('leave the order of later jobs as governance has set it', () => {
    const recorded = charterWith({ stuck: idsFrom(1, 30) });
    const { matches } = plan({ view: viewOf([job(31, 600), job(32, 900)]), recorded });
    expect(matches.map(({ phase }) => phase)).toEqual(['Waiting', 'Training']);
  });

  it('are forgotten first if they no longer run', () => {
    const { starts } = plan({ recorded: charterWith({ stuck: [1, ...idsFrom(10, MAX_STUCK_JOBS)] }) });
    expect(starts.stuck).toEqual([1, ...idsFrom(11, MAX_STUCK_JOBS - 1)]);
  });
});

it('a job with one bond uses up its time while it has a place and waits for its price', () => {
  const plans = plansOf(3, 301, () => [job(1, 400, bonded(1)), job(2, 600)]);
  expect(turnsWithPlace(1, plans)).toEqual([]);
  expect(turnsWithPlace(2, plans)).toEqual([2]);
});

it('passing time does not change the charter, whether an interrupted job waits or has a place again', () => {
  const plans = plansOf(5, 10.3, (turn) => [job(1, 600), ...(turn === 1 || turn === 2 ? [job(2, 900)] : [])]);
  expect(plans[2]!.starts).toEqual(plans[1]!.starts);
  expect(plans[3]!.starts).not.toEqual(plans[2]!.starts);
  expect(plans[4]!.starts).toEqual(plans[3]!.starts);
});

it('a job whose time runs out during an outage of the chain stays in training, and the next one joins it', () => {
  const jobs = [job(1, 900), job(2, 600)];
  const before = plansOf(2, 1, () => jobs)[1]!;
  const models = before.models as Existing<Model>[];
  const recorded = {
    chain: { ...charterWith(before.starts).chain, work: before.work },
    models: models.map((model) => ({ uid: before.work[0]!.model, spec: effectiveSpec(model) }) as CharterModel),
  };

  const during = plan({ view: undefined, models, recorded, nowSeconds: 3600 });
  expect(during.work).toMatchObject([{ id: 1, isPaused: false }]);
  expect(during.models).toEqual(before.models);
  expect(during.starts).toEqual(before.starts);

  const after = plan({ view: viewOf(jobs), models, recorded, nowSeconds: 3601 });
  expect(after.starts.stuck).toEqual([1]);
  expect(after.matches.map(({ phase }) => phase)).toEqual(['Training', 'Training']);
});

it('a job that trains is forgotten', () => {
  const [model] = plansOf(2, 1, () => [job(1, 600)])[1]!.models;
  const models = [{ ...model, status: { updates: 1 } } as Existing<Model>];
  for (const starts of [{ stuck: [1] }, { interrupted: [{ id: 1, seconds: 5 }] }])
    expect(plan({ models, recorded: charterWith(starts) }).starts).toEqual({ stuck: [], interrupted: [] });
});

it('the jobs of an earlier deployment with the same name are forgotten', () => {
  const starts = { stuck: [1], interrupted: [{ id: 2, seconds: 5 }] };
  expect(plan({ recorded: charterWith(starts) }).starts).toEqual(starts);
  expect(plan({ recorded: charterWith(starts, view.genesis - 1) }).starts).toEqual({ stuck: [], interrupted: [] });
});
