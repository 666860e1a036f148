/** Makes servers of a pod listen on the pod's address instead of the one they ask for, and keeps other users of the machine from them. */
import { type AddressInfo, Server } from 'node:net';
import { PORTS } from '../../../api/pod-layout.ts';
import { admitOwnUserOnly } from '../../../lib/base/own-user.ts';
import type { NetworkFiles } from '../network/files.ts';
import type { PodParameters } from './pod-parameters.ts';

interface ListenOptions {
  readonly host?: string | undefined;
  readonly port?: number | string | undefined;
  readonly ipv6Only?: boolean | undefined;
}

const LOCAL_HOSTS: ReadonlySet<string> = new Set(['', '0.0.0.0', '::', '127.0.0.1', '::1', 'localhost']);

/** Normalises the arguments of `listen` for a port. Undefined for paths, handles and descriptors. */
function listenOptionsOf(args: readonly unknown[]): ListenOptions | undefined {
  const [first, second] = args;
  if (typeof first === 'object' && first !== null) return 'port' in first ? (first as ListenOptions) : undefined;
  if (typeof first === 'function' || first === undefined || first === null) return { port: 0 };
  if (typeof first === 'string' && !/^\d+$/.test(first)) return undefined;
  const backlog = args.find((word, at) => at > 0 && typeof word === 'number');
  return {
    port: Number(first),
    ...(typeof second === 'string' ? { host: second } : {}),
    ...(backlog === undefined ? {} : { backlog }),
  };
}

export function patchListen({ address: own, container, ports }: PodParameters, network: NetworkFiles): void {
  /** The address that a server reports, if it really listens on another one. */
  const shown = new WeakMap<Server, AddressInfo>();
  const { listen, address } = Server.prototype;

  function listenInPod(this: Server, ...args: unknown[]): Server {
    const requested = listenOptionsOf(args);
    const host = requested?.host ?? '';
    // A free port of 127.0.0.1 is for child processes, which do not have this module and need the real address.
    const isForChildren = host === '127.0.0.1' && requested?.port === 0;
    const isLocal = requested !== undefined && (LOCAL_HOSTS.has(host) || host === own);
    if (!isLocal || isForChildren) return Reflect.apply(listen, this, args) as Server;
    // Code shows a token that only its user can read. It connects anew for each request, and the check would slow its rounds.
    if (requested.port !== PORTS.code) admitOwnUserOnly(this);
    if (host === '::' && requested.ipv6Only) {
      const error = new Error(`listen EAFNOSUPPORT: pod ${own} has no IPv6 address`);
      process.nextTick(() => this.emit('error', Object.assign(error, { code: 'EAFNOSUPPORT' })));
      return this;
    }
    this.prependOnceListener('listening', () => {
      const real = address.call(this) as AddressInfo;
      const port = ports === 'mapped' ? Number(requested.port) || real.port : real.port;
      const at = { host: own, port };
      shown.set(this, { address: own, family: 'IPv4', port });
      network.route(at, { host: real.address, port: real.port }, container);
      this.once('close', () => network.removeRoute(at));
    });
    const real = ports === 'mapped' ? { host: '127.0.0.1', port: 0 } : { host: own };
    const done = args.at(-1);
    const options = { ...requested, ...real, ipv6Only: false };
    return Reflect.apply(listen, this, typeof done === 'function' ? [options, done] : [options]) as Server;
  }

  function addressInPod(this: Server): ReturnType<Server['address']> {
    const real = address.call(this);
    return real === null ? real : (shown.get(this) ?? real);
  }

  Object.assign(Server.prototype, { listen: listenInPod, address: addressInPod });
}
