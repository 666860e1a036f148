import { type Code, type Elementwise, f32x4, type Local, local, type Madd, maddOf, v128 } from '../../simd/index.ts';

/** erf(x) is about x p(x²) / q(x²), as in Eigen. Beyond ±4 it is ±1 in float32. The highest power comes first. */
const P = [
  -2.72614226e-10, 2.77068142e-8, -2.10102402e-6, -5.69250639e-5, -7.3499063e-4, -2.95459981e-3, -1.60960333e-2,
];
const Q = [-1.45660718e-5, -2.13374055e-4, -1.68282697e-3, -7.37332917e-3, -1.42647391e-2];

const polynomial = (coefficients: readonly number[], x: Code, madd: Madd): Code =>
  coefficients.map(f32x4.const).reduce((sum, coefficient) => madd(sum, x, coefficient));

/** Overwrites the locals `x` and `square`. */
const erf = (value: Code, [x = 0, square = 0]: readonly Local[], madd: Madd): Code => [
  ...local.set(x, f32x4.pmin(f32x4.pmax(value, f32x4.const(-4)), f32x4.const(4))),
  ...local.set(square, f32x4.mul(local.get(x), local.get(x))),
  ...f32x4.div(f32x4.mul(local.get(x), polynomial(P, local.get(square), madd)), polynomial(Q, local.get(square), madd)),
];

const mapping = (compute: (x: Code, variables: readonly Local[]) => Code): Elementwise => ({
  arrays: 2,
  scalars: 0,
  variables: 2,
  body: ([from = [], into = []], _scalars, variables) => v128.store(into, 0, compute(v128.load(from, 0), variables)),
});

/** They read the first array, and write the second. */
export const erfOf = (isExact: boolean): Elementwise => mapping((x, variables) => erf(x, variables, maddOf(isExact)));
export const geluOf = (isExact: boolean): Elementwise =>
  mapping((x, variables) => {
    const twiceCdf = f32x4.add(
      erf(f32x4.mul(x, f32x4.const(Math.SQRT1_2)), variables, maddOf(isExact)),
      f32x4.const(1),
    );
    return f32x4.mul(f32x4.mul(x, f32x4.const(0.5)), twiceCdf);
  });
