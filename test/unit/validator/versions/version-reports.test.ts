import { expect, it, vi } from 'vitest';
import { VersionReports } from '../../../../src/validator/versions/version-reports.ts';
import { silent, version } from '../fixtures.ts';
import { digits } from '../flock.ts';

it('does not fetch the chunks of a version that cannot be measured', async () => {
  const { cid, manifest } = version(2);
  const stored = {
    best: () => undefined,
    candidate: () => undefined,
    approved: () => undefined,
    certified: () => [],
    isLost: () => false,
    pinned: () => ({ cid, manifest }),
    manifest: vi.fn(async () => manifest),
    read: vi.fn(),
  };
  const task = { learner: {}, run: {} };
  const reports = new VersionReports({ stored, task: () => task as never, monotonic: () => 0, log: silent });
  for (let i = 0; i < 2; i++) await reports.measure([digits()], new AbortController().signal);
  expect([stored.manifest.mock.calls.length, stored.read.mock.calls.length]).toEqual([1, 0]);
});

it('measures the best version again after new own data, which its digests do not show', async () => {
  const run = { description: {}, sha256: { spec: 'a', data: 'b', validation: 'c' } };
  const stored = {
    best: () => ({ cid: version(2).cid, age: 200, updates: 200 }),
    pinned: () => undefined,
    candidate: () => undefined,
    manifest: async () => ({ v: 2, age: 200, ...run }),
    read: async () => ({ tensors: [] }),
  };
  let task: object;
  const reports = new VersionReports({
    stored: stored as never,
    task: () => task as never,
    monotonic: () => 0,
    log: silent,
  });
  for (const accuracy of [0.92, 0.06]) {
    const analyze = async () => ({ metrics: { accuracy }, baseline: { metrics: { accuracy: accuracy / 2 } } });
    task = { run: { ...run }, learner: { analyze } };
    await reports.measure([digits()], new AbortController().signal);
    expect(reports.of(digits()).best?.metrics).toEqual({ accuracy });
    expect(reports.scoreOf(`${version(2).cid}`)?.baseline).toEqual({ accuracy: accuracy / 2 });
  }
});

it('waits at most once for a version without a role, and never for a lost one', async () => {
  const [best, other, lost] = [version(1), version(2), version(3)];
  const stored = {
    best: () => best,
    pinned: () => undefined,
    candidate: () => undefined,
    certified: () => [lost, other],
    isLost: (cid: unknown) => cid === lost.cid,
    manifest: vi.fn((_cid: unknown) => Promise.reject(new Error('nobody sends it'))),
  };
  const task = () => ({ learner: {}, run: {} }) as never;
  const reports = new VersionReports({
    stored: stored as never,
    task,
    hasStopped: () => true,
    monotonic: () => 0,
    log: silent,
  });
  for (let i = 0; i < 2; i++) await reports.measure([digits()], new AbortController().signal);
  expect(stored.manifest.mock.calls.map(([cid]) => cid)).toEqual([best.cid, other.cid, best.cid]);
});

it('gives a final result its intervals only once the copy that is trained alone is finished', async () => {
  const run = { description: {}, sha256: { spec: 'a', data: 'b', validation: 'c' } };
  const stored = {
    best: () => ({ cid: version(2).cid, age: 200, updates: 200 }),
    ...{ pinned: () => undefined, candidate: () => undefined, certified: () => [] },
    manifest: async () => ({ v: 2, age: 200, ...run }),
    read: async () => ({ tensors: [] }),
  };
  const analyze = async () => ({ rows: 40, metrics: { accuracy: 0.9 }, baseline: { metrics: {} } });
  const task = { run, learner: { analyze }, alone: 'unfinished' as unknown };
  const options = { stored: stored as never, task: () => task as never, hasStopped: () => true };
  const reports = new VersionReports({ ...options, monotonic: () => 0, log: silent });
  const { spec } = digits();
  const learning = { ...spec.learning, commonRounds: {} };
  const model = { ...digits(), spec: { ...spec, learning, data: { ...spec.data!, partition: 'own' as const } } };
  const sharedRows = async () => {
    for (let i = 0; i < 2; i++) await reports.measure([model], new AbortController().signal);
    return reports.of(model).best?.certainty?.rows;
  };
  expect(await sharedRows()).toBeUndefined();
  task.alone = { rows: 40, metrics: {} };
  expect(await sharedRows()).toBe(40);
});
