/** The embedded cluster has no roles. This proxy before its API server refuses what a role in the namespace `default` would refuse. */
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { createServer, request } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { connect } from 'node:tls';
import { KubeConfig } from '@kubernetes/client-node';
import { kubeconfigOf } from '../../src/client/cluster/find-kubeconfig.ts';
import { newCertificate } from '../../src/embedded/server/index.ts';
import { resourcePath } from '../../src/embedded/server/path.ts';
import { kubeconfig } from '../apiserver/control-plane.ts';
import type { Home } from './cluster.ts';

export interface RoleProxy extends Disposable {
  /** Path of a kubeconfig that leads through the proxy. */
  readonly kubeconfig: string;
  /** The permissions in the namespace that requests have needed, whether the role has them or not. */
  readonly asked: ReadonlySet<string>;
}

const VERBS: Readonly<Record<string, string>> = {
  GET: 'get',
  POST: 'create',
  PUT: 'update',
  PATCH: 'patch',
  DELETE: 'delete',
};
const FORBIDDEN = JSON.stringify({
  kind: 'Status',
  status: 'Failure',
  reason: 'Forbidden',
  code: 403,
  message: 'forbidden',
});

/** What Kubernetes 1.35 checks for a request; undefined if it is for something outside the namespace. */
function permissionsFor({ method = '', url = '', headers }: IncomingMessage): readonly string[] | undefined {
  const { pathname, searchParams } = new URL(url, 'https://127.0.0.1');
  const path = resourcePath(pathname);
  // Discovery is open to all.
  if (path === undefined) return [];
  const { namespace, group, plural, name, subresource } = path;
  if (namespace !== 'default') return undefined;
  const resource = `${plural}${subresource ? `/${subresource}` : ''}${group ? `.${group}` : ''}`;
  if (headers.upgrade !== undefined) return [`get ${resource}`, `create ${resource}`];
  if (method === 'GET' && name === undefined) return [`${searchParams.has('watch') ? 'watch' : 'list'} ${resource}`];
  return [`${VERBS[method]} ${resource}`];
}

/** @param role permissions such as `get pods/log` */
export async function startRoleProxy(home: Home, role: readonly string[]): Promise<RoleProxy> {
  const config = new KubeConfig();
  config.loadFromFile(kubeconfigOf('murmuration', home.env));
  const cluster = config.getCurrentCluster()!;
  const target = {
    host: '127.0.0.1',
    port: Number(new URL(cluster.server).port),
    ca: Buffer.from(cluster.caData!, 'base64'),
  };
  const asked = new Set<string>();
  const allows = (incoming: IncomingMessage): boolean => {
    const needed = permissionsFor(incoming);
    for (const permission of needed ?? []) asked.add(permission);
    return needed?.every((permission) => role.includes(permission)) === true;
  };
  // A broken connection reaches the command, which reports it.
  const ignore = (): void => undefined;

  const { key, certificate } = newCertificate(Date.now());
  const server = createServer({ key, cert: certificate }, (incoming, response) => {
    if (!allows(incoming)) return void response.writeHead(403, { 'content-type': 'application/json' }).end(FORBIDDEN);
    const { method, url: path, headers } = incoming;
    const passed = request({ ...target, method, path, headers }, (answer) => {
      // The command may have ended meanwhile.
      if (response.destroyed) return void answer.destroy();
      response.writeHead(answer.statusCode!, answer.headers).flushHeaders();
      pipeline(answer, response, ignore);
    });
    incoming.pipe(passed.on('error', () => response.destroy()));
  });
  server.on('upgrade', (incoming, socket) => {
    if (!allows(incoming)) return void socket.on('error', ignore).end('HTTP/1.1 403 Forbidden\r\n\r\n');
    const headers = Object.entries(incoming.headers).map(([name, value]) => `${name}: ${value}\r\n`);
    const passed = connect(target);
    passed.write(`GET ${incoming.url} HTTP/1.1\r\n${headers.join('')}\r\n`);
    pipeline(socket, passed, socket, ignore);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');

  const { port } = server.address() as AddressInfo;
  const file = join(home.folder, `kubeconfig-${port}`);
  await writeFile(
    file,
    kubeconfig({ url: `https://127.0.0.1:${port}`, ca: certificate, token: config.getCurrentUser()!.token! }),
  );
  return { kubeconfig: file, asked, [Symbol.dispose]: () => server.close().closeAllConnections() };
}
