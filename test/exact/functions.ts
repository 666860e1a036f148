import { mathOf, seeded } from '../../src/lib/base/index.ts';
import { packFactors, packInt8 } from '../../src/ml/learning/exchange/compression.ts';
import type { Case } from './case.ts';

const COUNT = 2000;

/** The elementary functions. Rounding to float32 hides most of their differences in the other cases. */
export const FUNCTIONS: Case = {
  name: 'functions',
  async run(isExact) {
    const { exp, log, pow, tanh, sin, cos } = mathOf(isExact);
    const random = seeded(1);
    const inputs = Float64Array.from({ length: COUNT }, () => 40 * random() - 20);
    return {
      exp: [inputs.map((x) => exp(x))],
      log: [inputs.map((x) => log(x * x))],
      pow: [inputs.map((x, i) => pow(0.999, i % 2 === 0 ? i : x))],
      tanh: [inputs.map((x) => tanh(x / 8))],
      sin: [inputs.map((x) => sin(x * 100))],
      cos: [inputs.map((x) => cos(x * 100))],
    };
  },
};

/** Claims name the frames that are sent. The factors start from `Math.sin`, whose results are equal once they are rounded to float32. */
export const COMPRESSION: Case = {
  name: 'compression',
  async run() {
    const random = seeded(1);
    const shape = [20, 100];
    const weights = Float32Array.from({ length: 20 * 100 }, () => random() - 0.5);
    return { int8: [packInt8(weights).data], factors: [packFactors(2)(weights, shape).data] };
  },
};
