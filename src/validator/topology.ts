import type { CID } from 'multiformats/cid';
import type { SeatView } from '../ml/learning/index.ts';
import type { Manifest } from '../network/chunks/index.ts';
import type { Member } from '../network/membership/index.ts';
import type { Report } from '../network/overlay/index.ts';
import type { Neighbours } from './neighbours.ts';
import type { Roster } from './roster.ts';

/** What a peer can ask for. A block is asked for by its CID alone, and a chunk as a part of a version. */
export type Resource =
  | { readonly kind: 'block'; readonly cid: CID }
  | { readonly kind: 'chunk'; readonly cid: CID; readonly version: Manifest }
  | { readonly kind: 'certificate'; readonly network: string };

/** Who trains, votes and may read in the network. Any charter can bring another topology, so do not keep one. */
export interface Topology {
  /** The validators that this one exchanges models with, itself included. @param uid of one model, which may select fewer */
  trainers(uid?: string): readonly Member[];
  /** The trainers that belong to other owners. */
  partners(): readonly Member[];
  /** The other trainers that are connected. */
  peers(): readonly string[];
  /** Undefined unless the peer is a validator of another owner. */
  ownerOf(peer: string): string | undefined;
  /** The last report of a trainer, unless it is stale. */
  report(peer: string): Report | undefined;
  /** Whether another owner is not done with a model, and so needs this validator to go on exchanging it. */
  isAwaited(uid: string): boolean;
  /** The reported ages of a model with which that of a sender of the own fleet is checked. */
  ages(uid: string, sender: string): readonly number[];
  /** The age that is believed of a partner's model. @param certified that of the newest certified version, or 0 */
  provenAge(uid: string, certified: number): number;
  /** How exchanges are divided among owners; undefined while no partner is connected. */
  seatView(): SeatView | undefined;
  /** See Neighbours. */
  knowSplits(): boolean;
  allVetRows(): boolean;
  manifestFormat(): number;

  /** Those that propose and vote. */
  voters(uid?: string): readonly Member[];
  /** Whether the own fleet gets certificates and versions through this validator. */
  isRelay(): boolean;
  /** Whose reports confirm ages and times for doppelganger protection. */
  witnesses(uid?: string): readonly Pick<Member, 'peerId' | 'weight'>[];
  /** Whose report this is, and what counts of it; undefined if the sender is no witness. */
  testimony(from: string, report: Report): { readonly witness: string; readonly report: Report } | undefined;

  mayRead(peer: string, resource: Resource): boolean;
}

const trainersIn =
  (roster: Roster) =>
  (uid?: string): readonly Member[] =>
    (uid === undefined ? roster : roster.trainersOf(uid)).validators();

/** The connected peers that may have a version. Servers have it even while no validator runs. */
export const sourcesOf = (topology: Topology, roster: Roster): readonly string[] => [
  ...new Set([...topology.peers(), ...roster.withServers.peers()]),
];

/**
 * The partners whose answers are worth waiting for. One without an address may never connect to this seat, and those that have one know its
 * versions. If none has an address, all must dial this seat.
 */
export function expectedPartners(topology: Pick<Topology, 'partners' | 'peers'>): readonly Member[] {
  const [all, connected] = [topology.partners(), topology.peers()];
  const isExposed = ({ addresses }: Member): boolean => addresses.length > 0;
  return all.some(isExposed) ? all.filter((one) => isExposed(one) || connected.includes(one.peerId)) : all;
}

/** The validators that a model selects train it and vote on it. Members of the charter may read everything, and others nothing. */
export const oneOwner = (roster: Roster, neighbours: Neighbours): Topology => ({
  trainers: trainersIn(roster),
  partners: () => [],
  peers: roster.peers,
  ownerOf: () => undefined,
  report: (peer) => neighbours.report(peer),
  isAwaited: () => false,
  ages: (uid) => neighbours.agesOf(uid),
  provenAge: (_uid, certified) => certified,
  seatView: () => undefined,
  knowSplits: () => neighbours.knowSplits(),
  allVetRows: () => neighbours.allVetRows(),
  manifestFormat: () => neighbours.manifestFormat(),
  voters: trainersIn(roster),
  isRelay: () => false,
  witnesses: trainersIn(roster),
  testimony: (from, report) => (roster.isOutsider(from) ? undefined : { witness: from, report }),
  mayRead: (peer) => !roster.isOutsider(peer),
});
