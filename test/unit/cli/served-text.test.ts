import { expect, test } from 'vitest';
import type { ModelLine } from '../../../src/cli/fleet/state.ts';
import { servedText } from '../../../src/cli/render/served.ts';

test('the version to pull has the round of its weights, and says what its figures are', () => {
  const model = {
    code: { firstAge: 0, round: 10 },
    commonRounds: { round: 10, members: [] },
    servedVersion: { age: 9, updates: 6, short: 'bafy…nqa', metrics: { loss: 0.402 } },
  } as unknown as ModelLine;
  expect(servedText(model)).toEqual([
    '  to pull   version 9: loss 0.402  (bafy…nqa, after round 6, medians of your validators)',
  ]);
});
