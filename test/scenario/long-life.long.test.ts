import { test } from 'vitest';
import { patient } from '../time-limits.ts';
import { runLife } from './life/run.ts';

const ROUNDS = 3;

test(
  'the status of a Model stays true when each step of its life repeats',
  { timeout: patient(ROUNDS * 900_000) },
  () => runLife(1, ROUNDS, console.log),
);
