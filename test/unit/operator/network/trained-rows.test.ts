import { expect, it } from 'vitest';
import { loraSettingsOf, ModelSpec, type ModelStatus } from '../../../../src/api/index.ts';
import { type Schedule, scheduleOf } from '../../../../src/ml/learning/thread/lora/schedule.ts';
import type { CharterModel, Member } from '../../../../src/network/membership/index.ts';
import { trainedRowsOf } from '../../../../src/operator/network/trained-rows.ts';

type Change = readonly [updates: number, validators: number, batchSize: number, status?: object];

/** One epoch of 1000 rows, which one validator has begun with batches of one. */
function scheduleAfter(changes: readonly Change[], more: object = {}): Schedule {
  let recorded: CharterModel[] = [];
  for (const [updates, validators, batchSize, status] of [[0, 1, 1] as Change, ...changes]) {
    const spec = ModelSpec.parse({
      task: 'generation',
      architecture: { pretrained: { hub: 'a/b', lora: { rank: 2 } } },
      data: { source: { configMap: { name: 'rows' } } },
      learning: { epochs: 1, batchSize, optimizer: { schedule: 'linear', warmupSteps: 200 }, ...more },
    });
    const next = { uid: 'uid', name: 'chat', generation: 1, probeSeed: 1, spec };
    const members = Array.from({ length: validators }, () => ({ role: 'validator' }) as Member);
    recorded = [
      { ...next, ...trainedRowsOf({ status: { updates, ...status } as ModelStatus }, next, members, recorded) },
    ];
  }
  const { spec, trained } = recorded[0]!;
  const schedule = scheduleOf(spec.learning, loraSettingsOf(spec), 1000);
  schedule.follow(trained);
  return schedule;
}

const GROWN: Change = [600, 4, 1];

it.each<[string, number, ...Change[]]>([
  ['more validators', 700, GROWN],
  ['a larger batch', 650, [600, 1, 8]],
  ['more validators, and then fewer', 750, GROWN, [650, 2, 1]],
  ['a time without validators', 700, [590, 0, 1], GROWN],
  ['fewer validators when it has ended', 700, GROWN, [700, 1, 1]],
  ['the loss of its weights', 250, GROWN, [0, 4, 1, { lostVersion: {} }]],
])('after %s, an epoch ends at age %i', (_, lastAge, ...changes) => {
  expect(scheduleAfter(changes).lastAge(changes.at(-1)![1])).toBe(lastAge);
});

it('the learning rate goes on from where it was', () => {
  expect(scheduleAfter([]).factor(600, 1)).toBe(0.5);
  expect([600, 650].map((age) => scheduleAfter([GROWN]).factor(age, 4))).toEqual([
    expect.closeTo(0.5),
    expect.closeTo(0.25),
  ]);
});

it('an auditor gets the same rate without the charter', () => {
  const audited = { audit: {} };
  expect(scheduleAfter([GROWN], audited).factor(650, 4)).toBe(scheduleAfter([], audited).factor(650, 4));
});
