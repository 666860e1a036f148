import { test } from 'vitest';
import { hasHistory, PREVIOUS } from '../unit/releases/sources.ts';
import { upgradeAndRollBack } from './upgrade.ts';

test.runIf(hasHistory())(
  `a cluster of ${PREVIOUS} keeps its keys, weights, upload, adapter, server and worker in an upgrade and a rollback`,
  () => upgradeAndRollBack(PREVIOUS),
);
