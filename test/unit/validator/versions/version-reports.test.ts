import { expect, it, vi } from 'vitest';
import { VersionReports } from '../../../../src/validator/versions/version-reports.ts';
import { silent, version } from '../fixtures.ts';
import { digits } from '../flock.ts';

it('does not fetch the chunks of a version that cannot be measured', async () => {
  const { cid, manifest } = version(2);
  const stored = {
    best: () => undefined,
    pinned: () => ({ cid, manifest }),
    manifest: vi.fn(async () => manifest),
    read: vi.fn(),
  };
  const reports = new VersionReports({ stored, task: () => ({ learner: {}, run: {} }) as never, log: silent });
  for (let i = 0; i < 2; i++) await reports.measure([digits()], new AbortController().signal);
  expect([stored.manifest.mock.calls.length, stored.read.mock.calls.length]).toEqual([1, 0]);
});
