import { afterAll, expect, it } from 'vitest';
import { TimedReader } from '../../../fuzz/readers/timed-reader.ts';
import { QUICK } from './costly-files.ts';

const reader = new TimedReader();
afterAll(() => reader.close());

it.each(QUICK)('a file with %s does not hang the reader', async (_, make, outcome) => {
  expect((await reader.read(make(), 20_000)).text).toMatch(outcome);
});
