import { test } from 'vitest';
import { answerAfterOneDownload } from './kept-base.ts';
import { hasHistory } from './sources.ts';

test.runIf(hasHistory()).each([
  { family: 'llama', releases: ['this', '0.3.0', 'this'] },
  { family: 'llama', releases: ['0.3.0', 'this', '0.3.0'] },
  { family: 'gpt2', releases: ['0.3.0', 'this', '0.3.0'] },
] as const)('$family answers with the releases $releases after one download', ({ family, releases }) =>
  answerAfterOneDownload(family, releases),
);
