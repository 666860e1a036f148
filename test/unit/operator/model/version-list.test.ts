import { describe, expect, it } from 'vitest';
import { MAX_LISTED_VERSIONS, Model, requiredAfter } from '../../../../src/api/index.ts';
import type { ModelReport } from '../../../../src/network/overlay/index.ts';
import { modelEvents } from '../../../../src/operator/model/events.ts';
import { effectiveSpec } from '../../../../src/operator/objects/effective-spec.ts';
import { NOW } from '../cluster.ts';
import {
  BAD,
  edited,
  four,
  GOOD,
  judged,
  keeping,
  listOf,
  messageOf,
  modelWith,
  stateOf,
  validator,
  version,
} from './reporting-fleet.ts';

const EARLIER = { ...GOOD, until: NOW - 60_000 };
const first = judged(modelWith(), four(keeping([GOOD])));
const replaced = judged(first, four(keeping([BAD, EARLIER])));
const withoutList = ({ versions, ...rest }: Partial<ModelReport>): Partial<ModelReport> => rest;

describe('the list of versions', () => {
  it('has the version that answered before a change, with its details', () => {
    expect(listOf(replaced)).toEqual(['1500 served best newest', '700 earlier']);
    expect(Model.parse(replaced).status?.versions?.[1]).toMatchObject({
      voters: 4,
      data: GOOD.data,
      metrics: { accuracy: '0.87', loss: '0.33' },
      lead: { metric: 'balancedAccuracy', value: '0.86', baseline: '0.5' },
      servedUntil: '2026-11-21T11:59:00Z',
    });
    expect(modelEvents(first.status, replaced.status).map(({ reason }) => reason)).toContain('VersionReplaced');
  });

  it('has the lead of the validators that give the metrics, also of one that measures later', () => {
    const site = (node: string, rmse: number) =>
      validator(
        node,
        keeping([{ ...GOOD, metrics: { rmse }, lead: { metric: 'rmse', value: rmse, baseline: 2 * rmse } }]),
      );
    const early = judged(modelWith(), [validator('a', keeping([version(700)])), site('b', 1), site('c', 100)]);
    const all = judged(early, [site('a', 10), site('b', 1), site('c', 100)]);
    const oneList = judged(all, [
      validator('a', withoutList(keeping([{ ...GOOD, metrics: { rmse: 10 } }]))),
      site('b', 1),
      site('c', 100),
    ]);
    for (const { status } of [all, oneList])
      expect(status.versions?.[0]).toMatchObject({ metrics: { rmse: '10' }, lead: { value: '10', baseline: '20' } });
  });

  it('has the lead of all sites for an earlier version too, whichever two have measured it first', () => {
    const site = (node: string, loss: number) =>
      validator(
        node,
        keeping([BAD, { ...EARLIER, metrics: { loss }, lead: { metric: 'loss', value: loss, baseline: 4 } }]),
      );
    const early = judged(modelWith(), [validator('a', keeping([BAD, version(700)])), site('b', 1), site('c', 3)]);
    const { status } = judged(early, [site('a', 0.5), site('b', 1), site('c', 3)]);
    expect(status.versions?.[1]).toMatchObject({ metrics: { loss: '1' }, lead: { value: '1' } });
  });

  it('has the metrics of an earlier version on the present own rows, once all lists are here', () => {
    const lists = [0.2, 0.3, 0.4].map((accuracy) => keeping([BAD, { ...EARLIER, metrics: { accuracy } }]));
    const accuracyWith = (third: Partial<ModelReport>) =>
      judged(replaced, [validator('a', lists[0]), validator('b', lists[1]), validator('c', third)]).status.versions?.[1]
        ?.metrics?.accuracy;
    expect([accuracyWith(withoutList(lists[2]!)), accuracyWith(lists[2]!)]).toEqual(['0.87', '0.3']);
  });

  it('has times on the clock of the operator', () => {
    const day = 86_400_000;
    const said = keeping([BAD, { ...GOOD, at: NOW + day - 600_000 }]);
    const { status } = judged(modelWith(), [validator('a', said, day)]);
    expect(status.versions?.[1]?.certifiedAt).toBe('2026-11-21T11:50:00Z');
  });

  it.each([
    ['the same reports arrive a little later', four(keeping([BAD, { ...EARLIER, until: EARLIER.until + 3000 }]))],
    ['other Models have their turn', four(withoutList(keeping([BAD])))],
    ['all validators are new, and know no details', four(keeping([version(1500), version(700)]))],
    ['only one validator has the earlier version', four(keeping([BAD]), keeping([BAD, EARLIER]))],
    ['the last one that may have it is silent', [validator('e', undefined), ...four(keeping([BAD]))]],
    ['only a new validator reports', four(undefined, keeping([BAD]))],
    ['the validators are stopped', four(undefined).map((one) => ({ ...one, stopped: true }))],
    [
      'one validator invents versions and figures',
      four(
        keeping([BAD, EARLIER]),
        keeping([
          version(9000, { until: NOW }),
          { ...BAD, updates: 1, until: NOW },
          { ...EARLIER, metrics: { f1: 1 } },
        ]),
      ),
    ],
  ])('stays as it is when %s', (_, learners) => {
    expect(judged(replaced, learners).status.versions).toEqual(replaced.status.versions);
  });

  it.each([
    ['report', keeping([BAD, GOOD], GOOD.cid)],
    ['are starting', undefined],
  ])('keeps the versions that a newcomer has yet to get from deleted validators that %s', (_, said) => {
    const learners = [...four(said).map((one) => ({ ...one, leaving: true })), validator('e', keeping([BAD], ''))];
    const held = judged(first, four(keeping([BAD, GOOD], GOOD.cid)));
    expect(listOf(held)).toEqual(['1500 best newest', '700 served']);
    for (const before of [held, replaced])
      expect(judged(before, learners).status.versions).toEqual(before.status.versions);
  });

  it('loses a version that no validator keeps, unless the spec names it', () => {
    const learners = four(keeping([BAD]));
    expect(listOf(judged(replaced, learners))).toEqual(['1500 served best newest']);
    expect(listOf(judged(edited(replaced, { learning: { resumeFrom: '700' } }), learners))).toContain('700 earlier');
  });

  it('is empty once the validators are gone with their volumes', () => {
    const { status } = judged(replaced, []);
    expect([status.versions, status.servedVersion, status.servedMetrics]).toEqual([undefined, undefined, undefined]);
  });

  it('has the newest and the best version of validators that send no list, and no more than they keep', () => {
    const report = (age: number) => withoutList({ ...keeping([version(age)], GOOD.cid), best: GOOD });
    const last = [800, 900, 1000, 1100].reduce((model, age) => judged(model, four(report(age))), first);
    expect(listOf(last)).toEqual(['1100 newest', '1000', '900', '700 served best']);
  });

  it('keeps the last versions.history earlier versions by time, and does not take back one that the charter still names', () => {
    const [old, last] = [version(900, { until: NOW - 300_000 }), EARLIER];
    const spec = { versions: { history: 1, keep: 1 } };
    const short = judged(modelWith(spec), four(keeping([BAD, old, last])));
    expect(listOf(short)).toEqual(['1500 served best newest', '700 earlier']);
    expect(listOf(judged(short, four(keeping([BAD, version(900), last]))))).toEqual(listOf(short));
  });

  it('leaves out the oldest versions without a role if it is too long', () => {
    const many = (from: number) => Array.from({ length: 23 }, (_, at) => version(from - at));
    const before = judged(modelWith({ versions: { keep: 100 } }), four(keeping([...many(2000), EARLIER])));
    const list = listOf(judged(before, four(withoutList(keeping(many(3000))))));
    expect([list.length, list.at(-1)]).toEqual([MAX_LISTED_VERSIONS, '700 earlier']);
  });
});

