/** Chooses the proxy for an API server as kubectl does. The variables follow Go's `httpproxy` package. Pure. */
import { BlockList, isIP } from 'node:net';
import { domainToASCII } from 'node:url';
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
  const exceptions = variable('NO_PROXY').toLowerCase().split(',');
  if (address === '' || isLoopback(host) || isOwnCluster(host, env)) return undefined;
  if (exceptions.some((exception) => matches(exception.trim(), host, port))) return undefined;
  const proxy = parseProxy(address.includes('://') ? address : `http://${address}`);
  if (proxy !== undefined) return proxy;
  throw failed(`${name} cannot be used: ${EXPECTED}.`, `Correct ${name}, or add ${host} to NO_PROXY.`);
}

function parseProxy(address: string): URL | undefined {
  const url = URL.parse(address);
  return url !== null && SCHEMES.includes(url.protocol) && url.hostname !== '' ? url : undefined;
}

const isLoopback = (host: string): boolean =>
  host === 'localhost' || isWithin(host, '127.0.0.0', 8) || isWithin(host, '::1', 128);

/** Unlike kubectl, a pod reaches its own API server directly: a proxy outside cannot reach the address of a Service. */
const isOwnCluster = (host: string, { KUBERNETES_SERVICE_HOST: own }: ClientIo['env']): boolean =>
  !!own && (host === own || isWithin(host, own) || /^kubernetes(\.default(\.svc(\..*)?)?)?$/.test(host));

/** An entry of NO_PROXY is `*`, a CIDR range, or an IP address or domain with an optional port. */
function matches(entry: string, host: string, port: string): boolean {
  if (entry === '*') return true;
  const [, network, bits] = /^([^/]+)\/(\d{1,3})$/.exec(entry) ?? [];
  if (network !== undefined) return isWithin(host, network, Number(bits));
  const [, named = entry, onlyPort = port] = /^(\[[^\]]+\]|[^:]+):(\d+)$/.exec(entry) ?? [];
  const name = withoutBrackets(named);
  if (onlyPort !== port) return false;
  if (isIP(host) !== 0 || isIP(name) !== 0) return isWithin(host, name);
  // `example.com` matches itself and its subdomains, `.example.com` and `*.example.com` only the subdomains.
  const bare = name.replace(/^\*?\./, '');
  const domain = domainToASCII(bare);
  return domain !== '' && (host.endsWith(`.${domain}`) || (bare === name && host === domain));
}

/** False unless both are IP addresses. Without `bits`, they must be equal. */
function isWithin(host: string, network: string, bits?: number): boolean {
  const size = isIP(network) === 6 ? 128 : 32;
  if (isIP(host) === 0 || isIP(network) === 0 || (bits ?? size) > size) return false;
  const family = (address: string) => (isIP(address) === 6 ? 'ipv6' : 'ipv4');
  const range = new BlockList();
  range.addSubnet(network, bits ?? size, family(network));
  return range.check(host, family(host));
}

const withoutBrackets = (host: string): string => host.replace(/^\[|\]$/g, '');
