import { type ChunkStore, challenge, type Holdings, NONCE_BYTES } from '../../network/chunks/index.ts';
import type { Overlay } from '../../network/overlay/index.ts';
import type { ReputationBook } from '../../network/trust/index.ts';
import type { Neighbours } from '../neighbours.ts';

/**
 * Asks a random neighbour to prove that it holds a chunk that it reports to hold and that is here too. The answer changes the
 * storage part of its reputation; no answer changes nothing.
 */
export async function challengeRandomPeer(
  options: {
    readonly overlay: Pick<Overlay, 'request'>;
    readonly store: ChunkStore;
    readonly holdings: Holdings;
    readonly neighbours: Neighbours;
    readonly peers: () => readonly string[];
    readonly reputation: ReputationBook;
    readonly random: () => number;
    readonly nonce: (bytes: number) => Uint8Array;
  },
  signal: AbortSignal,
): Promise<void> {
  const { overlay, store, holdings, neighbours, peers, reputation, random, nonce } = options;
  const pick = <T>(from: readonly T[]): T | undefined => from[Math.floor(random() * from.length)];
  const peer = pick(peers());
  if (peer === undefined) return;
  // A map that is reported in turn may be from before the peer gave that version up.
  const holding = pick(holdings.list().filter(({ cid }) => neighbours.held(peer, cid.toString())?.inTurn !== true));
  if (holding === undefined) return;
  const version = holding.cid.toString();
  const held = neighbours.held(peer, version);
  const map = neighbours.map(peer, version, holding.map.length);
  const index = map && pick([...map.intersection(holding.map).indexes()]);
  const cid = index === undefined ? undefined : holding.manifest.chunks[index];
  const bytes = cid && (await store.get(cid));
  if (cid === undefined || bytes === undefined) return;
  const outcome = await challenge({ network: overlay, peer, cid, bytes, nonce: nonce(NONCE_BYTES), signal });
  if (outcome === 'passed') reputation.challengePassed(peer);
  // It may have deleted the chunk since its last report: a failure counts only if it still reports to hold it.
  if (outcome === 'failed' && neighbours.held(peer, version) === held) reputation.challengeFailed(peer);
}
