import { expect, it } from 'vitest';
import type { Report } from '../../../src/network/overlay/index.ts';
import { Idleness } from '../../../src/validator/idleness.ts';

const QUIET = { peers: 3, models: [], problems: [], requested: [] };

/** The changes of the state, after reports that are a minute apart. */
function changesAfter(reports: readonly object[], hasDuties = false): readonly boolean[] {
  const changes: boolean[] = [];
  let now = 0;
  const idleness = new Idleness({ monotonic: () => now, sleep: async () => undefined });
  for (const report of reports) {
    idleness.observe({ ...QUIET, at: now, ...report } as unknown as Report, hasDuties);
    if (idleness.isIdle !== (changes.at(-1) ?? false)) changes.push(idleness.isIdle);
    now += 60_000;
  }
  return changes;
}

it('a validator is idle after a minute without news, and no longer when a peer leaves', () => {
  expect(changesAfter([{}, {}, {}, { peers: 2 }])).toEqual([true, false]);
});

it.each([
  ['requests', { requested: ['abcd'] }],
  ['a stream', { models: [{ load: { open: 1 } }] }],
  ['a problem', { problems: [{ reason: 'VolumeFull' }] }],
])('a validator with %s is not idle, although its report stays the same', (_, report) => {
  expect(changesAfter([report, report, report])).toEqual([]);
});

it('a validator in a long round is not idle', () => {
  expect(changesAfter([{}, {}, {}], true)).toEqual([]);
});
