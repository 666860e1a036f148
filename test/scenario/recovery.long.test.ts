import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Pod } from '../../src/lib/kube/index.ts';
import { ValidatorNode } from '../../src/operator/kinds.ts';
import { endlessManifestFlag } from '../endless-manifest.ts';
import { condition, eventually, Home } from './cluster.ts';

describe('a fleet on the embedded cluster', () => {
  let home: Home;
  beforeAll(async () => {
    home = await Home.make();
    await home.done('up', '--cluster', 'embedded', await endlessManifestFlag(home.folder));
  });
  afterAll(() => home.remove());

  const ready = (name: string) =>
    eventually(`${name} to be ready`, 60, async () => {
      const node = await home.find(ValidatorNode, name);
      return condition(node, 'Ready').status === 'True' && condition(node, 'ShardsHeld').status === 'True' && node;
    });

  test('restarts a deleted validator: same identity, and training continues from the saved age', async () => {
    const before = await home.status('flock-1');
    const pod = await home.find(Pod, 'flock-1');
    await home.client.delete(Pod, { namespace: 'default', name: 'flock-1' }, { gracePeriodSeconds: 0 });
    const after = await eventually('flock-1 to learn again', 60, async () => {
      const now = await home.find(Pod, 'flock-1');
      if (now === undefined || now.metadata.uid === pod?.metadata.uid) return undefined;
      const status = await home.status('flock-1');
      return status.models[0]?.startedFrom !== undefined && status.peers.length === 3 && status;
    });
    expect(after.peerId).toBe(before.peerId);
    expect(after.models[0]?.startedFrom).not.toBe('scratch');
    await ready('flock-1');
  });

  test('restarts a validator whose process was killed', async () => {
    const validator = (await home.processes()).find(({ words }) => words.includes('validator --name flock-2 '));
    process.kill(validator!.pid, 'SIGKILL');
    await eventually('flock-2 to be started again', 60, async () => {
      const pod = await home.find(Pod, 'flock-2');
      return pod?.status?.containerStatuses?.some(({ restartCount, ready }) => restartCount === 1 && ready);
    });
    await ready('flock-2');
  });
});
