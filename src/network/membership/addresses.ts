import { isIPv4, isIPv6 } from 'node:net';

/** The multiaddr of a host and a TCP port. */
export function multiaddrOf(host: string, port: number | string): string {
  return `/${isIPv4(host) ? 'ip4' : isIPv6(host) ? 'ip6' : 'dns'}/${host}/tcp/${port}`;
}

/** The multiaddr of `host:port` or `[IPv6]:port`; none if the brackets contain something else. */
export function multiaddrsOf(address: string): readonly string[] {
  const colon = address.lastIndexOf(':');
  const [host, port] = [address.slice(0, colon), address.slice(colon + 1)];
  if (!host.startsWith('[')) return [multiaddrOf(host, port)];
  return isIPv6(host.slice(1, -1)) ? [multiaddrOf(host.slice(1, -1), port)] : [];
}
