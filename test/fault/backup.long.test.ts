import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ConfigMap, type Kind, Pod, Service } from '../../src/lib/kube/index.ts';
import { ValidatorFleet, ValidatorNode } from '../../src/operator/kinds.ts';
import { type ControlPlane, startControlPlane } from '../apiserver/control-plane.ts';
import { installKinds } from '../apiserver/harness.ts';
import { fleet, type Stage } from '../apiserver/operator/stage.ts';
import { inventory, missed } from './compare-results.ts';
import { disturbedStage, SHORT, untilNone } from './run-scenario.ts';
import { settled } from './scenario.ts';

const LIMIT_MS = 60_000;

/**
 * Does the work of the garbage collector, which this control plane lacks. The operator may notice the older state of pods before that of
 * ValidatorNodes, and then creates the children of a validator that is gone once more.
 */
async function collectGarbage({ client, namespace }: Stage): Promise<void> {
  const owners = (await client.list(ValidatorNode, { namespace })).items.map(({ metadata }) => metadata.uid);
  for (const kind of [Pod, Service] as readonly Kind[]) {
    for (const { metadata } of (await client.list(kind, { namespace })).items) {
      const owner = metadata.ownerReferences?.find((one) => one.kind === ValidatorNode.kind);
      if (owner !== undefined && !owners.includes(owner.uid))
        await client.delete(kind, { namespace, name: metadata.name }, { gracePeriodSeconds: 0 });
    }
  }
}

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
      await collectGarbage(stage);
      await expect.poll(() => inventory(stage), { timeout: LIMIT_MS }).toEqual(before);
      await stage.client.scale(ValidatorFleet, stage.key('flock'), 3);
      await settled(stage, 3, LIMIT_MS);
      expect(await untilNone(() => missed(stage, stage.operator))).toEqual([]);
    } finally {
      await stage.end();
      await proxy.stop();
    }
  });
});
