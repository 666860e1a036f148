/** How other owners reach the one seat of `invite` and `accept`. Pure. */
import { HTTPS_PORT, PORTS, type SeatSpec, seatServiceName } from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import { NODE_PORTS, portOf, type SeatFlags, serviceOf } from './seat-specs.ts';

/** The node port behind a reverse proxy, unless --node-port names another. */
const BEHIND_HTTPS = 30_443;

export interface ExposureFlags extends Pick<SeatFlags, 'expose'> {
  /** `host:port`. */
  readonly address?: string;
  readonly nodePort?: number;
}

/** The note says what the user has to forward. @throws CommandError */
export function exposureOf(
  node: string,
  flags: ExposureFlags,
  isEmbedded: boolean,
): { readonly seat: SeatSpec; readonly note: string | undefined } {
  const { address } = flags;
  const service = chooseService(flags, isEmbedded);
  const seat = { node, ...(address && { address }), ...(service && { service }) };
  if (address === undefined || service === undefined || service.type === 'LoadBalancer')
    return { seat, note: undefined };
  const { nodePort } = service;
  if (nodePort === portOf(address)) {
    const isForwarded = isEmbedded && !/^(127\.0\.0\.1|localhost):/.test(address);
    const note = `! An embedded cluster listens on 127.0.0.1 only. Forward ${address} to the same port there.`;
    return { seat, note: isForwarded ? note : undefined };
  }
  const behind = isEmbedded ? `127.0.0.1:${nodePort}` : `port ${nodePort} of a node`;
  const to = nodePort === undefined ? `port ${PORTS.joint} of Service ${seatServiceName(node)}` : behind;
  const by = nodePort === undefined ? 'An Ingress' : 'A reverse proxy';
  return {
    seat,
    note: `! ${by} has to forward https://${address}, with WebSockets, to ${to}. See docs/guides/firewalls.md.`,
  };
}

function chooseService({ address, expose, nodePort }: ExposureFlags, isEmbedded: boolean): SeatSpec['service'] {
  if ((address ?? expose ?? nodePort) === undefined) return undefined;
  const isHttps = address !== undefined && portOf(address) === HTTPS_PORT;
  const type = expose ?? (isHttps && !isEmbedded && nodePort === undefined ? 'ClusterIP' : 'NodePort');
  if (type === 'NodePort') {
    const port = nodePort ?? (isHttps ? BEHIND_HTTPS : serviceOf(type, address)?.nodePort);
    if (address !== undefined && port !== undefined && port >= NODE_PORTS.from && port <= NODE_PORTS.to)
      return { type, nodePort: port };
    throw usageError(
      `A node port needs an address, and a port from ${NODE_PORTS.from} to ${NODE_PORTS.to}.`,
      `Use --address HOST:30401, or --expose LoadBalancer. Behind a reverse proxy, use --address HOST:${HTTPS_PORT}, or add --node-port ${BEHIND_HTTPS}.`,
    );
  }
  if (isEmbedded) {
    const what = type === 'ClusterIP' ? 'Ingress' : 'load balancers';
    throw usageError(`An embedded cluster has no ${what}.`, `Use --address HOST:30401 or HOST:${HTTPS_PORT} instead.`);
  }
  if (nodePort !== undefined) throw usageError(`--node-port is not for --expose ${type}.`, 'Leave one of them out.');
  if (type === 'ClusterIP' && address === undefined)
    throw usageError('--expose ClusterIP needs the address of your Ingress.', `Add --address HOST:${HTTPS_PORT}.`);
  return { type };
}
