import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { gunzipSync } from 'node:zlib';
import { describe, expect, inject, test } from 'vitest';
import { endlessManifestFlag } from '../endless-manifest.ts';
import { patient } from '../time-limits.ts';
import { Cluster, command, condition, eventually } from './cluster.ts';

const NODES = ['flock-0', 'flock-1', 'flock-2', 'flock-3'];
const root = new URL('../..', import.meta.url).pathname;

/** Reads rows of the bundled digits: 64 pixels and the label. */
async function rows(count: number): Promise<readonly { readonly pixels: number[]; readonly label: number }[]> {
  const text = gunzipSync(await readFile(`${root}/data/digits.csv.gz`)).toString();
  return text
    .trim()
    .split('\n')
    .filter((line) => /^[\d.,]+$/.test(line))
    .slice(0, count)
    .map((line) => {
      const cells = line.split(',').map(Number);
      return { pixels: cells.slice(0, 64), label: cells[64]! };
    });
}

/** Starts a helm upgrade to an image that does not exist, and kills it. */
async function killedHelm(cluster: Cluster, release: string): Promise<void> {
  const helm = spawn(
    'helm',
    [
      ...['upgrade', release, 'charts/murmuration', '--namespace', 'murmuration-system', '--wait'],
      ...['--kubeconfig', cluster.kubeconfig, '--reuse-values', '--set-string', 'image.tag=nobody-has-it'],
    ],
    { cwd: root, stdio: 'ignore' },
  );
  const gone = once(helm, 'exit');
  await eventually('helm to be at work', 30, async () => {
    return (await cluster.system.list('secret', 'owner=helm,status=pending-upgrade')).length > 0;
  });
  helm.kill('SIGKILL');
  await gone;
}

export const flock = (): void => {
  describe('a fleet of four', () => {
    const cluster = new Cluster(inject('kubeconfig'));

    test('has learned: every validator has an accuracy of at least 0.95 on held-out digits, from a quarter of the data', async () => {
      for (const node of NODES) {
        const seen = await eventually(`${node} to be at 0.95`, 240, async () => {
          const [model] = (await cluster.status(node)).models;
          return (model?.accuracy ?? 0) >= 0.95 && model;
        });
        expect(seen.name).toBe('digits');
      }
      // Training goes on, and the condition stays true a little below the target.
      await eventually('the model to be Converged, with an accuracy of 0.945', 60, async () => {
        const seen = await cluster.get('mdl', 'digits');
        return condition(seen, 'Converged').status === 'True' && Number(seen?.status.accuracy) >= 0.945;
      });
    });

    test('stores three copies of each chunk of a certified version', async () => {
      const shards = await eventually('both shards to be fully replicated', 60, async () => {
        const seen = await cluster.list('ms');
        // A version that was just certified counts as replicated for a short time while it is still being copied.
        // While a copy moves to another validator, both are listed as holders.
        const isSettled = seen.every(({ status }) => status?.availableReplicas === 3 && status.holders.length === 3);
        return seen.length === 2 && isSettled && seen;
      });
      for (const shard of shards) {
        expect(condition(shard, 'FullyReplicated').status).toBe('True');
        expect(new Set(shard.status.holders.map((holder: { node: string }) => holder.node)).size).toBe(3);
      }
    });

    test('shows its state in kubectl get, without -o yaml', async () => {
      const [vnHead = '', ...vn] = await eventually('the figures of all validators', 30, async () => {
        const lines = (await cluster.kubectl('get', 'vn')).trimEnd().split('\n');
        for (const line of lines.slice(1))
          expect(line).toMatch(/^flock-\d\s+default\s+yes\s+3\s+\d+\/\d+\s+\d+\s+0\.9\d*\s+0\.\d+\s/);
        return lines;
      });
      expect(vnHead.split(/\s{2,}/)).toEqual(
        'NAME NETWORK READY PEERS CHUNKS UPDATES ACCURACY REPUTATION VERSION AGE'.split(' '),
      );
      expect(vn).toHaveLength(4);
      const mdl = await eventually('the figures of a served version', 30, async () => {
        const table = await cluster.kubectl('get', 'mdl');
        return /yes\s+0\.9\d*\s+0\.\d+\s+\d[\d.]*\s+\d+\s/.test(table) && table;
      });
      expect(mdl).toMatch(
        /^NAME\s+NETWORK\s+READY\s+ACCURACY\s+LOSS\s+DIVERGENCE\s+UPDATES\s+VERSION\s+REPLICATED\s+AGE/,
      );
      expect(mdl).toMatch(/digits\s+default\s+yes\s+0\.9\d*\s+0\.\d+\s+\d[\d.]*\s+\d+\s+\S+\s+2\/2/);
    });

    test('serves predictions of the learned model', async () => {
      // A model with an accuracy of 0.95 misses more than a tenth of 40 rows too often.
      const samples = await rows(400);
      const predictions = await cluster.predict(
        'flock-2',
        'digits',
        samples.map(({ pixels }) => pixels),
      );
      const right = samples.filter(({ label }, row) => {
        const scores = predictions[row]!;
        return scores.indexOf(Math.max(...scores)) === label;
      });
      expect(right.length).toBeGreaterThanOrEqual(360);
    });

    test('exports reputation and convergence as Prometheus metrics', async () => {
      // A validator whose last report is old has no series, which happens on a busy machine.
      const series = [
        ...['score', 'storage', 'learning', 'interactions'].map(
          (part) => new RegExp(`^murmuration_\\w*reputation\\w*\\{[^}]*${part}[^}]*\\} (0\\.\\d+|1)$`, 'm'),
        ),
        /^murmuration_model_accuracy_ratio\{[^}]*digits[^}]*\} 0\.9\d*/m,
        /^controller_runtime_reconcile_total\{/m,
      ];
      await eventually('all series of the operator', 60, async () => {
        const [lease] = await cluster.system.list('lease');
        const text = await cluster.system.pod(lease?.spec.holderIdentity.split('_')[0], '/metrics');
        return series.every((one) => one.test(text));
      });
      expect(await cluster.pod('flock-0', '/metrics')).toMatch(
        /^murmuration_model_accuracy_ratio\{model="digits"\} 0\.9/m,
      );
    });

    test('gives its status through a port forward only, and has the label that closes port 8080', async () => {
      expect((await cluster.status('flock-0')).name).toBe('flock-0');
      await expect(cluster.pod('flock-0', '/status')).rejects.toThrow('Forbidden');
      expect((await cluster.get('pod', 'flock-0'))?.metadata.labels).toHaveProperty(['murmuration.dev/http-internal']);
    });

    test('is not changed by a second make up', async () => {
      const before = await cluster.list('vn');
      const name = process.env.MURMURATION_E2E_CLUSTER!;
      // also after a helm upgrade was killed, which leaves the release locked
      await killedHelm(cluster, name);
      const started = performance.now();
      await command(process.execPath, [
        'dist/cli/main.js',
        'up',
        '--name',
        name,
        '--timeout',
        '2m',
        await endlessManifestFlag(),
      ]);
      expect(performance.now() - started).toBeLessThan(patient(90_000));
      const pods = await cluster.list('pod', 'app.kubernetes.io/name=murmuration-validator');
      const containers = pods.flatMap(({ status }) => status.containerStatuses);
      // As text, so that a failure shows how the container ended.
      expect(JSON.stringify(containers.filter(({ restartCount }) => restartCount > 0))).toBe('[]');
      expect((await cluster.list('vn')).map(({ metadata }) => metadata.uid)).toEqual(
        before.map(({ metadata }) => metadata.uid),
      );
    });
  });
};
