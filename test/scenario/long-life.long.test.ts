import { test } from 'vitest';
import { patient } from '../time-limits.ts';
import { FLEET_STATES } from './life/rest.ts';
import { runLife } from './life/run.ts';

const ROUNDS = 3;

test(
  'the status of a Model stays true when each step of its life finds its fleet awake, asleep and suspended',
  { timeout: patient(ROUNDS * 900_000) },
  () => runLife(1, ROUNDS, console.log, FLEET_STATES),
);
