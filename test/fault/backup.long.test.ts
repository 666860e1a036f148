import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ConfigMap } from '../../src/lib/kube/index.ts';
import { ValidatorFleet } from '../../src/operator/kinds.ts';
import { type ControlPlane, startControlPlane } from '../apiserver/control-plane.ts';
import { installKinds } from '../apiserver/harness.ts';
import { fleet } from '../apiserver/operator/stage.ts';
import { inventory, missed } from './compare-results.ts';
import { disturbedStage, SHORT, untilNone } from './run-scenario.ts';
import { settled } from './scenario.ts';

const LIMIT_MS = 60_000;

/** Depends on timing, so it has a project of its own, which runs beside no other fault test. */
describe('an operator whose API server', () => {
  let plane: ControlPlane;
  beforeAll(async () => {
    plane = await startControlPlane();
    await installKinds(plane);
  });
  afterAll(() => plane.stop());

  it('was restored from a backup accepts the older state', async () => {
    const times = { ...SHORT, watchBehindMs: 3_000 };
    const { stage, proxy } = await disturbedStage(plane, { times });
    try {
      await stage.apply(fleet('flock', 2));
      await settled(stage, 2, LIMIT_MS);
      const before = await inventory(stage);
      await plane.backUp();
      await stage.client.scale(ValidatorFleet, stage.key('flock'), 3);
      await settled(stage, 3, LIMIT_MS);
      // Create a gap, so that the restored server does not reach the old revision before the operator notices.
      const noise: ConfigMap = {
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { namespace: stage.namespace, name: 'noise' },
      };
      for (let at = 0; at < 2_000; at += 50) {
        const writes = Array.from({ length: 50 }, (_, of) => ({ ...noise, data: { at: String(at + of) } }));
        await Promise.all(writes.map((one) => stage.client.apply(ConfigMap, one, { fieldManager: 'person' })));
      }
      // The operator notices the older revision of each kind when its watch ends.
      await new Promise((resolve) => setTimeout(resolve, 7_000));
      await plane.restore();
      await settled(stage, 2, LIMIT_MS);
      expect(await untilNone(() => missed(stage, stage.operator))).toEqual([]);
      expect(await inventory(stage)).toEqual(before);
      await stage.client.scale(ValidatorFleet, stage.key('flock'), 3);
      await settled(stage, 3, LIMIT_MS);
      expect(await untilNone(() => missed(stage, stage.operator))).toEqual([]);
    } finally {
      await stage.end();
      await proxy.stop();
    }
  });
});
