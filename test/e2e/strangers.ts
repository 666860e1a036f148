import { afterAll, describe, expect, inject, test } from 'vitest';
import { generateIdentity } from '../../src/network/membership/index.ts';
import { patient } from '../time-limits.ts';
import { Cluster, eventually } from './cluster.ts';
import { startScript } from './script-pod.ts';

interface Line {
  readonly event: 'dialed' | 'protocols' | 'refused' | 'closed';
  readonly at: number;
  readonly protocols?: readonly string[];
}

/** Starts a pod that connects to a validator with a given identity. Returns a function that reads its output. */
const dialer = (cluster: Cluster, name: string, key: Uint8Array) =>
  startScript<Line>(cluster, {
    name,
    labels: { 'murmuration.dev/network': 'default', app: 'dialer' },
    script: 'dialer.mjs',
    imageOf: 'flock-0',
    env: { DIAL: `/dns4/flock-0.${cluster.namespace}.svc/tcp/4001`, IDENTITY: Buffer.from(key).toString('base64') },
  });

export const strangers = (): void => {
  describe('members only', () => {
    const cluster = new Cluster(inject('kubeconfig'));
    afterAll(async () => {
      await cluster.kubectl('delete', 'pod', '-l', 'app=dialer', '--ignore-not-found', '--wait=false');
    });

    test('a pod that is not a member cannot use any protocol, even in the same namespace', async () => {
      const { key } = await generateIdentity();
      const lines = await dialer(cluster, 'stranger', key);
      const seen = await eventually('the stranger to be refused', 90, async () => {
        const now = await lines();
        return now.some(({ event }) => event === 'refused' || event === 'protocols') && now;
      });
      expect(seen.map(({ event }) => event)).toContain('refused');
      expect(seen.map(({ event }) => event)).not.toContain('protocols');
    });

    test('a member can connect before its pod exists, and is disconnected within 10 s after its removal', async () => {
      const { key } = await generateIdentity();
      await cluster.apply(`
apiVersion: v1
kind: Secret
metadata: {name: guest-key}
data: {identity.key: ${Buffer.from(key).toString('base64')}}
---
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorNode
metadata: {name: guest}
spec:
  network: default
  image: localhost/no-such-image:1
  identity: {secretRef: {name: guest-key}}
  storage: {size: 16Mi, retain: Delete}
`);
      await eventually('the guest to be a member', 60, async () => {
        const guest = await cluster.get('vn', 'guest');
        return guest?.status?.peerId !== undefined;
      });
      const lines = await dialer(cluster, 'guest-dialer', key);
      const before = await eventually('the guest to be spoken to', 90, async () => {
        const now = await lines();
        return now.find(({ event }) => event === 'protocols');
      });
      expect(before.protocols).toContain('/murmuration/hello/1.0.0');
      const removedAt = Date.now();
      await cluster.kubectl('delete', 'vn', 'guest', '--wait=false');
      const closed = await eventually('the guest to be cut off', 30, async () => {
        const now = await lines();
        return now.find(({ event }) => event === 'closed');
      });
      expect(closed.at - removedAt).toBeLessThan(patient(10_000));
      await eventually('the guest to be gone', 60, async () => (await cluster.get('vn', 'guest')) === undefined);
      await cluster.kubectl('delete', 'secret', 'guest-key');
    });
  });
};
