// Elementary functions that give the same bits on every processor. Those of `Math`, and `**`, are approximations that differ between x64
// and arm64. These use only the operations that IEEE 754 rounds uniquely. The polynomials are those of fdlibm.

/**
 * The version of the exact arithmetic. Raise it with every change that alters a bit of an exact step or answer; see docs/adr/0034. The
 * next one is 4, since receipts use 2 and 3 for this arithmetic with later tokenizations.
 */
export const ARITHMETIC = 1;

/** The sum is ln 2. The first part has so few bits that its product with an exponent is not rounded. */
const LN2_HIGH = 0.6931471803691238;
const LN2_LOW = 1.9082149292705877e-10;
/** The same for pi / 2, and factors below 2^20. */
const HALF_PI_PARTS = [1.5707963267341256, 6.077100506303966e-11, 2.0222662487959506e-21] as const;

const EXP = [
  0.16666666666666602, -0.0027777777777015593, 6.613756321437934e-5, -1.6533902205465252e-6, 4.1381367970572385e-8,
];
const LOG = [
  0.6666666666666735, 0.3999999999940942, 0.2857142874366239, 0.22222198432149784, 0.1818357216161805,
  0.15313837699209373, 0.14798198605116586,
];
const SIN = [
  -0.16666666666666632, 0.00833333333332249, -0.0001984126982985795, 2.7557313707070068e-6, -2.5050760253406863e-8,
  1.58969099521155e-10,
];
const COS = [
  0.0416666666666666, -0.001388888888887411, 2.480158728947673e-5, -2.7557314351390663e-7, 2.087572321298175e-9,
  -1.1359647557788195e-11,
];

const BIAS = 1023;
const MIN_NORMAL = 2.2250738585072014e-308;
const bits = new DataView(new ArrayBuffer(8));

/** @param coefficients the constant one first */
function polynomial(coefficients: readonly number[], x: number): number {
  let sum = 0;
  for (let i = coefficients.length - 1; i >= 0; i--) sum = sum * x + (coefficients[i] as number);
  return sum;
}

const POWERS_OF_TWO = new Float64Array(2 * BIAS);
for (let i = 0, power = MIN_NORMAL; i < POWERS_OF_TWO.length; i++, power *= 2) POWERS_OF_TWO[i] = power;

/** @param exponent a whole number from -1022 to 1023 */
const powerOfTwo = (exponent: number): number => POWERS_OF_TWO[exponent + BIAS - 1] as number;

/** e^x - 1, for |x| <= ln 2 / 2. */
function expMinusOne(x: number): number {
  const rest = x - x * x * polynomial(EXP, x * x);
  return x + (x * rest) / (2 - rest);
}

/** e^x, with a relative error below 1e-15. */
export function exactExp(x: number): number {
  if (x < -746) return 0;
  if (!(x < 710)) return x * Number.POSITIVE_INFINITY;
  const exponent = Math.round(x * Math.LOG2E);
  const power = 1 + expMinusOne(x - exponent * LN2_HIGH - exponent * LN2_LOW);
  if (exponent > -BIAS && exponent <= BIAS) return power * powerOfTwo(exponent);
  // Two factors, since 2^exponent itself is out of range.
  const half = exponent >> 1;
  return power * powerOfTwo(half) * powerOfTwo(exponent - half);
}

/** The natural logarithm, with a relative error below 1e-15. */
export function exactLog(x: number): number {
  if (x === 0) return Number.NEGATIVE_INFINITY;
  if (!(x > 0)) return Number.NaN;
  if (x === Number.POSITIVE_INFINITY) return x;
  const shift = x < MIN_NORMAL ? 54 : 0;
  bits.setFloat64(0, x * powerOfTwo(shift));
  const high = bits.getUint32(0);
  bits.setUint32(0, (high & 0xfffff) | (BIAS << 20));
  const mantissa = bits.getFloat64(0);
  const isHalved = mantissa > Math.SQRT2;
  const exponent = (high >>> 20) - BIAS - shift + Number(isHalved);
  const f = (isHalved ? mantissa / 2 : mantissa) - 1;
  const s = f / (2 + f);
  return exponent * LN2_HIGH + (f - s * (f - s * s * polynomial(LOG, s * s)) + exponent * LN2_LOW);
}

/** x^y. The relative error is about 1e-16 times |y| if y is a whole number, and else times |y ln x|. */
export function exactPow(x: number, y: number): number {
  if (!Number.isSafeInteger(y)) return exactExp(y * exactLog(x));
  let power = 1;
  for (let left = Math.abs(y), square = x; left > 0; left = Math.floor(left / 2), square *= square) {
    if (left % 2 === 1) power *= square;
  }
  return y < 0 ? 1 / power : power;
}

/** The hyperbolic tangent, with a relative error below 1e-15. */
export function exactTanh(x: number): number {
  const twice = 2 * Math.abs(x);
  if (twice > 40) return Math.sign(x);
  const grown = twice < Math.LN2 / 2 ? expMinusOne(twice) : exactExp(twice) - 1;
  return (Math.sign(x) * grown) / (grown + 2);
}

/** The sine of x + quarters * pi / 2. */
function shiftedSine(x: number, quarters: number): number {
  const turns = Math.round(x / (Math.PI / 2));
  const rest = x - turns * HALF_PI_PARTS[0] - turns * HALF_PI_PARTS[1] - turns * HALF_PI_PARTS[2];
  const [square, quadrant] = [rest * rest, (turns + quarters) & 3];
  const value =
    quadrant % 2 === 0
      ? rest + rest * square * polynomial(SIN, square)
      : 1 - (square / 2 - square * square * polynomial(COS, square));
  return quadrant < 2 ? value : -value;
}

/** The absolute error is below 1e-15 for |x| < 1e6, and about 1e-16 |x| above. */
export const exactSin = (x: number): number => shiftedSine(x, 0);

/** See exactSin. */
export const exactCos = (x: number): number => shiftedSine(x, 1);

/** The functions that have an exact form. */
export type Elementary = Pick<Math, 'exp' | 'log' | 'pow' | 'tanh' | 'sin' | 'cos'>;

const EXACT: Elementary = {
  exp: exactExp,
  log: exactLog,
  pow: exactPow,
  tanh: exactTanh,
  sin: exactSin,
  cos: exactCos,
};

/** The exact functions, or those of `Math`. */
export const mathOf = (isExact: boolean): Elementary => (isExact ? EXACT : Math);
