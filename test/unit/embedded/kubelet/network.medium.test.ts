import { once } from 'node:events';
import { createServer } from 'node:net';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import type { Service } from '../../../../src/embedded/kinds/index.ts';
import { serviceRecords } from '../../../../src/embedded/kubelet/network/services.ts';
import type { Pod } from '../../../../src/embedded/pod.ts';
import { askAsNobody, isRoot } from '../../../other-user.ts';
import { image, isReady, startCluster, type TestCluster } from './cluster.ts';

const server = `import http from 'node:http';
  http.createServer((asked, answer) => answer.end('I am ' + process.env.HOSTNAME)).listen(8080, '0.0.0.0');`;
const client = `import { lookup } from 'node:dns/promises';
  const say = async (host) => console.log(host, await fetch('http://' + host).then((answer) => answer.text(), (error) => error.cause.code));
  for (const host of ['web:8080', 'web.default.svc:8080', 'web.default.svc.cluster.local:8080', 'none.default.svc:8080']) await say(host);
  console.log((await lookup('web.default.svc')).address === process.env.WEB);
  process.exit();`;

describe.each(['own', 'mapped'] as const)('the network of pods with %s ports', (ports) => {
  let cluster: TestCluster;

  afterEach(() => cluster.close());

  it('lets several pods listen on one port, and finds each by the name of its service', async () => {
    cluster = await startCluster({ ports });
    const serving = {
      containers: [
        { name: 'main', image, args: [server], readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 } },
      ],
    };
    cluster.create('services', 'web', {
      spec: { clusterIP: 'None', selector: { app: 'web' }, ports: [{ port: 8080 }] },
    });
    cluster.run('web', serving);
    cluster.run('other', serving);
    const { status } = await cluster.until('web', isReady);
    await cluster.until('other', isReady);
    const env = [{ name: 'WEB', value: status?.podIP ?? '' }];
    cluster.run('asking', { restartPolicy: 'Never', containers: [{ name: 'main', image, args: [client], env }] });
    await cluster.until('asking', (pod) => pod?.status?.phase === 'Succeeded');
    expect(await cluster.logs('asking')).toBe(
      [
        'web:8080 I am web',
        'web.default.svc:8080 I am web',
        'web.default.svc.cluster.local:8080 I am web',
        'none.default.svc:8080 ENOTFOUND',
        'true\n',
      ].join('\n'),
    );
    const socket = await cluster.kubelet.open({ namespace: 'default', name: 'other' }, 8080);
    socket.end('GET / HTTP/1.0\r\n\r\n');
    const [answer] = await once(socket, 'data');
    expect(String(answer)).toMatch(/I am other$/);
    await expect(cluster.kubelet.open({ namespace: 'default', name: 'other' }, 8081)).rejects.toThrow(
      /error trying to reach service: dial tcp [\d.]+:8081: connect: connection refused/,
    );
  });
});

describe.runIf(process.platform === 'linux')('another user of the machine', () => {
  async function started(): Promise<{ readonly cluster: TestCluster; readonly host: string }> {
    const cluster = await startCluster({ ports: 'own' });
    onTestFinished(() => cluster.close());
    const args = [server.replace("'I am ' + process.env.HOSTNAME", 'asked.socket.remoteAddress')];
    cluster.run('web', {
      containers: [{ name: 'main', image, args, readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 } }],
    });
    return { cluster, host: (await cluster.until('web', isReady)).status?.podIP ?? '' };
  }

  it.runIf(isRoot)('reaches a pod only through a node port, which the pod can tell from a port forward', async () => {
    const { cluster, host } = await started();
    expect(await (await fetch(`http://${host}:8080`)).text()).toBe('127.0.0.1');
    expect(await askAsNobody(host, 8080)).toBe('');
    cluster.create('services', 'web', {
      spec: { type: 'NodePort', selector: { app: 'web' }, ports: [{ port: 8080 }] },
    });
    const ref = { namespace: 'default', name: 'web' };
    const nodePort = () => (cluster.objects.find(cluster.kind('services'), ref) as Service).spec?.ports?.[0]?.nodePort;
    await expect.poll(nodePort).toBeDefined();
    expect(await askAsNobody('127.0.0.1', nodePort()!)).toMatch(/\n127\.\d{2,3}\.0\.1$/);
  });

  it('gets no connection by listening on a port that the pod has not opened', async () => {
    const { cluster, host } = await started();
    const squatter = createServer((socket) => socket.destroy()).listen(8081, host);
    onTestFinished(() => void squatter.close());
    await once(squatter, 'listening');
    await expect(cluster.kubelet.open({ namespace: 'default', name: 'web' }, 8081)).rejects.toThrow(
      'connection refused',
    );
  });
});

describe('the service registry', () => {
  const pod = (name: string, podIP: string, ready: boolean): Pod => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: 'a', labels: { app: 'web' } },
    spec: {
      hostname: name,
      subdomain: 'web',
      containers: [{ name: 'main', ports: [{ name: 'http', containerPort: 80 }] }],
    },
    status: { podIP, conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }] },
  });
  const pods = [pod('one', '127.64.0.2', true), pod('two', '127.64.0.3', false)];
  const service = (spec: object) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web', namespace: 'a' },
    spec: { type: 'ClusterIP', selector: { app: 'web' }, clusterIP: 'None', ...spec },
  });

  it('has the ready pods, and others only if the service publishes them', () => {
    expect(serviceRecords([service({})], pods).names.get('web.a')).toEqual(['127.64.0.2']);
    const { names } = serviceRecords([service({ publishNotReadyAddresses: true })], pods);
    expect(names.get('web.a')).toEqual(['127.64.0.2', '127.64.0.3']);
    expect(names.get('two.web.a')).toEqual(['127.64.0.3']);
  });

  it('maps the ports of a service with a cluster IP to the target ports of a pod', () => {
    const { names, routes } = serviceRecords(
      [service({ clusterIP: '10.0.0.7', ports: [{ port: 443, targetPort: 'http' }] })],
      pods,
    );
    expect(names.get('web.a')).toEqual(['10.0.0.7']);
    expect([...routes]).toEqual([['10.0.0.7/443', '127.64.0.2/80']]);
  });

  it('has no pods for a service without a selector, or of another namespace', () => {
    expect(serviceRecords([service({ selector: {} })], pods).names.get('web.a')).toEqual([]);
    const elsewhere = { ...service({}), metadata: { name: 'web', namespace: 'b' } };
    expect(serviceRecords([elsewhere], pods).names.get('web.b')).toEqual([]);
  });
});
