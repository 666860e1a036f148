import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, inject, test } from 'vitest';
import { CODE_FILES, LABELS, MOUNTS, PORTS } from '../../src/api/index.ts';
import { numpyPython } from '../code/python.ts';
import { spiralsAccuracy } from '../code/spirals.ts';
import { Cluster, command, condition, eventually, type KubeObject, OPERATOR } from './cluster.ts';

const IMAGE = 'murmuration-numpy:1';
const VALIDATORS = ['pair-0', 'pair-1'];
const ROUNDS = 80;

const FLEET = `
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata: {name: pair}
spec:
  replicas: 2
  template:
    spec:
      resources: {requests: {cpu: 50m}}
      runtimes:
        - {name: numpy, image: "${IMAGE}", allowCode: true}
        - {name: closed, image: "${IMAGE}"}
`;

const REFUSED_MODEL = `
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata: {name: refused}
spec:
  code: {runtime: closed, command: [python, --version]}
  data: {partition: own}
  shards: {replicas: 2}
`;

/** Rounds are slow until this file exists in the pod, so that the run outlasts the faults. */
const HURRY = '/tmp/hurry';
const SLOW_SERVE = `
import os
import time

def train_slowly(weights, round):
    time.sleep(0 if os.path.exists("${HURRY}") else 4)
    return train(weights, round)

murmuration.serve(first_weights(), train_slowly, evaluate)
`;

/** Prints whether a port of the pod's own validator accepts a connection. */
const CONNECT = `
import os, socket, sys, urllib.parse
host = urllib.parse.urlsplit(os.environ["MURMURATION_URL"]).hostname
try:
    socket.create_connection((host, int(sys.argv[1])), timeout=5).close()
    print("open")
except TimeoutError:
    print("blocked")
`;

