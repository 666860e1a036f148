/** Redirects outgoing connections of a pod: to services, to the real ports of other pods, and to the pod itself for localhost. */
import { isIP, Socket, type TcpSocketConnectOpts } from 'node:net';
import type { Endpoint, NetworkFiles } from '../network/files.ts';
import type { PodParameters } from './pod-parameters.ts';

const loopback: ReadonlySet<string> = new Set(['127.0.0.1', '::1', 'localhost']);

/** The real address of a connection. Undefined if it is outside the cluster. */
export function destination(
  to: Endpoint,
  { address, namespace, ports }: PodParameters,
  network: NetworkFiles,
): Endpoint | undefined {
  // A localhost port that the pod does not listen on may belong to the machine, such as the API server or a proxy.
  if (loopback.has(to.host)) return network.routeOf({ host: address, port: to.port });
  if (isIP(to.host) !== 0) return network.locate(to, ports);
  const addresses = network.addressesOf(to.host, namespace) ?? [];
  const all = addresses.map((host) => ({ host, port: to.port }));
  const [first] = all;
  // Prefer an address that listens.
  const found = all.find((at) => network.routeOf(at) !== undefined) ?? first;
  return found && network.locate(found, ports);
}

export function patchConnect(pod: PodParameters, network: NetworkFiles): void {
  const { connect } = Socket.prototype;

  /** The same options with the real address, and the pod's address as source. */
  function redirected<T>(options: T): T {
    const { host, port, localAddress } = options as Partial<TcpSocketConnectOpts>;
    // A Unix socket.
    if (port === undefined || port === null) return options;
    const to = destination({ host: host || 'localhost', port: Number(port) }, pod, network);
    if (to === undefined) return options;
    const isHere = pod.ports === 'own' && to.host.startsWith('127.');
    return { ...options, ...to, ...(isHere ? { localAddress: localAddress ?? pod.address } : {}) };
  }

  function connectInPod(this: Socket, ...args: unknown[]): Socket {
    const [first, second, ...more] = args;
    // `net.connect` has already normalised its arguments to [options, callback].
    if (Array.isArray(first)) first[0] = redirected(first[0]);
    else if (typeof first === 'object' && first !== null) args[0] = redirected(first);
    else if (typeof first === 'number' || (typeof first === 'string' && /^\d+$/.test(first))) {
      const options = redirected({ port: Number(first), ...(typeof second === 'string' ? { host: second } : {}) });
      return Reflect.apply(connect, this, [options, ...[second, ...more].filter((word) => typeof word === 'function')]);
    }
    return Reflect.apply(connect, this, args) as Socket;
  }

  Object.assign(Socket.prototype, { connect: connectInPod });
}
