import { expect, it } from 'vitest';
import { ChunkStore, Holdings } from '../../../../src/network/chunks/index.ts';
import { decodeReport, type ModelReport, reportLimits } from '../../../../src/network/overlay/index.ts';
import { ReputationBook } from '../../../../src/network/trust/index.ts';
import type { ModelTask } from '../../../../src/validator/learn/model-task.ts';
import { Problems } from '../../../../src/validator/problems.ts';
import { composeReport } from '../../../../src/validator/report/report.ts';
import { encodeFitting } from '../../../../src/validator/report/report-size.ts';
import { folder, heldOf, peer, report, version } from '../fixtures.ts';
import { digits } from '../flock.ts';

const model = (uid: string, message?: string): ModelReport => ({
  uid,
  age: 1,
  loss: null,
  accuracy: null,
  divergence: null,
  ...(message === undefined ? {} : { problem: { reason: 'DataMalformed', message } }),
});
const long = 'x'.repeat(reportLimits.message);

it('is sent as it is when it fits', () => {
  const small = report({ held: [heldOf(version(3), [0, 1])], problems: [{ reason: 'VolumeFull', message: long }] });
  expect(decodeReport(encodeFitting(small))).toEqual(small);
});

it('leaves out buffer maps from the end of the list when 16 KiB do not hold them all', () => {
  const bitmap = new Uint8Array(4000).fill(0xff);
  const held = Array.from({ length: 12 }, (_, i) => ({
    ...heldOf(version(1, i), [0]),
    chunks: 32_000,
    bitmap,
  }));
  const sent = decodeReport(encodeFitting(report({ held })));
  expect(sent.held.map(({ cid }) => cid)).toEqual(held.slice(0, sent.held.length).map(({ cid }) => cid));
  expect(sent.held.length).toBe(3);
});

it('shortens sentences before it leaves out the newest maps, and reputation before the last of them', () => {
  const models = Array.from({ length: 16 }, (_, i) => model(`uid-${i}`, long));
  const reputation = Array.from({ length: 64 }, (_, i) => ({
    peerId: `${peer(1).slice(0, -2)}${'123456789ABCDEFGH'[i % 16]}${'123456789ABCDEFGH'[i >> 4]}`,
    storage: 0.5,
    learning: 0.5,
    interactions: 0.5,
  }));
  const bitmap = new Uint8Array(1000);
  const held = models
    .slice(0, 6)
    .map(({ uid }, i) => ({ ...heldOf(version(1, i), [0]), model: uid, chunks: 8000, bitmap }));
  const problems = Array.from({ length: 16 }, (_, i) => ({ reason: `Reason${i}`, message: long }));
  const sent = decodeReport(encodeFitting(report({ models, reputation, held, problems })));
  expect(sent.models).toHaveLength(16);
  expect(sent.problems[0]?.message).toHaveLength(120);
  expect(sent.models[0]?.problem?.message).toHaveLength(120);
  expect(sent.held).toHaveLength(6);
  expect(sent.reputation.length).toBeLessThan(64);
});

it('leaves out notes on data before it shortens problems', () => {
  const notes = Array.from({ length: reportLimits.notes }, () => 'x'.repeat(reportLimits.note));
  const models = Array.from({ length: 16 }, (_, i) => ({ ...model(`uid-${i}`), notes }));
  const problems = [{ reason: 'VolumeFull', message: long }];
  const sent = decodeReport(encodeFitting(report({ models, problems })));
  expect(sent).toEqual(report({ models: models.map(({ uid }) => model(uid)), problems }));
});

it('leaves out most tallies, and other commitments in each report, if many models are audited', () => {
  const models = Array.from({ length: 16 }, (_, i) => ({ ...model(`uid-${i}`), commitment: new Uint8Array(1100) }));
  const audits = models.map(({ uid }) => ({ model: uid, peerId: peer(1), claimed: 1, audited: 1, failed: 0 }));
  const sent = [1000, 3007].map((at) => decodeReport(encodeFitting(report({ at, models, audits }))));
  expect(sent.map((one) => one.audits?.length)).toEqual([4, 4]);
  const committed = sent.map((one) => one.models.flatMap(({ uid, commitment }) => (commitment ? [uid] : [])));
  expect([committed[0]?.length, new Set(committed.flat()).size]).toEqual([13, 16]);
});

