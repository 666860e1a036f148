import { once } from 'node:events';
import type { Socket } from 'node:net';
import type { Connection, DialTransportOptions, Logger } from '@libp2p/interface';
import { getNetConfig } from '@libp2p/utils';
import type { Multiaddr } from '@multiformats/multiaddr';
import { HTTPS_PORT } from '../../../../api/index.ts';
import { toError } from '../../../../lib/base/index.ts';
import { connectionSettings } from '../../peers/libp2p-node.ts';
import { isOtherPeer, isTimeout } from '../problems.ts';
import { HopError } from './hop-error.ts';
import { openSocket, openTunnel, openWebSocket, secure, type Target, targetOf } from './hops.ts';
import { Link } from './link.ts';
import type { Route } from './proxy-settings.ts';

const DIRECT_MS = connectionSettings.addressDialTimeout;
/** A proxy resolves the name, checks the password, and may make a certificate. */
const PROXIED_MS = 2 * DIRECT_MS;
/** The longest time for one address: both framings through a proxy. */
export const MAX_DIAL_MS = 2 * PROXIED_MS;

type Framing = 'plain' | 'websocket';

export interface DialOptions extends DialTransportOptions {
  /** @throws HopError */
  readonly routeTo: (target: Target) => Promise<Route>;
  /** Called with each TCP socket, before it connects. */
  readonly onSocket: (socket: Socket) => void;
  readonly log: Logger;
}

/** How far an attempt has got: to nothing at the address, to something that speaks otherwise, or to something that has understood it. */
const PROGRESS = { nothing: 0, misunderstood: 1, understood: 2 } as const;

interface Failed {
  readonly error: unknown;
  readonly progress: number;
}

/**
 * An address does not say how a seat is reached. So both framings are tried, the usual one for the port first. Noise checks the
 * key in both. There is only one route: a proxy may be what decides where a site's weights can go, so its failure or refusal is final.
 * @throws the error of the first attempt among those that got furthest
 */
export async function dialSeat(address: Multiaddr, options: DialOptions): Promise<Connection> {
  const { host, port = 0 } = getNetConfig(address);
  const failures: Failed[] = [];
  const route = await options.routeTo({ host, port });
  const framings: readonly Framing[] = port === HTTPS_PORT ? ['websocket', 'plain'] : ['plain', 'websocket'];
  for (const framing of framings) {
    options.signal.throwIfAborted();
    const result = await attempt(address, { host, port }, route, framing, options);
    if (!('error' in result)) return result;
    failures.push(result);
    if (result.progress !== PROGRESS.misunderstood || isTimeout(result.error)) break;
  }
  throw failures.reduce((a, b) => (b.progress > a.progress ? b : a)).error;
}

async function attempt(
  remoteAddr: Multiaddr,
  target: Target,
  { proxy, secureContext }: Route,
  framing: Framing,
  options: DialOptions,
): Promise<Connection | Failed> {
  const signal = AbortSignal.any([options.signal, AbortSignal.timeout(proxy === undefined ? DIRECT_MS : PROXIED_MS)]);
  const socket = openSocket(proxy === undefined ? target : targetOf(proxy));
  options.onSocket(socket);
  let progress: number = PROGRESS.nothing;
  let link: Link | undefined;
  try {
    if (proxy === undefined) await once(socket, 'connect', { signal });
    const carrier = proxy === undefined ? socket : await openTunnel(socket, target, { proxy, secureContext }, signal);
    progress = PROGRESS.misunderstood;
    const secured = framing === 'plain' ? undefined : await secure(carrier, target, secureContext, signal);
    if (secured !== undefined) progress = PROGRESS.understood;
    const webSocket = secured && (await openWebSocket(secured, target, signal));
    link = new Link(socket, { remoteAddr, direction: 'outbound', log: options.log });
    if (secured === undefined || webSocket === undefined) link.carryOn(carrier);
    else link.carryOnMessages(webSocket, secured);
    return await options.upgrader.upgradeOutbound(link, { ...options, signal });
  } catch (error) {
    link?.abort(toError(error));
    socket.destroy();
    const hasCertificate = error instanceof HopError && error.failure.hop === 'certificate' && !error.failure.proxy;
    return { error, progress: hasCertificate || isOtherPeer(error) ? PROGRESS.understood : progress };
  }
}
