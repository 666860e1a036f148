/** The transport of the joint node. See docs/adr/0141. */
import {
  type ComponentLogger,
  type ConnectionGater,
  serviceCapabilities,
  type Transport,
  transportSymbol,
} from '@libp2p/interface';
import type { Multiaddr } from '@multiformats/multiaddr';
import { peerOf } from '../../peers/membership.ts';
import { TCP_ADDRESS } from '../seats.ts';
import type { AccountOf } from '../traffic/count-content.ts';
import { dialSeat } from './dial.ts';
import { Link } from './link.ts';
import { SeatListener } from './listener.ts';
import type { ProxySettings } from './proxy-settings.ts';

export interface SeatTransportOptions {
  readonly proxy: ProxySettings;
  readonly accountOf: AccountOf;
}

export const seatTransport =
  ({ proxy, accountOf }: SeatTransportOptions) =>
  ({ logger }: { readonly logger: ComponentLogger }): Transport => {
    const log = logger.forComponent('murmuration:seat');
    const filter = (addresses: Multiaddr[]): Multiaddr[] =>
      addresses.filter((address) => TCP_ADDRESS.test(address.toString().replace(/\/p2p\/[^/]+$/, '')));
    const transport = {
      [transportSymbol]: true as const,
      [Symbol.toStringTag]: 'murmuration/seat',
      [serviceCapabilities]: ['@libp2p/transport'],
      dialFilter: filter,
      listenFilter: filter,
    };
    return {
      ...transport,
      createListener: ({ upgrader }) => new SeatListener(upgrader, log),
      dial(address, options) {
        const account = accountOf(peerOf(address) ?? '');
        return dialSeat(address, {
          ...options,
          // Our own seats have no account, and are in this cluster.
          routeTo: async ({ host, port }) => (account === undefined ? {} : proxy.routeTo(host, port)),
          onSocket: (socket) => account?.addSocket(socket),
          log,
        });
      },
    };
  };

/** Gives the socket of an incoming connection to the account of its peer, as soon as that has proven its key. */
export const countingInbound = (gater: ConnectionGater, accountOf: AccountOf): ConnectionGater => ({
  ...gater,
  async denyInboundEncryptedConnection(peer, link) {
    if (link instanceof Link && !link.socket.destroyed) accountOf(peer.toString())?.addSocket(link.socket);
    return (await gater.denyInboundEncryptedConnection?.(peer, link)) === true;
  },
});
