import { describe, expect, it } from 'vitest';
import { noiseMultiplierFor } from '../../../../../src/ml/learning/privacy/accountant.ts';
import { composedEpsilon } from '../../../../../src/ml/learning/privacy/budget.ts';

describe('the accountant', () => {
  // The last number is RdpAccountant().compose(PoissonSampledDpEvent(rate, GaussianDpEvent(noise)), steps).get_epsilon(delta).
  it.each([
    [0.0032, 1, 3000, 1e-5, 1.17741],
    [0.0032, 1, 180000, 1e-5, 9.38247],
    [0.02, 2.7, 1000, 1e-5, 1.00585],
    [0.02, 0.75, 1000, 1e-5, 8.50331],
    [0.02, 0.75, 1, 1e-5, 2.20322],
    [0.5, 1.5, 100, 1e-5, 23.1798],
    [1, 10, 50, 1e-6, 3.54236],
    [0.1, 60, 200, 1e-12, 0.154274],
    [1e-5, 0.4, 1000000, 1e-9, 8.37907],
    [0.02, 0.35, 1000, 0.01, 73.3254],
  ])(
    'agrees with dp-accounting 0.6.0 at rate %d, noise %d and %d steps',
    (samplingRate, noiseMultiplier, steps, delta, epsilon) => {
      expect(composedEpsilon([{ samplingRate, noiseMultiplier, steps }], delta) / epsilon).toBeCloseTo(1, 4);
    },
  );

  // Each run is a rate, a noise and a number of steps, and is composed into the same RdpAccountant.
  it.each([
    [
      [
        [0.02, 1.2, 1000],
        [0.02, 1.2, 1000],
      ],
      1e-5,
      4.41184,
    ],
    [
      [
        [0.02, 2.7, 1000],
        [0.1, 1.5, 37],
        [1, 20, 5],
      ],
      1e-5,
      2.75013,
    ],
    [
      [
        [0.0032, 0.8, 3000],
        [0.5, 8, 100],
      ],
      1e-8,
      4.65024,
    ],
  ] as const)('agrees with dp-accounting 0.7.0 on the runs %j', (runs, delta, epsilon) => {
    const named = runs.map(([samplingRate, noiseMultiplier, steps]) => ({ samplingRate, noiseMultiplier, steps }));
    expect(composedEpsilon(named, delta) / epsilon).toBeCloseTo(1, 4);
  });

  it.each([0.1, 3])('finds the least noise that costs at most epsilon %d', (epsilon) => {
    const sampling = { samplingRate: 0.02, delta: 1e-5 };
    const noiseMultiplier = noiseMultiplierFor({ epsilon, steps: 1000 }, sampling);
    const costWith = (noise: number) =>
      composedEpsilon([{ ...sampling, noiseMultiplier: noise, steps: 1000 }], sampling.delta);
    expect(costWith(noiseMultiplier)).toBeLessThanOrEqual(epsilon);
    expect(costWith(noiseMultiplier - 0.001)).toBeGreaterThan(epsilon);
  });
});
