/** Chooses the proxy for an API server as kubectl does. Pure. */
import { bypassesProxy, isWithin, withoutBrackets } from '../../lib/base/index.ts';
import { failed } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import type { ClusterFields } from './kubeconfig-fields.ts';
import { type Entry, invalidField } from './read-kubeconfig.ts';

const SCHEMES = ['http:', 'https:', 'socks5:', 'socks5h:'];
const EXPECTED = 'it must be an http, https or socks5 URL, such as http://host:port';

/** `proxy-url` always applies. HTTPS_PROXY or HTTP_PROXY applies unless the server is local or in NO_PROXY. */
export function chooseProxy(server: URL, cluster: Entry<ClusterFields>, env: ClientIo['env']): URL | undefined {
  const own = cluster.fields['proxy-url'];
  if (own !== undefined) {
    const proxy = parseProxy(own);
    if (proxy === undefined) throw invalidField(cluster, 'proxy-url', EXPECTED);
    return proxy;
  }
  const variable = (name: string): string => env[name] || env[name.toLowerCase()] || '';
  const name = server.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  const address = variable(name);
  const host = withoutBrackets(server.hostname);
  const port = server.port || (server.protocol === 'https:' ? '443' : '80');
  if (address === '' || bypassesProxy(host, port, variable('NO_PROXY')) || isOwnCluster(host, env)) return undefined;
  const proxy = parseProxy(address.includes('://') ? address : `http://${address}`);
  if (proxy !== undefined) return proxy;
  throw failed(`${name} cannot be used: ${EXPECTED}.`, `Correct ${name}, or add ${host} to NO_PROXY.`);
}

function parseProxy(address: string): URL | undefined {
  const url = URL.parse(address);
  return url !== null && SCHEMES.includes(url.protocol) && url.hostname !== '' ? url : undefined;
}

/** Unlike kubectl, a pod reaches its own API server directly: a proxy outside cannot reach the address of a Service. */
const isOwnCluster = (host: string, { KUBERNETES_SERVICE_HOST: own }: ClientIo['env']): boolean =>
  !!own && (host === own || isWithin(host, own) || /^kubernetes(\.default(\.svc(\..*)?)?)?$/.test(host));
