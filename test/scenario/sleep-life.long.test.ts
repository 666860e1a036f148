import { test } from 'vitest';
import { patient } from '../time-limits.ts';
import { gatedStepsOf, runGatedLife } from './life/gated/run.ts';

test(
  'only the version of the status answers when each step of a life finds the fleets at rest',
  { timeout: patient(2_400_000) },
  () =>
    runGatedLife({
      subject: 'table',
      seed: 2,
      steps: gatedStepsOf(2, 1),
      states: ['asleep', 'suspended'],
      log: console.log,
    }),
);

test('a run with a single version is certified after its voters were replaced', { timeout: patient(1_200_000) }, () =>
  runGatedLife({
    subject: 'adapter',
    seed: 1,
    spec: { versions: { everyAge: 100 } },
    steps: ['replacedValidator', 'replacedValidator', 'goodExport'],
    states: ['suspended'],
    log: console.log,
  }),
);
