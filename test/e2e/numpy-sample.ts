/** The run of samples/code/numpy in its own image, from `murmur train` to `murmur pull`. Other tests can go between its steps. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, inject, test } from 'vitest';
import { CODE_FILES, LABELS, MOUNTS, PORTS } from '../../src/api/index.ts';
import { numpyPython } from '../code/python.ts';
import { spiralsAccuracy } from '../code/spirals.ts';
import { Cluster, command, condition, eventually, type KubeObject } from './cluster.ts';

const NUMPY_IMAGE = 'murmuration-python:numpy';
const MODEL = 'spirals';

/** Rounds are slow until this file exists in the pod, so that the run outlasts the tests that need its pods. */
const HURRY = '/tmp/hurry';
const SLOW_SERVE = `
import os
import time

def train_slowly(weights, round):
    time.sleep(0 if os.path.exists("${HURRY}") else 4)
    return train(weights, round)

murmuration.serve(first_weights(), train_slowly, evaluate)
`;

/** Prints whether a port of the pod's own validator accepts a connection. Network plugins either drop or reject the others. */
const CONNECT = `
import os, socket, sys, urllib.parse
host = urllib.parse.urlsplit(os.environ["MURMURATION_URL"]).hostname
try:
    socket.create_connection((host, int(sys.argv[1])), timeout=5).close()
    print("open")
except (TimeoutError, ConnectionRefusedError):
    print("closed")
`;

export function numpyImage(): void {
  test('an image with NumPy is built and loaded', async () => {
    await command('tools/image.sh', ['python', NUMPY_IMAGE, 'REQUIREMENTS=safetensors==0.8.0']);
    await command('tools/image.sh', ['load', NUMPY_IMAGE, process.env.MURMURATION_E2E_CLUSTER!]);
  });
}

/** The methods `start`, `isolation`, `hurry` and `end` each add a test, and are called in this order. */
export class NumpySample {
  // The chart has policies for the namespace `default`.
  readonly cluster = new Cluster(inject('kubeconfig'));
  readonly #fleet: string;
  readonly #validators: readonly [string, ...string[]];
  #folder: string | undefined;
  /** What `murmur train` has printed, or its error. */
  #training: Promise<string> | undefined;

  /** @param fleet the only fleet of the namespace when the run starts */
  constructor(fleet: string, replicas: number) {
    this.#fleet = fleet;
    this.#validators = [`${fleet}-0`, ...Array.from({ length: replicas - 1 }, (_, index) => `${fleet}-${index + 1}`)];
    afterAll(async () => {
      // This also ends a `murmur train` that still follows the Model.
      await this.cluster.kubectl('delete', 'mdl', MODEL, '--ignore-not-found', '--wait=false');
      if (this.#folder !== undefined) await rm(this.#folder, { recursive: true, force: true });
    });
  }

  murmur(...words: readonly string[]): Promise<string> {
    return command(process.execPath, ['dist/cli/main.js', ...words, '--kubeconfig', this.cluster.kubeconfig]);
  }

  runningPodOf(validator: string): Promise<KubeObject> {
    return eventually(`the training pod of ${validator}`, 180, async () => {
      const pods = await this.cluster.list('pod', `${LABELS.trainingFor}=${validator}`);
      return pods.find(({ metadata, status }) => status.phase === 'Running' && !('deletionTimestamp' in metadata));
    });
  }

  runningPods(): Promise<readonly KubeObject[]> {
    return Promise.all(this.#validators.map((validator) => this.runningPodOf(validator)));
  }

  /** Connects from the training pod of the first validator to a port of that validator. @returns `open` or `closed` */
  async connectTo(port: number): Promise<string> {
    return this.#runIn(await this.runningPodOf(this.#validators[0]), 'python', '-c', CONNECT, String(port));
  }

  /** Waits until each validator has trained further rounds. */
  async trainingGoesOn(): Promise<void> {
    const ageOf = async (validator: string) =>
      (await this.cluster.status(validator)).models.find(({ name }) => name === MODEL)?.age;
    await Promise.all(
      this.#validators.map(async (validator) => {
        const before = await eventually(`the age of ${validator}`, 120, () => ageOf(validator));
        // The first of them may have begun before a fault.
        await eventually(`two rounds of ${validator}`, 60, async () => ((await ageOf(validator)) ?? 0) > before + 1);
      }),
    );
  }

  /** @param rounds each takes 4 s until `hurry` */
  start(rounds: number): void {
    test('murmur train gives the NumPy sample a pod for each validator', async () => {
      const runtimes = [
        { name: 'numpy', image: NUMPY_IMAGE, allowCode: true },
        { name: 'closed', image: NUMPY_IMAGE },
      ];
      await this.cluster.patch('vf', this.#fleet, { spec: { template: { spec: { runtimes } } } });
      this.#folder = await mkdtemp(join(tmpdir(), 'numpy-sample-'));
      const sample = await readFile('samples/code/numpy/train.py', 'utf8');
      const script = join(this.#folder, `${MODEL}.py`);
      await writeFile(script, sample.replace(/^murmuration\.serve\(.*$/m, SLOW_SERVE));
      this.#training = this.murmur('train', script, '--runtime', 'numpy', '--rounds', `${rounds}`, '--yes').catch(
        String,
      );
      expect(await Promise.race([this.runningPods(), this.#training])).toEqual(expect.any(Array));
    });
  }

  isolation(): void {
    test('the code runs without root, and reaches no API token, no key and no volume of a validator', async () => {
      const pod = await this.runningPodOf(this.#validators[0]);
      expect(await this.#runIn(pod, 'id', '-u')).toBe('65532');
      const paths = [
        '/var/run/secrets/kubernetes.io',
        ...[MOUNTS.identityKey, MOUNTS.stakeKey, MOUNTS.state, MOUNTS.validatorState, MOUNTS.run],
        CODE_FILES.token,
      ];
      const existing = 'import os, sys; print(*filter(os.path.exists, sys.argv[1:]))';
      expect(await this.#runIn(pod, 'python', '-c', existing, ...paths)).toBe(CODE_FILES.token);
      const volumes: readonly object[] = pod.spec.volumes;
      expect(volumes.filter((volume) => !('emptyDir' in volume))).toMatchObject([
        { secret: { secretName: `${MODEL}-code-token` } },
      ]);
      expect(await this.connectTo(PORTS.code)).toBe('open');
      expect(await this.connectTo(PORTS.blocks)).toBe('closed');
    });
  }

  hurry(): void {
    test('the remaining rounds run at full speed', async () => {
      await Promise.all((await this.runningPods()).map((pod) => this.#runIn(pod, 'touch', HURRY)));
    });
  }

  end(): void {
    test('the sample ends with good weights to pull, and leaves no training pod', async () => {
      expect(await this.#training).toMatch(/^(?!Error).*murmur pull spirals/s);
      expect(condition(await this.cluster.get('mdl', MODEL), 'Learning').reason).toBe('RoundsCompleted');
      const pulled = join(this.#folder!, 'pulled');
      await this.murmur('pull', MODEL, '--out', pulled);
      expect(spiralsAccuracy(await numpyPython(), pulled)).toBeGreaterThan(0.9);
      await eventually('the end of all training pods', 60, async () => {
        return (await this.cluster.list('pod', LABELS.trainingModel)).length === 0;
      });
      await this.cluster.kubectl('delete', 'mdl', MODEL, '--wait=false');
    });
  }

  async #runIn({ metadata }: KubeObject, ...words: readonly string[]): Promise<string> {
    return (await this.cluster.kubectl('exec', metadata.name, '-c', 'code', '--', ...words)).trim();
  }
}
