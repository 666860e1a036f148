import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { LABELS, PORTS } from '../../src/api/index.ts';
import { command, condition, eventually, OPERATOR } from './cluster.ts';
import { NumpySample, numpyImage } from './numpy-sample.ts';

const FLEET = `
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata: {name: pair}
spec:
  replicas: 2
  template:
    spec:
      resources: {requests: {cpu: 50m}}
`;

const modelOn = (runtime: string): string => `
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata: {name: refused}
spec:
  code: {runtime: ${runtime}, command: [python, --version]}
  data: {partition: own}
  shards: {replicas: 2}
`;

export const trainingPods = (): void => {
  describe('a script that trains beside two validators', () => {
    const sample = new NumpySample('pair', 2);
    const { cluster } = sample;
    const elsewhere = cluster.in('elsewhere');

    beforeAll(() => cluster.apply(FLEET));
    afterAll(async () => {
      await cluster.kubectl('delete', 'mdl/refused', 'vf/pair', 'ns/elsewhere', '--ignore-not-found', '--wait=false');
    });

    numpyImage();
    sample.start(80);
    sample.isolation();

    test('cannot connect to the ports for peers', async ({ skip }) => {
      const node = `${process.env.MURMURATION_E2E_CLUSTER}-control-plane`;
      const image = await command('docker', ['inspect', '-f', '{{.Config.Image}}', node]);
      skip(image.startsWith('murmuration/'), 'the pod network of a node image built from source enforces no policies');
      expect(await sample.connectTo(PORTS.p2p)).toBe('closed');
      expect(await sample.connectTo(PORTS.lines)).toBe('closed');
    });

    test('goes on after its pod is deleted', async () => {
      await sample.trainingGoesOn();
      const { metadata } = await sample.runningPodOf('pair-0');
      await cluster.kubectl('delete', 'pod', metadata.name);
      expect((await sample.runningPodOf('pair-0')).metadata.uid).not.toBe(metadata.uid);
      await sample.trainingGoesOn();
    });

    test('goes on in the same pod after the pod of its validator is deleted', async () => {
      const { metadata } = await sample.runningPodOf('pair-1');
      await cluster.kubectl('delete', 'pod', 'pair-1');
      await sample.trainingGoesOn();
      expect((await sample.runningPodOf('pair-1')).metadata.uid).toBe(metadata.uid);
    });

    test('goes on in the same pods after the pod of the operator is deleted', async () => {
      const uids = async () => (await sample.runningPods()).map(({ metadata }) => metadata.uid);
      const before = await uids();
      await cluster.system.kubectl('delete', 'pod', '-l', OPERATOR);
      const updates = async (): Promise<number> => (await cluster.get('mdl', 'spirals'))?.status.updates ?? 0;
      const reported = await updates();
      await eventually('the new operator to report a round', 120, async () => (await updates()) > reported);
      await sample.trainingGoesOn();
      expect(await uids()).toEqual(before);
    });

    sample.hurry();
    sample.end();

    test('is refused by a runtime without allowCode', async () => {
      await expect(
        sample.murmur('train', 'samples/code/numpy/train.py', '--runtime', 'closed', '--yes'),
      ).rejects.toThrow(/runtime closed of ValidatorFleet pair does not allow uploaded code/);
      await cluster.apply(modelOn('closed'));
      const ready = await eventually('the Model to be refused', 60, async () => {
        const seen = condition(await cluster.get('mdl', 'refused'), 'Ready');
        return seen.reason === 'RuntimeRefused' && seen;
      });
      expect(ready.message).toContain('Runtime closed does not allow code.command');
      expect(await cluster.list('pod', LABELS.trainingModel)).toEqual([]);
    });

    test('gets no pod from the runtimes of another namespace', async () => {
      await elsewhere.ensureNamespace();
      await elsewhere.apply(modelOn('numpy'));
      await eventually('the operator to report on the Model', 60, async () => {
        return condition(await elsewhere.get('mdl', 'refused'), 'Ready').status !== 'Missing';
      });
      expect(await cluster.kubectl('get', 'pods', '--all-namespaces', '-l', LABELS.trainingModel, '-o', 'name')).toBe(
        '',
      );
    });
  });
};
