import { test } from 'vitest';
import { patient } from '../time-limits.ts';
import { gatedStepsOf, runGatedLife } from './life/gated/run.ts';

const timeout = patient(1_800_000);

test('only the version of the status answers throughout the life of a Model with a gate', { timeout }, () =>
  runGatedLife({ subject: 'table', seed: 1, steps: gatedStepsOf(1, 1), log: console.log }),
);

test('the bare base never answers in the life of an adapter', { timeout }, () =>
  runGatedLife({
    subject: 'adapter',
    seed: 1,
    steps: ['goodExport', 'badExport', 'restartOnSlowDisks', 'promotionAndRollback', 'allVolumesLost'],
    log: console.log,
  }),
);
