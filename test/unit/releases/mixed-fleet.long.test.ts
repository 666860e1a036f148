import { test } from 'vitest';
import { certifyThroughUpgrades } from './rolling-upgrade.ts';
import { hasHistory, PREVIOUS } from './sources.ts';

test.runIf(hasHistory())(
  `a fleet certifies throughout an upgrade from ${PREVIOUS} and a rollback`,
  () => certifyThroughUpgrades(PREVIOUS),
  1_200_000,
);
