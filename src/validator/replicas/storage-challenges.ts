import type { CID } from 'multiformats/cid';
import { type ChunkStore, challenge, type Holdings, NONCE_BYTES } from '../../network/chunks/index.ts';
import type { Overlay } from '../../network/overlay/index.ts';
import type { ReputationBook } from '../../network/trust/index.ts';
import type { Neighbours } from '../neighbours.ts';

export interface StorageChallengesOptions {
  readonly overlay: Pick<Overlay, 'request'>;
  readonly store: Pick<ChunkStore, 'get'>;
  readonly holdings: Pick<Holdings, 'list'>;
  readonly neighbours: Neighbours;
  readonly peers: () => readonly string[];
  readonly reputation: Pick<ReputationBook, 'challengePassed' | 'challengeFailed'>;
  readonly random: () => number;
  readonly nonce: (bytes: number) => Uint8Array;
}

/** A chunk that a peer has failed to prove once, and its last report at that time. */
interface Doubt {
  readonly chunk: CID;
  readonly report: ReturnType<Neighbours['report']>;
}

/**
 * Each call of the result asks a random neighbour to prove that it holds a chunk that it reports to hold and that is here too. The answer
 * changes the storage part of its reputation; no answer changes nothing. An honest peer may have deleted the chunk since its report. So a
 * failure counts only if a later report claims the chunk again, and the peer fails a second time.
 */
export function storageChallenges(options: StorageChallengesOptions): (signal: AbortSignal) => Promise<void> {
  const { overlay, store, holdings, neighbours, peers, reputation, random, nonce } = options;
  const pick = <T>(from: readonly T[]): T | undefined => from[Math.floor(random() * from.length)];
  const doubts = new Map<string, Doubt>();

  /** For each version, the chunks that both hold. */
  const sharedWith = (peer: string): readonly (readonly CID[])[] =>
    holdings.list().flatMap(({ cid, map, manifest }) => {
      // A map that is reported in turn may be from before the peer gave that version up.
      if (neighbours.held(peer, cid.toString())?.inTurn === true) return [];
      const shared = neighbours.map(peer, cid.toString(), map.length)?.intersection(map).indexes() ?? [];
      return [[...shared].flatMap((index) => manifest.chunks[index] ?? [])];
    });

  return async (signal) => {
    const present = peers();
    for (const known of doubts.keys()) if (!present.includes(known)) doubts.delete(known);
    const peer = pick(present);
    if (peer === undefined) return;
    const doubt = doubts.get(peer);
    if (doubt !== undefined && doubt.report === neighbours.report(peer)) return;
    doubts.delete(peer);
    const versions = sharedWith(peer);
    const again = doubt && versions.flat().find((chunk) => chunk.equals(doubt.chunk));
    const cid = again ?? pick(pick(versions) ?? []);
    const bytes = cid && (await store.get(cid));
    if (cid === undefined || bytes === undefined) return;
    const outcome = await challenge({ network: overlay, peer, cid, bytes, nonce: nonce(NONCE_BYTES), signal });
    if (outcome === 'passed') reputation.challengePassed(peer);
    if (outcome !== 'failed') return;
    if (again === undefined) doubts.set(peer, { chunk: cid, report: neighbours.report(peer) });
    else reputation.challengeFailed(peer);
  };
}
