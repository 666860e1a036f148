import { describe, expect, it } from 'vitest';
import { compareLeads, type Gate, isGoodEnough, leadOf, ModelSpec, type Score } from '../../../src/api/index.ts';

const classes = (balancedAccuracy: number, loss: number, count = 2): Score => ({
  metrics: { balancedAccuracy, loss },
  baseline: { balancedAccuracy: 1 / count, loss: Math.log(count) },
});

function passes(served: Score, candidate: Score, gate: Gate = {}): boolean | undefined {
  const comparison = compareLeads(leadOf(served)!, candidate, gate);
  return comparison && isGoodEnough(comparison);
}

describe('a new version', () => {
  it('needs half of the lead of the served one', () => {
    expect(compareLeads(leadOf(classes(0.86, 0.33))!, classes(0.44, 0.7), {})?.needed).toBeCloseTo(0.68);
    expect([0.44, 0.67, 0.69].map((value) => passes(classes(0.86, 0.33), classes(value, 0.5)))).toEqual([
      false,
      false,
      true,
    ]);
  });

  it('needs the share that minLead names', () => {
    const gates = [{ minLead: '0' }, { minLead: '0.9' }];
    expect(gates.map((gate) => passes(classes(0.86, 0.33), classes(0.75, 0.5), gate))).toEqual([true, false]);
  });

  it('is measured against the baseline of its own data, which can have more classes', () => {
    expect(passes(classes(0.86, 0.33), classes(0.6, 1, 10))).toBe(true);
  });

  it('is compared by its loss if the served one never predicts the rare class', () => {
    const rare = (loss: number): Score => ({
      metrics: { accuracy: 0.99, balancedAccuracy: 0.5, loss },
      baseline: { accuracy: 0.99, balancedAccuracy: 0.5, loss: 0.056 },
    });
    expect([0.04, 0.055].map((loss) => passes(rare(0.036), rare(loss)))).toEqual([true, false]);
  });

  it('is compared by R², whatever the unit of its labels', () => {
    const prices = (r2: number, scale: number): Score => ({
      metrics: { r2, loss: (1 - r2) * scale },
      baseline: { r2: 0, loss: scale },
    });
    expect([0.5, 0.3].map((r2) => passes(prices(0.8, 1), prices(r2, 1e6)))).toEqual([true, false]);
  });

  it('must only not be further behind the baseline than a served one without a lead', () => {
    expect([0.72, 0.9].map((loss) => passes(classes(0.5, 0.75), classes(0.5, loss)))).toEqual([true, false]);
  });

  it('cannot be compared if it has another task', () => {
    expect(passes(classes(0.86, 0.33), { metrics: { r2: 0.9 }, baseline: { r2: 0 } })).toBeUndefined();
  });
});

it.each([
  [{ data: { source: { builtin: 'digits' } }, serving: { gate: {}, version: 'latest' } }, 'serving.version latest'],
  [{ architecture: { pretrained: { hub: 'a/b' } }, task: 'generation', serving: { gate: {} } }, 'needs data'],
])('a gate that could have no effect is refused: %j', (spec, why) => {
  expect(ModelSpec.safeParse(spec).error?.message).toContain(why);
});
