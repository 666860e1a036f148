/** What HTTPS_PROXY and NO_PROXY mean. The rules follow Go's `httpproxy` package. Pure. */
import { BlockList, isIP } from 'node:net';
import { domainToASCII } from 'node:url';

/** Undefined unless it is the address of an HTTP proxy. As for curl, `host:port` is one. */
export function httpProxyOf(address: string): URL | undefined {
  const url = URL.parse(address.includes('://') ? address : `http://${address}`);
  return url !== null && ['http:', 'https:'].includes(url.protocol) ? url : undefined;
}

/** Whether a host is this machine, or in NO_PROXY. @param host without brackets */
export const bypassesProxy = (host: string, port: string, noProxy: string): boolean =>
  isLoopback(host) ||
  noProxy
    .toLowerCase()
    .split(',')
    .some((entry) => matches(entry.trim(), host, port));

export const isLoopback = (host: string): boolean =>
  host === 'localhost' || isWithin(host, '127.0.0.0', 8) || isWithin(host, '::1', 128);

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
export function isWithin(host: string, network: string, bits?: number): boolean {
  const size = isIP(network) === 6 ? 128 : 32;
  if (isIP(host) === 0 || isIP(network) === 0 || (bits ?? size) > size) return false;
  const family = (address: string) => (isIP(address) === 6 ? 'ipv6' : 'ipv4');
  const range = new BlockList();
  range.addSubnet(network, bits ?? size, family(network));
  return range.check(host, family(host));
}

export const withoutBrackets = (host: string): string => host.replace(/^\[|\]$/g, '');
