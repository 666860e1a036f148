import { describe, expect, it } from 'vitest';
import { TrainingSpec } from '../../../../../../src/api/index.ts';
import { isFullSpeed, type TrainingFacts } from '../../../../../../src/validator/learn/loops/pace/full-speed.ts';

const peer = { age: 10 };
const good = { accuracy: 0.96 };

const isFast = (facts: Partial<TrainingFacts>, more = {}): boolean =>
  isFullSpeed(
    TrainingSpec.parse({ data: { source: { builtin: 'digits' } }, learning: { target: { value: '0.95' }, ...more } }),
    { age: 600, certifiedAge: 500, metrics: { accuracy: 0.9 }, isAtPlateau: false, peers: [peer, peer], ...facts },
  );

describe('full speed', () => {
  it.each<[string, Partial<TrainingFacts>]>([
    ['while the next version is voted on', { age: 1240 }],
    ['at the target until a version is certified', { metrics: good, certifiedAge: 0 }],
    ['without one validator of ten', { peers: [undefined, ...new Array(8).fill(peer)] }],
  ])('goes on %s', (_, facts) => {
    expect(isFast(facts)).toBe(true);
  });

  it.each<[string, Partial<TrainingFacts>]>([
    ['at the target', { metrics: good }],
    ['at a plateau below the target', { isAtPlateau: true }],
    ['half a height after a version that is not certified yet', { age: 1250 }],
    ['while a peer is silent', { peers: [peer, undefined] }],
    ['while a peer has not begun', { peers: [peer, { age: 0 }] }],
    ['while a peer reads new data', { peers: [peer, { ...peer, loading: 'reading' }] }],
  ])('ends %s', (_, facts) => {
    expect(isFast(facts)).toBe(false);
  });

  it('lasts until the end with early stopping', () => {
    expect(isFast({ metrics: good, isAtPlateau: true }, { earlyStopping: {} })).toBe(true);
  });
});
