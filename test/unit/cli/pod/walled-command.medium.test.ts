import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { run } from '../../../../src/cli/run.ts';
import { WalledCluster } from '../../client/pod/walled-cluster.ts';
import { fakeIo } from '../fake-io.ts';
import { readyNode } from '../fleet/objects.ts';

it.each(['hangs', 'refuses'] as const)('a command reaches a validator where the pod proxy %s', async (proxy) => {
  const folder = await mkdtemp(join(tmpdir(), 'cli-walled-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  await using cluster = await WalledCluster.start();
  cluster.proxy = proxy;
  cluster.objects = {
    '/apis/murmuration.dev/v1alpha1/namespaces/default/validatornodes': { items: [readyNode('flock-0')] },
  };
  cluster.answer = () => [200, { peerId: 'own-id', peers: ['id-of-a-user'] }];
  const kubeconfig = join(folder, 'kubeconfig');
  await writeFile(kubeconfig, cluster.kubeconfig);
  const io = fakeIo({ folder, env: { HOME: folder } });
  const code = await run(['peers', 'flock-0', '--kubeconfig', kubeconfig], io);
  expect([code, io.written.err()]).toEqual([0, '']);
  expect(io.written.out()).toContain('id-of-a-user');
});
