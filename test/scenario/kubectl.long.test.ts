import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type RunningCluster, startCluster } from '../../src/embedded/start-cluster.ts';
import { missing } from '../missing-program.ts';
import { limit, patient } from '../time-limits.ts';

interface End {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

const run = (command: string, words: readonly string[], env: NodeJS.ProcessEnv): Promise<End> =>
  new Promise((resolve) => {
    const options = { env, timeout: patient(60_000), maxBuffer: 1 << 26 };
    execFile(command, words, options, (error, out, err) =>
      resolve({ code: error === null ? 0 : typeof error.code === 'number' ? error.code : -1, out, err }),
    );
  });

const found = await run('kubectl', ['version', '--client'], { PATH: process.env.PATH ?? '', HOME: tmpdir() });
if (found.code !== 0) test.skip(missing('kubectl on the embedded cluster (there is no kubectl on PATH)'));

const POD = `
apiVersion: v1
kind: Pod
metadata: {name: web, labels: {app: web}}
spec:
  terminationGracePeriodSeconds: 5
  containers:
    - name: web
      image: hello:1
      ports: [{containerPort: 8080, name: http}]
      readinessProbe: {httpGet: {path: /ready, port: http}, periodSeconds: 1}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80, targetPort: http}]}
`;
const fleet = (replicas: number, name = 'flock'): string => `
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata: {name: ${name}}
spec: {replicas: ${replicas}}
`;

describe.runIf(found.code === 0)('kubectl on the embedded cluster', () => {
  let folder: string;
  let cluster: RunningCluster;
  let env: NodeJS.ProcessEnv;
  const children = new Set<ChildProcess>();

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'murmuration-kubectl-'));
    const complain = (fields: object, message: string) => console.error('embedded cluster:', message, fields);
    cluster = await startCluster({
      folder: join(folder, 'cluster'),
      env: process.env,
      random: Math.random,
      log: { debug: () => undefined, info: () => undefined, warn: complain, error: complain },
      clock: {
        now: Date.now,
        after: (ms, act) => {
          const timer = setTimeout(act, ms);
          return () => clearTimeout(timer);
        },
      },
      program: {
        name: 'hello',
        command: [process.execPath, fileURLToPath(new URL('hello.mjs', import.meta.url))],
        images: (name) => name.startsWith('hello'),
      },
    });
    const { server, ca, token } = cluster;
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'e', cluster: { server, 'certificate-authority-data': Buffer.from(ca).toString('base64') } }],
      users: [{ name: 'e', user: { token } }],
      contexts: [{ name: 'e', context: { cluster: 'e', user: 'e' } }],
      'current-context': 'e',
    };
    await writeFile(join(folder, 'kubeconfig'), JSON.stringify(config), { mode: 0o600 });
    env = { PATH: process.env.PATH ?? '', HOME: folder, KUBECONFIG: join(folder, 'kubeconfig') };
    await kubectl('apply', '-f', await file('pod', POD), '-f', await file('fleet', fleet(2)));
    await kubectl('wait', '--for=condition=Ready', 'pod/web', `--timeout=${Math.ceil(patient(30_000) / 1000)}s`);
  });
  afterAll(async () => {
    for (const child of children) child.kill('SIGKILL');
    await cluster?.stop();
    await rm(folder, { recursive: true, force: true });
  });

  const file = async (name: string, text: string): Promise<string> => {
    const path = join(folder, `${name}.yaml`);
    await writeFile(path, text);
    return path;
  };
  /** Runs kubectl and returns its output. */
  const kubectl = async (...words: readonly string[]): Promise<string> => {
    const { code, out, err } = await run('kubectl', words, env);
    if (code !== 0) throw new Error(`kubectl ${words.join(' ')} ended with ${code}: ${err}`);
    return out.trimEnd();
  };
  /** Runs a kubectl command that has to fail, and returns its error. */
  const refused = async (...words: readonly string[]): Promise<string> => {
    const { code, err, out } = await run('kubectl', words, env);
    expect(code, `${words.join(' ')}: ${out}`).not.toBe(0);
    return err.trimEnd();
  };
  const replicas = () => kubectl('get', 'vf', 'flock', '-o', 'jsonpath={.spec.replicas}');
  /** Starts a long-running command. @returns the process, and a function that returns its output so far */
  const start = (...words: readonly string[]): { readonly child: ChildProcess; readonly said: () => string } => {
    const child = spawn('kubectl', words, { env, stdio: ['ignore', 'pipe', 'pipe'] });
    children.add(child);
    let text = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (bytes: Buffer) => (text += bytes));
    return { child, said: () => text };
  };
  const until = async (what: string, holds: () => boolean | Promise<boolean>): Promise<void> => {
    const isOver = limit(20_000);
    while (!(await holds())) {
      if (isOver()) throw new Error(`timed out after 20 s waiting until ${what}`);
      await sleep(50);
    }
  };

  test('apply works on client and server side, and a dry run changes nothing', async () => {
    const wanted = await file('fleet', fleet(2));
    expect(await kubectl('apply', '-f', wanted)).toBe('validatorfleet.murmuration.dev/flock unchanged');
    await file('fleet', fleet(3));
    expect(await kubectl('apply', '-f', wanted, '--dry-run=server')).toMatch(/configured \(server dry run\)$/);
    expect((await run('kubectl', ['diff', '-f', wanted], env)).out).toMatch(/^-\s+replicas: 2\n\+\s+replicas: 3$/m);
    expect(await replicas()).toBe('2');
    expect(await kubectl('apply', '-f', wanted)).toMatch(/configured$/);
    await file('fleet', fleet(4));
    expect(await kubectl('apply', '--server-side', '-f', wanted)).toMatch(/serverside-applied$/);
    expect(await replicas()).toBe('4');
    expect(
      await refused('apply', '--server-side', '--field-manager=other', '-f', await file('mine', fleet(5))),
    ).toMatch(/conflict with "kubectl": \.spec\.replicas/);
  });

  test('apply accepts the list that get prints', async () => {
    const list = await file('list', await kubectl('get', 'vf,pods,services', '-o', 'json'));
    expect(await kubectl('apply', '-f', list)).toMatch(/^validatorfleet\.murmuration\.dev\/flock .*\n.*pod\/web/);
  });

  test('apply reports the error in a field', async () => {
    const misspelt = await file('bad', fleet(1, 'bad').replace('replicas', 'replcas'));
    expect(await refused('apply', '-f', misspelt)).toMatch(/unknown field "spec\.replcas"/);
    expect(await refused('apply', '-f', await file('bad', fleet(5000, 'bad')))).toMatch(
      /spec\.replicas: Invalid value: 5000: .*less than or equal to 1000/,
    );
  });

  test('get shows our columns, and supports all output formats', async () => {
    expect(await kubectl('get', 'vf')).toMatch(/^NAME +DESIRED +READY .*AGE +CHECKED\nflock +\d /);
    expect(await kubectl('get', 'vf', '-o', 'wide')).toMatch(/CHECKED +NETWORK/);
    expect(await kubectl('get', 'vf', 'flock', '-o', 'yaml')).toMatch(
      /^apiVersion: murmuration\.dev\/v1alpha1\nkind: Val/,
    );
    expect(JSON.parse(await kubectl('get', 'pods', '-o', 'json')).items[0].metadata.name).toBe('web');
    expect(await kubectl('get', 'pod', 'web', '-o', 'custom-columns=IS:.status.phase')).toBe('IS\nRunning');
    expect(await kubectl('get', 'pods,svc', '-A')).toMatch(/pod\/web +1\/1 +Running[\s\S]*service\/web +ClusterIP/);
    expect(await refused('get', 'vf', 'nobody')).toMatch(/validatorfleets\.murmuration\.dev "nobody" not found/);
  });

  test('get --watch shows changes', async () => {
    const { child, said } = start('get', 'vf', 'flock', '--watch', '--no-headers');
    await until('the watch shows what is there', () => /^flock/m.test(said()));
    await kubectl('scale', 'vf/flock', '--replicas=6');
    await until('the watch shows the change', () => /^flock +6/m.test(said()));
    child.kill();
  });

  test('describe and explain work', async () => {
    expect(await kubectl('describe', 'vf', 'flock')).toMatch(/Kind: +ValidatorFleet/);
    expect(await kubectl('describe', 'pod', 'web')).toMatch(/Events:[\s\S]*Started +\S+ +kubelet/);
    expect(await kubectl('explain', 'vf.spec.replicas')).toMatch(/FIELD: replicas <integer>/);
    expect(await kubectl('explain', 'pod.spec.containers.image')).toMatch(/FIELD: image <string>/);
  });

  test('scale, edit, patch, label and annotate work', async () => {
    await kubectl('scale', 'vf/flock', '--replicas=7');
    expect(await replicas()).toBe('7');
    const editor = { ...env, KUBE_EDITOR: 'sed -i.old s/replicas:.7/replicas:\\ 8/' };
    expect(await run('kubectl', ['edit', 'vf', 'flock'], editor)).toMatchObject({ code: 0, err: '' });
    expect(await replicas()).toBe('8');
    await kubectl('patch', 'vf', 'flock', '--type=merge', '-p', '{"spec":{"replicas":9}}');
    await kubectl('patch', 'vf', 'flock', '--type=json', '-p', '[{"op":"replace","path":"/spec/replicas","value":10}]');
    expect(await replicas()).toBe('10');
    await kubectl('patch', 'pod', 'web', '-p', '{"metadata":{"labels":{"patched":"yes"}}}');
    await kubectl('label', 'vf', 'flock', 'kept=yes');
    await kubectl('annotate', 'vf', 'flock', 'note=a sentence');
    expect(await kubectl('get', 'vf', '-l', 'kept=yes', '-o', 'name')).toBe('validatorfleet.murmuration.dev/flock');
    expect(await kubectl('get', 'pods', '-l', 'patched', '-o', 'name')).toBe('pod/web');
  });

  test('logs, events and the pod proxy work', async () => {
    expect(await kubectl('get', '--raw', '/api/v1/namespaces/default/pods/web:8080/proxy/a?b=c')).toMatch(/^hello/);
    expect(await kubectl('get', '--raw', '/api/v1/namespaces/default/services/web:80/proxy/')).toMatch(/^hello/);
    expect(await kubectl('logs', 'web')).toMatch(/^listening\n[\s\S]*^GET \/a\?b=c$/m);
    const { child, said } = start('logs', '-f', 'web', '--tail=1');
    await until('the last line is there', () => said() !== '');
    await kubectl('get', '--raw', '/api/v1/namespaces/default/pods/web:8080/proxy/followed');
    await until('the log is followed', () => said().includes('GET /followed'));
    child.kill();
    expect(await kubectl('events', '--for', 'pod/web')).toMatch(/Started +Pod\/web/);
  });

  test.each([
    ['a WebSocket', 'true'],
    ['SPDY', 'false'],
  ])('port-forward works over %s with many connections in parallel', async (_, websockets) => {
    const old = env;
    env = { ...env, KUBECTL_PORT_FORWARD_WEBSOCKETS: websockets };
    const { child, said } = start('port-forward', '--address=127.0.0.1', 'pod/web', ':8080');
    env = old;
    const port = () => /Forwarding from 127\.0\.0\.1:(\d+)/.exec(said())?.[1];
    await until('a port is open', () => port() !== undefined);
    const asked = Array.from({ length: 20 }, () =>
      fetch(`http://127.0.0.1:${port()}/`).then((answer) => answer.text()),
    );
    expect(new Set(await Promise.all(asked))).toEqual(new Set(['hello from a pod\n']));
    child.kill();
  });

  test('create accepts objects that Go clients send as protobuf', async () => {
    await kubectl('create', 'namespace', 'made');
    await kubectl('create', 'secret', 'generic', 'one', '--from-literal=key=hidden', '-n', 'made');
    await kubectl('create', 'configmap', 'one', '--from-literal=key=seen', '-n', 'made');
    await kubectl('create', 'service', 'clusterip', 'one', '--tcp=80:8080', '-n', 'made');
    await kubectl('create', 'poddisruptionbudget', 'one', '--selector=app=web', '--min-available=1', '-n', 'made');
    await kubectl('create', 'serviceaccount', 'one', '-n', 'made');
    const value = (of: string, path: string) => kubectl('get', of, 'one', '-n', 'made', '-o', `jsonpath={${path}}`);
    expect(Buffer.from(await value('secret', '.data.key'), 'base64').toString()).toBe('hidden');
    expect(await value('configmap', '.data.key')).toBe('seen');
    expect(await value('service', '.spec.ports[0].targetPort')).toBe('8080');
    expect(await value('pdb', '.spec.minAvailable')).toBe('1');
    const token = await kubectl('create', 'token', 'one', '-n', 'made');
    expect(await kubectl('auth', 'whoami', `--token=${token}`)).toMatch(/system:serviceaccount:made:one/);
    await kubectl('delete', 'namespace', 'made');
    expect(await refused('get', 'namespace', 'made')).toMatch(/namespaces "made" not found/);
  });

  test('auth, api-resources, cluster-info and version work', async () => {
    expect(await kubectl('auth', 'can-i', 'create', 'pods')).toBe('yes');
    expect(await kubectl('auth', 'whoami')).toMatch(/Username +kubernetes-admin/);
    expect(await kubectl('api-resources')).toMatch(/^validatorfleets +vf +murmuration\.dev\/v1alpha1 +true/m);
    expect(await kubectl('cluster-info')).toMatch(/control plane.* is running at /);
    expect(await kubectl('version')).toMatch(/Server Version: v1\./);
  });

  test('unsupported features have a clear error message', async () => {
    const has =
      /the embedded cluster does not support "?(exec|deployments\.apps).*Use a kind cluster: murmur up --cluster kind$/;
    expect(await refused('exec', 'web', '--', 'ls')).toMatch(has);
    expect(await refused('cp', 'web:/etc/hosts', join(folder, 'hosts'))).toMatch(has);
    expect(await refused('create', 'deployment', 'x', '--image=y')).toMatch(has);
    expect(await refused('top', 'pods')).toBe('error: Metrics API not available');
    expect(await refused('rollout', 'status', 'vf/flock')).toMatch(/^error: /);
  });

  test('drain evicts pods, and respects disruption budgets', async () => {
    await kubectl('create', 'poddisruptionbudget', 'web', '--selector=app=web', '--min-available=1');
    const status = () => kubectl('get', 'pdb', 'web', '-o', 'jsonpath={.status.currentHealthy}');
    await until('the budget is counted', async () => (await status()) === '1');
    expect(await refused('drain', 'embedded', '--force', '--timeout=3s')).toMatch(
      /violate the pod's disruption budget/,
    );
    await kubectl('delete', 'pdb', 'web');
    expect(await kubectl('drain', 'embedded', '--force')).toMatch(/node\/embedded drained/);
    await kubectl('uncordon', 'embedded');
  });

  test('delete waits until the object is gone', async () => {
    await kubectl('apply', '-f', await file('pod', POD));
    expect(await kubectl('delete', 'pod', 'web', '--now')).toMatch(/pod "web" deleted/);
    expect(await kubectl('get', 'pods', '-o', 'name')).toBe('');
    await kubectl('delete', 'service', 'web', '--cascade=orphan');
    expect(await kubectl('delete', 'vf', '-l', 'kept=yes')).toMatch(/"flock" deleted/);
    expect(await kubectl('get', 'vf', '-o', 'name')).toBe('');
  });
});
