import { describe, expect, it } from 'vitest';
import { formatMeasurement } from '../../../src/api/index.ts';

describe('a measured number', () => {
  it.each([
    [0.95714, '0.957'],
    [0.9, '0.9'],
    [1, '1'],
    [0, '0'],
    [1.2449, '1.24'],
    [12.345, '12.3'],
    [12_345.6, '12300'],
    [0.00012345, '0.000123'],
    [0.0000001, '0'],
    [null, undefined],
    [Number.NaN, undefined],
  ])('%s is written as %s', (value, text) => {
    expect(formatMeasurement(value)).toBe(text);
  });
});
