import { expect, it, onTestFinished, vi } from 'vitest';
import type { Service } from '../../../../src/embedded/kinds/index.ts';
import { patient } from '../../../time-limits.ts';
import { image, isReady, startCluster, type TestCluster } from './cluster.ts';

const ref = { namespace: 'default', name: 'web' };
const specOf = (type: string, more: object = {}) => ({
  spec: { type, selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8080, ...more }] },
});
const soon = <T>(look: () => T | Promise<T>): Promise<T> => vi.waitFor(look, { timeout: patient(10_000) });

async function started(options: Parameters<typeof startCluster>[0] = {}): Promise<TestCluster> {
  const cluster = await startCluster(options);
  onTestFinished(() => cluster.close());
  return cluster;
}

const nodePortOf = (cluster: TestCluster): number | undefined =>
  (cluster.objects.find(cluster.kind('services'), ref) as Service).spec?.ports?.[0]?.nodePort;

const allocated = (cluster: TestCluster): Promise<number> =>
  soon(() => nodePortOf(cluster) ?? Promise.reject(new Error('the service has no node port')));

function replace(cluster: TestCluster, fields: object): void {
  const body = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, ...fields };
  cluster.objects.replace(cluster.kind('services'), ref, body);
}

it('lets a pod of one cluster reach a pod of another by its node port, until the type changes', async () => {
  const [one, other] = [await started({ ports: 'mapped' }), await started()];
  const server = `import http from 'node:http'; http.createServer((_, answer) => answer.end('hello')).listen(8080);`;
  const readinessProbe = { httpGet: { port: 8080 }, periodSeconds: 1 };
  one.create('services', 'web', specOf('NodePort'));
  const port = await allocated(one);
  const url = `http://127.0.0.1:${port}`;
  await expect(fetch(url)).rejects.toThrow();
  one.run('web', { containers: [{ name: 'main', image, args: [server], readinessProbe }] });
  await one.until('web', isReady);
  replace(one, specOf('LoadBalancer'));
  expect(nodePortOf(one)).toBe(port);

  const client = `import http from 'node:http';
    http.get('${url}', (answer) => answer.on('data', (text) => console.log(String(text))).on('end', () => process.exit()));`;
  other.run('asking', { restartPolicy: 'Never', containers: [{ name: 'main', image, args: [client] }] });
  await other.until('asking', (pod) => ['Succeeded', 'Failed'].includes(pod?.status?.phase ?? ''));
  expect(await other.logs('asking')).toContain('hello');

  replace(one, specOf('ClusterIP', { nodePort: port }));
  expect(nodePortOf(one)).toBeUndefined();
  await soon(() => expect(fetch(url)).rejects.toMatchObject({ cause: { code: 'ECONNREFUSED' } }));
});

it('does not allocate the port of another cluster, and reports a service that names it', async () => {
  const one = await started();
  one.create('services', 'web', specOf('NodePort'));
  const port = await allocated(one);
  const draws: number[] = [];
  const other = await started({ random: () => draws.shift() ?? Math.random() });
  draws.push((port - 30_000 + 0.5) / 2768);
  other.create('services', 'web', specOf('NodePort'));
  expect(await allocated(other)).not.toBe(port);
  other.create('services', 'named', specOf('NodePort', { nodePort: port }));
  await soon(() => expect(other.reasons('named')).toEqual(['FailedToListen']));
  expect(() => other.create('services', 'low', specOf('NodePort', { nodePort: 80 }))).toThrow('30000-32767');
  expect(() => other.create('services', 'inner', specOf('ClusterIP', { nodePort: port }))).toThrow('may not be used');
});
