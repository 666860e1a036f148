import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, inject, test } from 'vitest';
import { Cluster, condition, eventually, OPERATOR } from './cluster.ts';
import { withoutLostRequests } from './requests.ts';

export const operatorAway = (seconds: number): void => {
  describe('without the operator', () => {
    const cluster = new Cluster(inject('kubeconfig'));
    const scale = (replicas: number) =>
      cluster.system.kubectl('scale', 'deployment', '-l', OPERATOR, `--replicas=${replicas}`);

    test(`the fleet keeps learning, serving and voting for ${seconds} s, and the operator continues to manage it afterwards`, async () => {
      const digitsOn = async (pod: string) => (await cluster.status(pod)).models.find(({ name }) => name === 'digits');
      const ages = async () =>
        Promise.all(['flock-0', 'flock-1', 'flock-2', 'flock-3'].map(async (pod) => (await digitsOn(pod))!.age));
      const certifiedAge = async () => (await digitsOn('flock-0'))?.certified?.age ?? 0;
      const untilNewVersion = async (than: number) =>
        eventually('a new version to be certified', 180, async () => (await certifiedAge()) > than);
      // Only the operator can finish a change of the voting set, which earlier tests may have started.
      await untilNewVersion(await certifiedAge());
      await scale(0);
      try {
        await eventually(
          'the operator to be gone',
          60,
          async () => (await cluster.system.list('pod', OPERATOR)).length === 0,
        );
        let before = await ages();
        const ageWithoutOperator = Math.max(...before);
        const end = performance.now() + seconds * 1000;
        await withoutLostRequests(cluster, 3_000, async () => {
          while (performance.now() < end) {
            await sleep(30_000);
            const now = await ages();
            for (const [index, age] of now.entries()) expect(age).toBeGreaterThan(before[index]!);
            before = now;
            const [prediction] = await cluster.predict('flock-3', 'digits', [new Array<number>(64).fill(0)]);
            expect(prediction).toHaveLength(10);
          }
        });
        await untilNewVersion(ageWithoutOperator);
        await eventually('three peers', 30, async () => (await cluster.status('flock-0')).peers.length === 3);
      } finally {
        await scale(2);
      }
      const updates = Number((await cluster.get('vn', 'flock-0'))?.status.updates);
      await eventually('the operator to hear the fleet again', 90, async () => {
        const node = await cluster.get('vn', 'flock-0');
        return condition(node, 'Ready').status === 'True' && Number(node?.status.updates) > updates;
      });
    });
  });
};