export const trainingPods = (): void => {
  describe('a script that trains beside two validators', () => {
    // The chart has policies for the namespace `default`.
    const cluster = new Cluster(inject('kubeconfig'));
    const clusterName = process.env.MURMURATION_E2E_CLUSTER!;
    const murmur = (...words: readonly string[]) =>
      command(process.execPath, ['dist/cli/main.js', ...words, '--kubeconfig', cluster.kubeconfig]);
    let folder = '';
    /** What `murmur train` has printed, or its error. */
    let training: Promise<string>;

    const runningPodOf = (validator: string): Promise<KubeObject> =>
      eventually(`the training pod of ${validator}`, 180, async () => {
        const pods = await cluster.list('pod', `${LABELS.trainingFor}=${validator}`);
        return pods.find(({ metadata, status }) => status.phase === 'Running' && !('deletionTimestamp' in metadata));
      });

    async function inPodOf(validator: string, ...words: readonly string[]): Promise<string> {
      const { metadata } = await runningPodOf(validator);
      return (await cluster.kubectl('exec', metadata.name, '-c', 'code', '--', ...words)).trim();
    }

    const connectTo = (port: number): Promise<string> => inPodOf('pair-0', 'python', '-c', CONNECT, String(port));

    /** Waits until each validator has trained further rounds. */
    async function trainingGoesOn(): Promise<void> {
      const ageOf = async (validator: string) => (await cluster.status(validator)).models[0]?.age;
      await Promise.all(
        VALIDATORS.map(async (validator) => {
          const before = await eventually(`the age of ${validator}`, 120, () => ageOf(validator));
          // The first of them may have begun before the fault.
          await eventually(`two rounds of ${validator}`, 60, async () => ((await ageOf(validator)) ?? 0) > before + 1);
        }),
      );
    }

    beforeAll(async () => {
      await command('tools/image.sh', ['numpy', IMAGE]);
      await command('tools/image.sh', ['load', IMAGE, clusterName]);
      await cluster.apply(FLEET);
      folder = await mkdtemp(join(tmpdir(), 'training-pods-'));
      const sample = await readFile('samples/code/numpy/train.py', 'utf8');
      const script = join(folder, 'spirals.py');
      await writeFile(script, sample.replace(/^murmuration\.serve\(.*$/m, SLOW_SERVE));
      training = murmur('train', script, '--runtime', 'numpy', '--rounds', String(ROUNDS), '--yes').catch(String);
    });

    afterAll(async () => {
      // This also ends a `murmur train` that still follows the Model.
      await cluster.kubectl('delete', 'mdl/spirals', 'mdl/refused', 'vf/pair', '--ignore-not-found', '--wait=false');
      await rm(folder, { recursive: true, force: true });
    });

    test('gets a pod for each validator, and trains', async () => {
      const started = Promise.all(VALIDATORS.map(runningPodOf)).then(trainingGoesOn);
      expect(await Promise.race([started, training])).toBeUndefined();
    });

    test('runs without root, and has no API token, no key and no volume of a validator', async () => {
      expect(await inPodOf('pair-0', 'id', '-u')).toBe('65532');
      const paths = [
        '/var/run/secrets/kubernetes.io',
        ...[MOUNTS.identityKey, MOUNTS.stakeKey, MOUNTS.state, MOUNTS.validatorState, MOUNTS.run],
        CODE_FILES.token,
      ];
      const existing = 'import os, sys; print(*filter(os.path.exists, sys.argv[1:]))';
      expect(await inPodOf('pair-0', 'python', '-c', existing, ...paths)).toBe(CODE_FILES.token);
      const volumes: readonly object[] = (await runningPodOf('pair-0')).spec.volumes;
      expect(volumes.filter((volume) => !('emptyDir' in volume))).toMatchObject([
        { secret: { secretName: 'spirals-code-token' } },
      ]);
    });

    test('reaches the port for code, which the policy of validators opens to it, unlike the ports for peers', async () => {
      expect(await connectTo(PORTS.code)).toBe('open');
      const { labels = {} } = (await runningPodOf('pair-0')).metadata;
      const selects = ({ matchLabels = {}, matchExpressions = [] }: PodSelector): boolean =>
        Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
        matchExpressions.every(({ key }) => key in labels);
      const policies = await cluster.list('networkpolicy');
      const rules: readonly IngressRule[] = policies.find(({ metadata }) => metadata.name.endsWith('-validators'))?.spec
        .ingress;
      const open = rules
        .filter(({ from }) => from?.some(({ podSelector }) => selects(podSelector)) ?? true)
        .flatMap(({ ports }) => ports.map(({ port }) => port));
      expect(open).toContain(PORTS.code);
      expect(open).not.toContain(PORTS.p2p);
      expect(open).not.toContain(PORTS.lines);
    });

    test('cannot connect to the peer port of its validator', async ({ skip }) => {
      const image = await command('docker', ['inspect', '-f', '{{.Config.Image}}', `${clusterName}-control-plane`]);
      skip(image.startsWith('murmuration/'), 'the pod network of a node image built from source enforces no policies');
      expect(await connectTo(PORTS.p2p)).toBe('blocked');
    });

    test('goes on after its pod is deleted', async () => {
      const { metadata } = await runningPodOf('pair-0');
      await cluster.kubectl('delete', 'pod', metadata.name);
      expect((await runningPodOf('pair-0')).metadata.uid).not.toBe(metadata.uid);
      await trainingGoesOn();
    });

    test('goes on in the same pod after the pod of its validator is deleted', async () => {
      const { metadata } = await runningPodOf('pair-1');
      await cluster.kubectl('delete', 'pod', 'pair-1');
      await trainingGoesOn();
      expect((await runningPodOf('pair-1')).metadata.uid).toBe(metadata.uid);
    });

    test('goes on in the same pods after the pod of the operator is deleted', async () => {
      const uids = async () => (await Promise.all(VALIDATORS.map(runningPodOf))).map(({ metadata }) => metadata.uid);
      const before = await uids();
      await cluster.system.kubectl('delete', 'pod', '-l', OPERATOR);
      const updates = async (): Promise<number> => (await cluster.get('mdl', 'spirals'))?.status.updates ?? 0;
      const reported = await updates();
      await eventually('the new operator to report a round', 120, async () => (await updates()) > reported);
      await trainingGoesOn();
      expect(await uids()).toEqual(before);
    });

    test('ends with good weights to pull, and leaves no training pod', async () => {
      for (const validator of VALIDATORS) await inPodOf(validator, 'touch', HURRY);
      expect(await training).toMatch(/^(?!Error).*murmur pull spirals/s);
      expect(condition(await cluster.get('mdl', 'spirals'), 'Learning').reason).toBe('RoundsCompleted');
      const pulled = join(folder, 'pulled');
      await murmur('pull', 'spirals', '--out', pulled);
      expect(spiralsAccuracy(await numpyPython(), pulled)).toBeGreaterThan(0.9);
      await eventually('the end of all training pods', 60, async () => {
        return (await cluster.list('pod', LABELS.trainingModel)).length === 0;
      });
    });

    test('is refused by a runtime without allowCode', async () => {
      await expect(murmur('train', 'samples/code/numpy/train.py', '--runtime', 'closed', '--yes')).rejects.toThrow(
        /runtime closed of ValidatorFleet pair does not allow uploaded code/,
      );
      await cluster.apply(REFUSED_MODEL);
      const ready = await eventually('the Model to be refused', 60, async () => {
        const seen = condition(await cluster.get('mdl', 'refused'), 'Ready');
        return seen.reason === 'RuntimeRefused' && seen;
      });
      expect(ready.message).toContain('Runtime closed does not allow code.command');
      expect(await cluster.list('pod', LABELS.trainingModel)).toEqual([]);
    });
  });
};

interface PodSelector {
  readonly matchLabels?: Readonly<Record<string, string>>;
  /** The chart uses only the operator `Exists`. */
  readonly matchExpressions?: readonly { readonly key: string }[];
}

interface IngressRule {
  readonly from?: readonly { readonly podSelector: PodSelector }[];
  readonly ports: readonly { readonly port: number }[];
}
