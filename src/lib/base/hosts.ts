/**
 * Whether an HTTP address is on one of these hosts. `*.example.org` stands for all names below example.org. An entry without a port
 * allows only the default ports, since other ports of a host often belong to other services.
 */
export function isOnHosts(address: string | URL, hosts: readonly string[]): boolean {
  const url = URL.parse(String(address));
  if (url === null || !['http:', 'https:'].includes(url.protocol)) return false;
  const names = [url.host, ...(url.port === '' ? [`${url.host}:${url.protocol === 'http:' ? 80 : 443}`] : [])];
  return hosts
    .map((host) => host.toLowerCase())
    .some((host) => names.some((name) => (host.startsWith('*.') ? name.endsWith(host.slice(1)) : name === host)));
}
