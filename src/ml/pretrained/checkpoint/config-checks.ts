import { z } from 'zod';
import { malformed, PretrainedError } from '../errors.ts';

/** A size in config.json. Sizes are compared with the tensors later. */
export const size = z
  .int()
  .min(1)
  .max(2 ** 24);

/** Refuses a setting of config.json, unless it is absent or has one of the values that are implemented. */
export function requireSetting(name: string, value: unknown, implemented: readonly unknown[]): void {
  if (value === undefined || value === null || implemented.includes(value)) return;
  const wanted = implemented.length === 0 ? 'without it' : `in which it is ${implemented.join(' or ')}`;
  throw new PretrainedError(
    'PretrainedUnsupported',
    `config.json sets ${name} to ${JSON.stringify(value).slice(0, 80)}, which is not implemented. Use a model ${wanted}.`,
  );
}

/** @param names of both settings in config.json */
export function quotient(dividend: number, divisor: number, names: readonly [string, string]): number {
  if (dividend % divisor === 0) return dividend / divisor;
  throw malformed(`In config.json, ${names[0]} (${dividend}) is no multiple of ${names[1]} (${divisor})`);
}
