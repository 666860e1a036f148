import { test } from 'vitest';
import { answerAfterOneDownload } from './kept-base.ts';
import { hasHistory, releasesSince } from './sources.ts';

test
  .runIf(hasHistory())
  .each(
    releasesSince('0.4.0').flatMap(
      (old) => [{ releases: ['this', old, 'this'] }, { releases: [old, 'this', old] }] as const,
    ),
  )('llama answers with the releases $releases after one download', ({ releases }) =>
  answerAfterOneDownload('llama', releases),
);
