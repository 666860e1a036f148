import { expect } from 'vitest';
import { patient } from '../../time-limits.ts';

/** Waits until `read` returns the expected value. Default limit: 20 s, longer on a slow machine. */
export const eventually = <T>(
  read: () => T,
  { timeout = 20_000, interval = 25 }: { readonly timeout?: number; readonly interval?: number } = {},
) => expect.poll(read, { timeout: patient(timeout), interval });