describe('a rollback by number', () => {
  const pinned = edited(replaced, { serving: { version: '700' } });
  const loading = { ...keeping([{ ...BAD, until: NOW }, GOOD]), generation: 2, pinned: version(700) };
  const loaded = { ...loading, serves: GOOD.cid };

  it('reaches validators as a CID, as does learning.resumeFrom', () => {
    expect(effectiveSpec(pinned).serving?.version).toBe(GOOD.cid);
    expect(effectiveSpec(edited(replaced, { learning: { resumeFrom: '700' } })).learning.resumeFrom).toBe(GOOD.cid);
  });

  it('keeps the version that has answered while only the first validator has woken', () => {
    expect(listOf(judged(pinned, four(undefined, loaded)))).toEqual(['1500 best newest earlier', '700 served']);
  });

  it('pushes no other version out of a full history while nothing answers', () => {
    const versions = { history: 2, keep: 1 };
    const oldest = version(300, { until: NOW - 300_000 });
    const full = judged(modelWith({ versions }), four(keeping([BAD, EARLIER, oldest])));
    const silent = { ...keeping([{ ...BAD, until: NOW }, GOOD, oldest], ''), generation: 2 };
    const during = judged(edited(full, { versions, serving: { version: '700' } }), four(silent));
    expect(listOf(during)).toEqual(['1500 best newest earlier', '700', '300 earlier']);
  });

  it('keeps the details of the replaced version until validators list its end', () => {
    const versions = { keep: 1 };
    const other = version(300, { until: NOW - 300_000, data: { digest: 'ba9876543210' } });
    const before = judged(modelWith({ versions }), four(keeping([BAD, GOOD, other], GOOD.cid)));
    const successors = { ...keeping([BAD, version(700), version(300)], other.cid), generation: 2 };
    const { status } = judged(edited(before, { versions, serving: { version: '300' } }), four(successors));
    expect(status.versions?.[1]).toMatchObject({ age: 700, roles: ['earlier'], metrics: { accuracy: '0.87' } });
  });

  it('is not named before it is loaded, and leaves the Model ready only for a while', () => {
    const waiting = judged(pinned, four(loading), { now: NOW - 31_000 });
    expect([waiting.status.servedVersion?.age, waiting.status.ready]).toEqual([1500, 'yes']);
    expect(stateOf(waiting, 'Serving')).toBe('Unknown InProgress');
    expect(judged(judged(waiting, four(loading)), four(loading)).status.ready).toBe('no: Pending');
  });

  it('is served with the metrics that it had on its own data, and has an event', () => {
    const after = judged(pinned, four(loaded, loading));
    expect(listOf(after)).toEqual(['1500 best newest earlier', '700 served']);
    expect(after.status.servedMetrics).toEqual({ accuracy: '0.87', loss: '0.33' });
    expect([stateOf(after, 'Serving'), after.status.serving?.validators]).toEqual([
      'True Reconciled',
      { ready: 3, total: 4 },
    ]);
    expect(modelEvents(replaced.status, after.status)).toContainEqual(
      expect.objectContaining({ reason: 'RolledBack', note: 'Rolled back from version 1500 to version 700.' }),
    );
  });

  it('does not serve another version that gets the number after a loss, and advises removing the pin', () => {
    const lost = judged(judged(pinned, four(loaded)), []);
    const namesake = version(700, { cid: version(7).cid });
    const learners = four({ ...keeping([version(1600), namesake], ''), generation: 2 });
    const later = judged(judged(lost, learners), learners);
    expect(effectiveSpec(later).serving?.version).toBe(GOOD.cid);
    expect(stateOf(later, 'Serving')).toBe('False VersionNotFound');
    const { spec } = JSON.parse(/has other weights.* -p '(.*)'$/.exec(messageOf(later, 'Serving')!)![1]!);
    const unpinned = judged(edited(later, spec), four({ ...keeping([version(1600), namesake]), generation: 3 }));
    expect([unpinned.status.ready, unpinned.status.servedVersion?.age]).toEqual(['yes', 1600]);
    expect(effectiveSpec(edited(unpinned, pinned.spec)).serving?.version).toBe(namesake.cid);
  });

  it.each([
    ['Serving', (name: string) => ({ serving: { version: name } })],
    ['Learning', (name: string) => ({ learning: { resumeFrom: name } })],
  ])('to an unknown number makes %s False, and the numbers that it advises are found', (type, specWith) => {
    const learners = four({ ...keeping([BAD, EARLIER]), generation: 2 });
    const wrong = judged(edited(replaced, specWith('701')), learners);
    expect([stateOf(wrong, type), wrong.status.ready]).toEqual(['False VersionNotFound', 'no: VersionNotFound']);
    const advised = [...(messageOf(wrong, type) ?? '').matchAll(/"(\d+)"/g)].map(([, name]) => name!);
    expect(advised).toEqual(['1500', '700']);
    for (const name of advised) expect(judged(edited(replaced, specWith(name)), learners).status.ready).toBe('yes');
  });

  it.each([{ version: '701' }, { gate: {} }])('says that a server of release 0.4.0 cannot read %j', (serving) => {
    const model = edited(replaced, { serving });
    expect(requiredAfter('0.4.0', effectiveSpec(model))).not.toEqual([]);
    const problem = { reason: 'ValidatorsOutdated', message: 'Upgrade the validator.' };
    const others = [validator('web', { generation: 2, problem })];
    const { status } = judged(model, four({ ...keeping([BAD]), generation: 2 }), { others });
    expect(status.ready).toBe('no: ValidatorsOutdated');
  });
});

