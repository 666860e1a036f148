import { afterAll, expect, it } from 'vitest';
import { TimedReader } from '../../../fuzz/readers/timed-reader.ts';
import { LONG } from './costly-files.ts';

const reader = new TimedReader();
afterAll(() => reader.close());

it.each(LONG)('a file with %s does not hang the reader', async (_, make, outcome) => {
  expect((await reader.read(make(), 60_000)).text).toMatch(outcome);
});
