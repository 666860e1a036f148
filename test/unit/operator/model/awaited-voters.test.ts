import { expect, test } from 'vitest';
import type { Model } from '../../../../src/api/index.ts';
import { fleetState } from '../../../../src/cli/fleet/state.ts';
import { fleetText } from '../../../../src/cli/render/fleet.ts';
import { NOW } from '../cluster.ts';
import { four, GOOD, judged, keeping, messageOf, modelWith, stateOf } from './reporting-fleet.ts';

const awaitedVoters = [{ name: 'south', votesFrom: 4000 }];
const said = { ...keeping([GOOD]), awaitedVoters };
const SENTENCE = 'The next certificate waits: south votes again from version 4000 on. After a crash';

const trainedAgo = (seconds: number, report: object) =>
  four(report).map((one) => ({
    ...one,
    received: { ...one.received!, trainedAt: new Map([['uid-model', NOW - 1000 * seconds]]) },
  }));

const waitsOf = (model: Model): readonly string[] =>
  fleetText(fleetState({ models: [model], fleets: [], nodes: [], shards: [] }, NOW), 80).filter((line) =>
    line.startsWith('  waiting'),
  );

test('the status names an awaited voter while the training goes on, and no longer once it votes', () => {
  const model = judged(modelWith({}), trainedAgo(1, said));
  expect([stateOf(model, 'Learning'), model.status.awaitedVoters]).toEqual(['True Reconciled', awaitedVoters]);
  expect(waitsOf(model)).toEqual([expect.stringContaining(SENTENCE)]);
  expect(waitsOf(judged(model, trainedAgo(1, keeping([GOOD]))))).toEqual([]);
});

test('a run that waits for a voter after its last update is not stuck', () => {
  expect(stateOf(judged(modelWith({}), trainedAgo(120, keeping([GOOD]))), 'Learning')).toBe('False Stuck');
  const model = judged(modelWith({}), trainedAgo(120, said));
  expect(stateOf(model, 'Learning')).toBe('False Pending');
  expect(messageOf(model, 'Learning')).toContain(SENTENCE);
  expect(waitsOf(model)).toEqual([expect.stringContaining(SENTENCE)]);
});
