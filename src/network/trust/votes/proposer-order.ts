import { createHash } from 'node:crypto';

/**
 * The order in which peers may propose a version for a height. It uses rendezvous hashing: all validators get the same order, it differs between
 * heights, and the order of the others stays the same when a peer joins or leaves.
 */
export function proposerOrder(model: string, height: number, peers: readonly string[]): readonly string[] {
  return [...new Set(peers)]
    .map((peer) => ({ peer, rank: hash(model, height, peer).toString('hex') }))
    .sort((a, b) => (a.rank < b.rank ? -1 : 1))
    .map(({ peer }) => peer);
}

/** A proposer, chosen in proportion to its weight. */
export interface WeightedPeer {
  readonly peerId: string;
  /** Above 0. */
  readonly weight: number;
}

/**
 * Weighted proposer order. Each peer comes first in proportion to its weight: the hash is turned into an exponentially distributed waiting time,
 * which is divided by the weight.
 */
export function proposerOrderByWeight(
  model: string,
  height: number,
  peers: readonly WeightedPeer[],
): readonly string[] {
  return peers
    .map(({ peerId, weight }) => ({ peerId, wait: -Math.log(fraction(hash(model, height, peerId))) / weight }))
    .sort((a, b) => a.wait - b.wait || (a.peerId < b.peerId ? -1 : 1))
    .map(({ peerId }) => peerId);
}

const hash = (model: string, height: number, peer: string): Buffer =>
  createHash('sha256').update(`${model}\0${height}\0${peer}`).digest();

/** The first 48 bits as a number above 0 and below 1. */
const fraction = (digest: Buffer): number => (digest.readUIntBE(0, 6) + 0.5) / 2 ** 48;
