import { describe, expect, it } from 'vitest';
import { exactCos, exactExp, exactLog, exactPow, exactSin, exactTanh, seeded } from '../../../../src/lib/base/index.ts';

const random = seeded(1);
/** Numbers of both signs, with magnitudes from 1e-9 to the limit. */
const upTo = (limit: number): number[] =>
  Array.from({ length: 3000 }, (_, i) => (2 * random() - 1) * (i % 2 ? limit : 10 ** (-9 * random())));
const largest = (errors: readonly number[]): number => Math.max(...errors.map(Math.abs));

describe('exact functions', () => {
  it.each([
    ['exp', exactExp, Math.exp, upTo(700)],
    ['log', exactLog, Math.log, [...upTo(700).map(Math.exp), 5e-324, 1e-310]],
    ['tanh', exactTanh, Math.tanh, [...upTo(25), ...upTo(1)]],
  ])('%s has a relative error below 1e-15', (_name, exact, usual, inputs) => {
    expect(largest(inputs.map((x) => exact(x) / usual(x) - 1))).toBeLessThan(1e-15);
  });

  it.each([
    ['sin', exactSin, Math.sin],
    ['cos', exactCos, Math.cos],
  ])('%s has an absolute error below 1e-15', (_name, exact, usual) => {
    expect(largest(upTo(1e6).map((x) => exact(x) - usual(x)))).toBeLessThan(1e-15);
  });

  it('pow takes whole and other exponents', () => {
    const errors = upTo(50).flatMap((x) => [x, Math.round(x)].map((y) => exactPow(0.9, y) / 0.9 ** y - 1));
    expect(largest(errors)).toBeLessThan(1e-14);
    expect([exactPow(-2, 3), exactPow(0, 0), exactPow(0, 0.5), exactPow(0.999, 2 ** 53)]).toEqual([-8, 1, 0, 0]);
  });

  it('agree with Math at the ends of their ranges', () => {
    const ends = [Number.NaN, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, 0];
    const [exps, logs] = [
      [...ends, -745, -800, 709.9, 800],
      [...ends, 1, -1],
    ];
    expect(exps.map(exactExp)).toEqual(exps.map(Math.exp));
    expect(logs.map(exactLog)).toEqual(logs.map(Math.log));
    expect(ends.map(exactTanh)).toEqual(ends.map(Math.tanh));
    expect(ends.map(exactCos)).toEqual(ends.map(Math.cos));
  });
});
