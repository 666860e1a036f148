import { readFile } from 'node:fs/promises';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, inject, test } from 'vitest';
import { Cluster, command, condition, eventually } from './cluster.ts';

const root = new URL('../..', import.meta.url).pathname;

/** A Model with data from a key of the ConfigMap `rows`. */
const model = (name: string, key: string): string => `
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata: {name: ${name}}
spec:
  network: default
  data:
    source: {configMap: {name: rows, key: ${key}}}
    classes: 10
    scale: "16"
    split: {seed: 42, testRows: 60}
  learning: {waitMilliseconds: 1000}
  versions: {everyAge: 100000}
---`;

const node = (name: string, spec: string): string => `
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorNode
metadata: {name: ${name}}
spec:
  resources: {requests: {cpu: 50m, memory: 128Mi}}
${spec}
---`;

/** Wrong input that a real kubelet or API server judges. The other kinds are in test/scenario/bad-input.long.test.ts. */
export const badInput = (): void => {
  describe('wrong input leads to a condition with a reason and a fix, and correcting the spec is enough', () => {
    const cluster = new Cluster(inject('kubeconfig'), 'bad-input');

    /** The image of the installed release. It is read in this namespace, since other tests replace the pods of theirs. */
    const releaseImage = () =>
      eventually<string>(
        'pod/learner',
        120,
        async () => (await cluster.get('pod', 'learner'))?.spec.containers[0].image,
      );

    /** Waits for Ready=False with this reason and a message that says what to do. */
    async function refused(kind: 'vn' | 'mdl', name: string, reason: string, words: RegExp): Promise<void> {
      const ready = await eventually(`${kind}/${name} to be refused as ${reason}`, 120, async () => {
        const now = condition(await cluster.get(kind, name), 'Ready');
        return now.status === 'False' && now.reason === reason && now;
      });
      expect(ready.message).toMatch(words);
      expect(await cluster.kubectl('get', kind, name)).toContain(`no: ${reason}`);
    }

    const accepted = (kind: 'vn' | 'mdl', name: string, type = 'Ready', within = 120) =>
      eventually(`${kind}/${name} to be ${type}`, within, async () => {
        return condition(await cluster.get(kind, name), type).status === 'True';
      });

    /** Number of container restarts in the namespace. */
    const restarts = async (): Promise<number> => {
      const pods = await cluster.list('pod');
      return pods
        .flatMap(({ status }) => status?.containerStatuses ?? [])
        .reduce((sum: number, { restartCount }: { restartCount: number }) => sum + restartCount, 0);
    };

    beforeAll(async () => {
      await cluster.ensureNamespace();
      const lines = gunzipSync(await readFile(`${root}/data/digits.csv.gz`))
        .toString()
        .trimEnd()
        .split('\n');
      const good = `${lines.slice(0, 400).join('\n')}\n`;
      await cluster.apply(`
apiVersion: v1
kind: ConfigMap
metadata: {name: rows}
data:
  good.csv: ${JSON.stringify(good)}
`);
      await cluster.apply(model('missing', 'missing.csv') + node('learner', '  storage: {size: 32Mi, retain: Delete}'));
      // with another fleet on the cluster, a pod may take minutes to start
      await accepted('vn', 'learner', 'PodReady', 300);
    });
    afterAll(async () => {
      if (process.env.KEEP !== '1') await cluster.kubectl('delete', 'namespace', cluster.namespace, '--wait=false');
    });

    test('a model whose data are missing: DataUnreachable', async () => {
      await refused('mdl', 'missing', 'DataUnreachable', /missing\.csv/);
      await cluster.apply(model('missing', 'good.csv'));
      await accepted('mdl', 'missing', 'Learning');
      expect(await restarts()).toBe(0);
    });

    test('an image that does not exist: ImagePullFailed', async () => {
      await cluster.apply(
        node('no-image', '  image: localhost/no-such-image:1\n  storage: {size: 16Mi, retain: Delete}'),
      );
      await refused('vn', 'no-image', 'ImagePullFailed', /localhost\/no-such-image:1/);
      await cluster.apply(
        node('no-image', `  image: ${await releaseImage()}\n  storage: {size: 16Mi, retain: Delete}`),
      );
      await accepted('vn', 'no-image', 'PodReady');
      await cluster.kubectl('delete', 'vn', 'no-image', '--wait=false');
    });

    test('a volume that is full: VolumeFull', async () => {
      // A real file system of 4 MiB on one of the nodes, filled by another file.
      const machine = (await command('kubectl', ['--kubeconfig', cluster.kubeconfig, 'get', 'nodes', '-o', 'name']))
        .split('\n')
        .map((name) => name.replace('node/', ''))
        .find((name) => name.endsWith('worker'))!;
      const onMachine = (script: string) => command('docker', ['exec', machine, 'sh', '-c', script]);
      await onMachine(
        'mkdir -p /mnt/small && (mountpoint -q /mnt/small || mount -t tmpfs -o size=4m,mode=0777 tmpfs /mnt/small)',
      );
      await cluster.apply(`
apiVersion: v1
kind: PersistentVolume
metadata: {name: small}
spec:
  capacity: {storage: 4Mi}
  accessModes: [ReadWriteOnce]
  persistentVolumeReclaimPolicy: Retain
  storageClassName: small
  local: {path: /mnt/small}
  nodeAffinity:
    required:
      nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [${machine}]}]}]
`);
      await cluster.apply(node('full', '  storage: {size: 4Mi, storageClassName: small, retain: Delete}'));
      await accepted('vn', 'full', 'PodReady');
      await onMachine('dd if=/dev/zero of=/mnt/small/filler bs=1k 2>/dev/null || true');
      await refused('vn', 'full', 'VolumeFull', /storage|volume/i);
      expect((await cluster.status('full')).models.length).toBeGreaterThan(0);
      await onMachine('rm /mnt/small/filler');
      await accepted('vn', 'full');
      expect(await restarts()).toBe(0);
      await cluster.kubectl('delete', 'vn', 'full');
      await cluster.kubectl('delete', 'pv', 'small', '--wait=false');
      await onMachine('umount /mnt/small');
    });

    test('an invalid spec is rejected by kubectl apply, with a message that says what to do', async () => {
      await expect(
        cluster.apply(model('both', 'good.csv').replace('configMap:', 'builtin: digits, configMap:')),
      ).rejects.toThrow(/data\.source must set exactly one of builtin, url, configMap/);
    });
  });
};
