import { PORTS } from '../../../api/index.ts';
import { type Charter, isForeign, isSeat, type Member } from '../../membership/index.ts';

/** What a charter means for the joint node of one seat. */
export interface Seats {
  /** The id of the joint network. */
  readonly id: string;
  /** All seats with the addresses of their joint nodes, by peer id. Their gossip is passed on. */
  readonly all: ReadonlyMap<string, Member>;
  /** The seats of other owners, by peer id. */
  readonly foreign: ReadonlyMap<string, Member>;
  /** Peer ids of the seats of blocked owners. */
  readonly blocked: ReadonlySet<string>;
}

/** A host and a TCP port. Another owner must not make us dial other kinds of addresses, such as Unix sockets. */
export const TCP_ADDRESS = /^\/(?:ip[46]|dns[46]?)\/[^/]+\/tcp\/\d+$/;

/** Undefined unless the charter makes this peer a seat. With a chain and one owner, validators have a node without seats, for buyers. */
export function seatsIn(charter: Charter, self: string): Seats | undefined {
  const { joint, chain, members } = charter;
  if (joint === undefined && chain !== undefined && members.some((m) => m.peerId === self && m.role === 'validator'))
    return { id: chain.network, all: new Map(), foreign: new Map(), blocked: new Set() };
  const seats = charter.members.filter(isSeat);
  if (joint === undefined || !seats.some((seat) => seat.peerId === self && !isForeign(charter, seat))) return undefined;
  const all = new Map<string, Member>();
  const foreign = new Map<string, Member>();
  const blocked = new Set<string>();
  for (const seat of seats) {
    const addresses = seat.addresses.filter((address) => TCP_ADDRESS.test(address));
    if (isForeign(charter, seat)) {
      all.set(seat.peerId, { ...seat, addresses });
      foreign.set(seat.peerId, { ...seat, addresses });
      if (joint.blocked.includes(seat.owner ?? '')) blocked.add(seat.peerId);
    } else all.set(seat.peerId, { ...seat, addresses: addresses.map(jointAddress) });
  }
  return { id: joint.id, all, foreign, blocked };
}

/** Where the joint node of a validator listens, given the address of its internal node: two ports further. Port 0 stays. */
export function jointAddress(internal: string): string {
  return internal.replace(/\/tcp\/([1-9]\d*)/, (_, port) => `/tcp/${Number(port) + PORTS.joint - PORTS.p2p}`);
}