describe('the weights that answer', () => {
  it('give the served metrics, while accuracy and loss stay those of the weights in training', () => {
    expect(first.status).toMatchObject({
      servedMetrics: { accuracy: '0.87', loss: '0.33' },
      accuracy: '0.5',
      loss: '0.9',
    });
  });

  it.each([
    ['with serving.version latest', { serving: { version: 'latest' } }, keeping([GOOD], 'training')],
    ['before the first version', {}, { serves: 'training' }],
  ])('are those in training %s', (_, spec, said) => {
    const { status } = judged(modelWith(spec), four(said));
    expect([status.servedMetrics, status.serving?.validators]).toEqual([
      { accuracy: '0.5', loss: '0.9' },
      { ready: 4, total: 4 },
    ]);
  });

  it('have the metrics of the version before until they are measured, but only if that had the same data', () => {
    const next = (digest: string) => judged(first, four(keeping([version(800, { data: { digest } })]))).status;
    expect(next(GOOD.data!.digest)).toMatchObject({ servedVersion: { age: 800 }, servedMetrics: { accuracy: '0.87' } });
    expect(next('0'.repeat(12)).servedMetrics).toBeUndefined();
  });

  it('keep their metrics when the data change', () => {
    const changed = edited(first, { data: { source: { builtin: 'digits' }, ignore: ['id'] } });
    const { status } = judged(changed, four({ ...keeping([version(700)]), generation: 2 }));
    expect([status.servedMetrics?.accuracy, status.bestVersion?.metrics]).toEqual(['0.87', undefined]);
  });

  it('are counted on all that are to answer, also on those that are starting or not ready', () => {
    const said = keeping([GOOD]);
    const others = [
      validator('starting', undefined),
      { ...validator('unready', said), isOutOfService: true },
      { ...validator('not-selected', said), onlyForwards: true },
      { ...validator('stopped', undefined), stopped: true },
    ];
    const { status } = judged(first, four(said), { others });
    expect([status.serving?.validators, status.ready]).toEqual([{ ready: 4, total: 6 }, 'yes']);
  });

  it('are those of the servers if the trainers only forward, but never an invented version', () => {
    const trainers = four(keeping([BAD, EARLIER])).map((one) => ({ ...one, onlyForwards: true }));
    const servedWith = (serves: string) =>
      judged(replaced, trainers, { others: [validator('web', { serves })] }).status.servedVersion?.age;
    expect([servedWith(GOOD.cid), servedWith(version(9000).cid)]).toEqual([700, 1500]);
  });
});
