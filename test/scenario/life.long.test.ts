import { test } from 'vitest';
import { FULL } from '../full-form.ts';
import { patient } from '../time-limits.ts';
import { runLife } from './life/run.ts';

const ROUNDS = FULL ? 3 : 1;

test('the status of a Model stays true throughout its life', { timeout: patient(ROUNDS * 900_000) }, () =>
  runLife(1, ROUNDS, console.log),
);
