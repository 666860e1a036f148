import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Pod, PodSpec } from '../../../../src/embedded/pod.ts';
import { image, isReady, loggedErrors, startCluster, type TestCluster } from './cluster.ts';

const isOver = (pod: Pod | undefined): boolean => ['Succeeded', 'Failed'].includes(pod?.status?.phase ?? '');
const waitsFor = (reason: string) => (pod: Pod | undefined) =>
  pod?.status?.containerStatuses?.[0]?.state.waiting?.reason === reason;
const once = (code: string, more: Partial<PodSpec> = {}): PodSpec => ({
  restartPolicy: 'Never',
  containers: [{ name: 'main', image, args: [code] }],
  ...more,
});
const text = (value: string): string => Buffer.from(value).toString('base64');

describe('a pod on the kubelet', () => {
  let cluster: TestCluster;

  beforeAll(async () => {
    cluster = await startCluster();
  });

  afterAll(async () => {
    await cluster.close();
    expect(loggedErrors).toEqual([]);
  });

  it('starts its sidecar first, and stops it last', async () => {
    const socket = '/run/app/side.sock';
    const volumeMounts = [{ name: 'run', mountPath: '/run/app' }];
    cluster.run('web', {
      volumes: [{ name: 'run', emptyDir: {} }],
      initContainers: [
        {
          name: 'side',
          image,
          restartPolicy: 'Always',
          args: [
            `import net from 'node:net'; net.createServer((s) => s.end('hello')).listen('${socket}');
             process.on('SIGTERM', () => { console.log('side ends', Date.now()); process.exit(0); });`,
          ],
          startupProbe: { exec: { command: ['test', '-S', socket] }, periodSeconds: 1, failureThreshold: 60 },
          volumeMounts,
        },
      ],
      containers: [
        {
          name: 'main',
          image,
          args: [
            `import net from 'node:net'; import http from 'node:http';
             net.connect('${socket}').on('data', (data) => console.log('side says', String(data)));
             http.createServer((_, answer) => answer.end('ok')).listen(8080, '0.0.0.0');
             process.on('SIGTERM', () => setTimeout(() => process.exit(0), 100));`,
          ],
          ports: [{ name: 'http', containerPort: 8080 }],
          readinessProbe: { httpGet: { path: '/', port: 'http' }, periodSeconds: 1 },
          volumeMounts,
        },
      ],
    });
    const { status } = await cluster.until('web', isReady);
    expect(status?.phase).toBe('Running');
    expect(await cluster.logs('web')).toBe('side says hello\n');
    const seen: string[] = [];
    const end = cluster.objects.follow(cluster.kind('pods'), ({ object }) => {
      const { containerStatuses = [], initContainerStatuses = [] } = (object as Pod).status ?? {};
      const states = [...initContainerStatuses, ...containerStatuses].map(({ state }) => Object.keys(state)[0]);
      if (object.metadata.name === 'web' && seen.at(-1) !== states.join()) seen.push(states.join());
    });
    cluster.objects.delete(cluster.kind('pods'), { namespace: 'default', name: 'web' });
    await cluster.until('web', (pod) => pod === undefined);
    end();
    expect(seen).toEqual(['running,running', 'running,terminated', 'terminated,terminated']);
    expect(cluster.reasons('web')).toEqual(
      expect.arrayContaining(['Scheduled', 'Pulled', 'Created', 'Started', 'Killing']),
    );
  });

  it.each([
    ['no-image', { image: 'nginx' }],
    ['no-secret', { image, envFrom: [{ secretRef: { name: 'absent' } }] }],
  ])('does not use up its grace period if its sidecar cannot start: %s', async (name, side) => {
    const initContainers = [{ name: 'side', restartPolicy: 'Always' as const, ...side }];
    cluster.run(name, once('', { initContainers, terminationGracePeriodSeconds: 3600 }));
    await cluster.until(name, (pod) => pod?.status?.initContainerStatuses?.[0]?.state.waiting?.message !== undefined);
    cluster.objects.delete(cluster.kind('pods'), { namespace: 'default', name });
    expect(await cluster.until(name, (pod) => pod === undefined)).toBeUndefined();
  });

  it('reports the exit code and the termination message', async () => {
    cluster.run('failing', once("console.log('one'); console.error('two'); process.exitCode = 3;"));
    const { status } = await cluster.until('failing', isOver);
    expect(status?.phase).toBe('Failed');
    expect(status?.containerStatuses?.[0]?.state.terminated).toMatchObject({ exitCode: 3, reason: 'Error' });
    expect((await cluster.logs('failing')).split('\n').sort()).toEqual(['', 'one', 'two']);
    expect(await cluster.logs('failing', { tailLines: 1, timestamps: true })).toMatch(
      /^\d{4}-\d\d-\d\dT[\d:.]+Z (one|two)\n$/,
    );
    await expect(cluster.logs('failing', { previous: true })).rejects.toThrow(
      'previous terminated container "main" in pod "failing" not found',
    );
  });

  it('has the environment of its spec, and none of the process that started the cluster', async () => {
    const code =
      "const { NAME, GREETING, HOME, SECRET_OF_SHELL } = process.env; console.log(NAME, GREETING, HOME !== '', SECRET_OF_SHELL);";
    cluster.create('secrets', 'words', { data: { word: text('hello') } });
    process.env.SECRET_OF_SHELL = 'secret';
    cluster.run('env', {
      restartPolicy: 'Never',
      containers: [
        {
          name: 'main',
          image,
          args: [code],
          env: [
            { name: 'NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
            { name: 'WORD', valueFrom: { secretKeyRef: { name: 'words', key: 'word' } } },
            { name: 'GREETING', value: '$(WORD)-$$(WORD)' },
          ],
        },
      ],
    });
    await cluster.until('env', isOver);
    expect(await cluster.logs('env')).toBe('env hello-$(WORD) true undefined\n');
  });

  it('is restarted after a failure: at once, then with backoff', async () => {
    cluster.run('crashing', {
      containers: [{ name: 'main', image, args: ["console.log('run'); process.exitCode = 1;"] }],
    });
    const { status } = await cluster.until('crashing', waitsFor('CrashLoopBackOff'));
    expect(status?.containerStatuses?.[0]).toMatchObject({
      restartCount: 1,
      lastState: { terminated: { exitCode: 1 } },
      state: { waiting: { message: expect.stringMatching(/^back-off 10s restarting failed container=main/) } },
    });
    expect(await cluster.logs('crashing', { previous: true })).toBe('run\n');
    expect(cluster.reasons('crashing')).toContain('BackOff');
  });

  it('reports why it cannot run: another image, or no GPU', async () => {
    cluster.run('other', { containers: [{ name: 'main', image: 'nginx' }] });
    const { status } = await cluster.until('other', waitsFor('ErrImagePull'));
    expect(status?.containerStatuses?.[0]?.state.waiting?.message).toMatch(/can only run images of script; a kind/);
    cluster.run('gpu', { containers: [{ name: 'main', image, resources: { limits: { 'nvidia.com/gpu': '1' } } }] });
    const pod = await cluster.until('gpu', (one) => one?.status?.conditions !== undefined);
    expect(pod.status?.conditions?.[0]).toMatchObject({
      type: 'PodScheduled',
      status: 'False',
      reason: 'Unschedulable',
      message: expect.stringMatching(/^0\/1 nodes are available: 1 Insufficient nvidia\.com\/gpu\./),
    });
  });

  it('waits for its Secret, and sees updates of it', async () => {
    cluster.run('reading', {
      volumes: [{ name: 'keys', secret: { secretName: 'late', defaultMode: 0o440 } }],
      containers: [
        {
          name: 'main',
          image,
          args: [
            `import { readFileSync } from 'node:fs';
             let last; setInterval(() => {
               const now = readFileSync('/keys/a', 'utf8');
               if (now !== last) console.log(last = now);
               if (now === 'two') process.exit();
             }, 20);`,
          ],
          volumeMounts: [{ name: 'keys', mountPath: '/keys' }],
        },
      ],
      restartPolicy: 'Never',
    });
    await expect.poll(() => cluster.reasons('reading')).toContain('FailedMount');
    cluster.create('secrets', 'late', { data: { a: text('one') } });
    await cluster.until('reading', isReady);
    const logs = cluster.logs('reading', { follow: true });
    await expect.poll(() => cluster.logs('reading')).toBe('one\n');
    cluster.objects.amend(cluster.kind('secrets'), { namespace: 'default', name: 'late' }, (secret) => ({
      ...secret,
      data: { a: text('two') },
    }));
    expect(await logs).toBe('one\ntwo\n');
  });

  it('is restarted when its liveness probe fails', async () => {
    cluster.run('stuck', {
      terminationGracePeriodSeconds: 1,
      containers: [
        {
          name: 'main',
          image,
          args: ['setInterval(() => {}, 1000)'],
          livenessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1, failureThreshold: 1 },
        },
      ],
    });
    await cluster.until('stuck', (pod) => (pod?.status?.containerStatuses?.[0]?.restartCount ?? 0) > 0);
    expect(cluster.reasons('stuck')).toEqual(expect.arrayContaining(['Unhealthy', 'Killing']));
  });

  it('keeps what it writes to a claim, which stays as long as a pod uses it', async () => {
    const claim = { namespace: 'default', name: 'disk' };
    const resources = { requests: { storage: '1Gi' } };
    cluster.create('persistentvolumeclaims', 'disk', { spec: { accessModes: ['ReadWriteOnce'], resources } });
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'disk' } }];
    const volumeMounts = [{ name: 'data', mountPath: '/var/lib/app', subPath: 'a/b' }];
    const run = (name: string, code: string): void =>
      cluster.run(name, { ...once(''), volumes, containers: [{ name: 'main', image, args: [code], volumeMounts }] });
    run('writing', "import { writeFileSync } from 'node:fs'; writeFileSync('/var/lib/app/x', 'kept');");
    await cluster.until('writing', isOver);
    run(
      'keeping',
      "import { readFileSync } from 'node:fs'; console.log(readFileSync('/var/lib/app/x', 'utf8')); setInterval(() => {}, 1000);",
    );
    await cluster.until('keeping', isReady);
    await expect.poll(() => cluster.logs('keeping')).toBe('kept\n');
    const claims = cluster.kind('persistentvolumeclaims');
    expect(cluster.objects.delete(claims, claim).gone).toBe(false);
    // A pod that comes after the deletion must neither get the old files, nor keep them alive.
    run('late', 'setInterval(() => {}, 1000);');
    await cluster.until('late', (pod) => pod?.status?.conditions?.[0]?.message?.includes('is being deleted') === true);
    for (const name of ['writing', 'keeping']) {
      expect(cluster.objects.find(claims, claim)).toBeDefined();
      cluster.objects.delete(cluster.kind('pods'), { namespace: 'default', name }, { gracePeriodSeconds: 0 });
    }
    await expect.poll(() => cluster.objects.find(claims, claim)).toBeUndefined();
  });
});
