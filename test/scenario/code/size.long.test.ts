import { expect, test } from 'vitest';
import { measure } from '../../../bench/code-size/measure.ts';
import { codeMemoryBytes } from '../../../src/api/index.ts';

/** More than one message between validators can hold. */
const WEIGHTS = 24_000_000;

// It reads the memory from /proc.
test.runIf(process.platform === 'linux')(
  'validators train large weights within the memory that they ask for',
  async () => {
    const { weightBytes, peaks } = await measure({ weights: WEIGHTS, validators: 2, rounds: 3 });
    expect(weightBytes).toBeGreaterThan(4 * WEIGHTS);
    expect(peaks).toHaveLength(2);
    expect(Math.max(...peaks)).toBeLessThan(codeMemoryBytes(WEIGHTS));
  },
);
