import { describe, expect, inject, test } from 'vitest';
import { Cluster, condition, eventually } from './cluster.ts';

export const recovery = (): void => {
  describe('a fleet that loses pods and volumes, grows and shrinks', () => {
    const cluster = new Cluster(inject('kubeconfig'));

    /** A failure shows the log of the validator. */
    async function expectCertifiedStart(node: string, startedFrom: string | undefined): Promise<void> {
      const log = startedFrom === 'certified' ? '' : await cluster.kubectl('logs', node, '-c', 'validator');
      expect(startedFrom, log).toBe('certified');
    }

    test('restarts a killed validator: same identity, stake key and chunks, and training continues from the saved age', async () => {
      const before = await cluster.status('flock-1');
      const node = await cluster.get('vn', 'flock-1');
      const pod = await cluster.get('pod', 'flock-1');
      await cluster.kubectl('delete', 'pod', 'flock-1', '--force', '--grace-period=0');
      const after = await eventually('flock-1 to learn again', 90, async () => {
        const now = await cluster.get('pod', 'flock-1');
        if (now === undefined || now.metadata.uid === pod?.metadata.uid) return undefined;
        const status = await cluster.status('flock-1');
        return status.models[0]?.startedFrom !== undefined && status.peers.length === 3 && status;
      });
      expect(after.peerId).toBe(before.peerId);
      expect(after.models[0]?.startedFrom).not.toBe('scratch');
      // At most ten seconds of training may be lost: 75 exchanges of 10 steps.
      expect(after.models[0]?.startedAtAge).toBeGreaterThan(before.models[0]!.age - 1500);
      const again = await cluster.get('vn', 'flock-1');
      expect(again?.status.stake.publicKey).toBe(node?.status.stake.publicKey);
      expect(again?.metadata.uid).toBe(node?.metadata.uid);
      await eventually('flock-1 to hold its chunks', 60, async () => {
        const seen = await cluster.get('vn', 'flock-1');
        return condition(seen, 'Ready').status === 'True' && condition(seen, 'ShardsHeld').status === 'True';
      });
    });

    test('restores a validator that lost its volume: same identity, with model and chunks from the others', async () => {
      const before = await cluster.status('flock-2');
      const volume = await cluster.get('pvc', 'flock-2-data');
      await cluster.kubectl('delete', 'pvc', 'flock-2-data', '--wait=false');
      await cluster.kubectl('delete', 'pod', 'flock-2', '--force', '--grace-period=0');
      const after = await eventually('flock-2 to learn again', 150, async () => {
        const now = await cluster.get('pvc', 'flock-2-data');
        if (now === undefined || now.metadata.uid === volume?.metadata.uid) return undefined;
        const status = await cluster.status('flock-2');
        return status.models[0]?.startedFrom !== undefined && status.peers.length === 3 && status;
      });
      expect(after.peerId).toBe(before.peerId);
      await expectCertifiedStart('flock-2', after.models[0]?.startedFrom);
      await eventually('flock-2 to hold its chunks', 60, async () => {
        const seen = await cluster.get('vn', 'flock-2');
        return condition(seen, 'Ready').status === 'True' && condition(seen, 'ShardsHeld').status === 'True';
      });
    });

    test('scales up to six: the new validators join, download the certified version and take part', async () => {
      await cluster.kubectl('scale', 'vf/flock', '--replicas=6');
      for (const name of ['flock-4', 'flock-5']) {
        const status = await eventually(`${name} to take part`, 150, async () => {
          const seen = await cluster.status(name);
          return seen.peers.length === 5 && seen.models[0]?.accuracy !== undefined && seen;
        });
        await expectCertifiedStart(name, status.models[0]?.startedFrom);
        expect(status.models[0]?.startedAtAge).toBeGreaterThan(0);
        expect(status.models[0]?.accuracy).toBeGreaterThan(0.85);
      }
      const newest = (await cluster.status('flock-5')).models[0]?.certified?.age ?? 0;
      await eventually('a version to be certified by the fleet of six', 90, async () => {
        return ((await cluster.status('flock-5')).models[0]?.certified?.age ?? 0) > newest;
      });
    });

    test('scales down to four: three copies of each chunk remain', async () => {
      await cluster.kubectl('scale', 'vf/flock', '--replicas=4');
      await eventually('two validators to go', 150, async () => (await cluster.list('vn')).length === 4);
      await eventually('both shards to be fully replicated', 60, async () => {
        const seen = await cluster.list('ms');
        return seen.every((shard) => condition(shard, 'FullyReplicated').status === 'True');
      });
    });
  });
};