it('does not hide an error other than the size', () => {
  expect(() => encodeFitting(report({ at: -1 }))).toThrow('report is malformed: at');
});

it('reports the certified version of each model first, then the newest versions, and how data are read', async () => {
  const store = await ChunkStore.open(await folder());
  const holdings = new Holdings(store);
  const certified = version(1, 1);
  for (let age = 1; age <= 20; age++) {
    const built = version(1, age);
    holdings.follow(built.cid, built.manifest);
  }
  const data = { file: 'large.csv', step: 'reading', bytes: 49, of: 100 } as const;
  const loading = { model: digits(), progress: { age: 0, data }, sameData: {} };
  const notes = ['a'.repeat(300), ...Array.from({ length: 9 }, (_, i) => `Note ${i}.`)];
  const loaded = {
    ...loading,
    sameData: { digest: 'a'.repeat(64) },
    learner: { input: { columns: 1, scaling: { factor: 1 }, notes, classes: 2, schema: { classes: ['fraud', 'ok'] } } },
  };
  const problems = new Problems();
  for (let i = 0; i < 40; i++) problems.set(`place ${i}`, { reason: `Reason${i}`, message: long + long });
  const parts = {
    node: 'flock-0',
    freeBytes: async () => 5,
    charterSeq: () => 1,
    unreadable: () => [],
    peers: () => [],
    tasks: () => [loading, loaded] as unknown as ModelTask[],
    latest: () => ({ version: certified.cid.toString(), age: 1, signatures: [] }) as never,
    certifiedAt: () => 0,
    selected: () => ({}),
    holdings,
    usedBytes: () => 7,
    reputation: new ReputationBook({ now: () => 0 }),
    members: () => new Set([peer(1)]),
    problems,
    services: () => [{ report: () => ({ evidence: [new Uint8Array(700)] }) }],
    closed: async () => ({ charterSeq: 1, heights: [{ uid: 'uid-1', from: 800 }] }),
    clock: () => 1,
  };
  const made = await composeReport(parts, (tasks) => tasks);
  expect(made.held[0]?.cid).toBe(certified.cid.toString());
  expect(made.held[1]?.cid).toBe(version(1, 20).cid.toString());
  expect(made.held).toHaveLength(12);
  expect(made.models).toMatchObject([{ age: 0, loading: 'reading large.csv, 40 %' }, { age: 0 }]);
  expect(made.models[0]).not.toHaveProperty('notes');
  expect(made.models.map(({ classes }) => classes).slice(0, 2)).toEqual([undefined, { count: 2, positive: 'ok' }]);
  expect(made.models.map((one) => one.data)).toEqual([undefined, { generation: 1, digest: 'a'.repeat(64) }]);
  expect(made.models[1]?.notes).toHaveLength(reportLimits.notes);
  expect(made.models[1]?.notes?.[0]).toBe(`${'a'.repeat(199)}…`);
  expect(made.models[1]?.notes?.at(-1)).toBe('3 more are in the log of each validator.');
  expect(made.disk).toEqual({ usedBytes: 7, freeBytes: 5 });
  expect(made.evidence).toHaveLength(1);
  expect(made).toMatchObject({ votes: 2, closed: [{ uid: 'uid-1', from: 800 }] });
  expect(decodeReport(encodeFitting(made)).problems).toHaveLength(16);

  const unreadable = () => [
    { uid: 'new', name: 'new', generation: 3, probeSeed: 1, rawSpec: {}, message: 'later is unknown' },
  ];
  expect((await composeReport({ ...parts, unreadable }, (all) => all)).models.at(-1)).toMatchObject({
    generation: 3,
    problem: { reason: 'ValidatorsOutdated', message: 'later is unknown. Upgrade the validator, or remove the field.' },
  });
});

it('sends pins in turn when they do not fit together', () => {
  const files = Array.from({ length: 48 }, (_, i) => ({
    path: `${i}`.padEnd(40, 'x'),
    bytes: 1,
    digest: `sha256:${'a'.repeat(64)}`,
  }));
  const models = ['a', 'b', 'c'].map((uid) => ({ ...model(uid), pretrained: { pin: { files } } }));
  const withPin = (at: number) =>
    decodeReport(encodeFitting(report({ at, models }))).models.flatMap(({ uid, pretrained }) =>
      pretrained?.pin ? uid : [],
    );
  expect([0, 20_000, 40_000].map(withPin)).toEqual([['a'], ['b'], ['c']]);
});
