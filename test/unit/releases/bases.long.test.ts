import { test } from 'vitest';
import { answerAfterOneDownload } from './kept-base.ts';
import { hasHistory, PREVIOUS } from './sources.ts';

test
  .runIf(hasHistory())
  .each([{ releases: ['this', PREVIOUS, 'this'] }, { releases: [PREVIOUS, 'this', PREVIOUS] }] as const)(
  'llama answers with the releases $releases after one download',
  ({ releases }) => answerAfterOneDownload('llama', releases),
);
