import { type BufferMap, shardRange } from '../../network/chunks/index.ts';
import type { Charter, Placement } from '../../network/membership/index.ts';

/** A version whose chunks may be placed. */
export interface PlacedVersion {
  /** uid of the model, or of all that share a base. */
  readonly model: string | readonly string[];
  /** CID of the manifest, as text. */
  readonly cid: string;
  /** Chunks of the whole version. */
  readonly chunks: number;
  /** False for a version that is held only because the charter pins it; other placements do not apply to it. */
  readonly isCertified: boolean;
  /** Of a base version. */
  readonly layerStarts?: readonly number[];
}

/** Versions that the charter pins, each once. */
export function pinnedVersions(
  charter: Charter | undefined,
): readonly { readonly model: string; readonly cid: string }[] {
  const pins = new Map<string, string>();
  for (const { model, versionCid } of charter?.placements ?? [])
    if (versionCid !== undefined) pins.set(versionCid, model);
  return [...pins].map(([cid, model]) => ({ cid, model }));
}

/** Chunk indexes that the charter places on `peer`. */
export function assignedChunks(
  charter: Charter | undefined,
  version: PlacedVersion,
  peer: string,
): ReadonlySet<number> {
  const placements = placementsOf(charter, version).filter(({ holders }) => holders.includes(peer));
  return new Set(placements.flatMap((placement) => [...chunksOf(placement, version)]));
}

/**
 * Chunks that `self` must keep even if they are placed elsewhere: those that the charter places on no validator, and those that
 * a validator they are placed on does not report to hold.
 * @param held the chunks of the version that a peer reports to hold
 */
export function notYetElsewhere(
  charter: Charter | undefined,
  version: PlacedVersion,
  self: string,
  held: (peer: string) => BufferMap | undefined,
): ReadonlySet<number> {
  const placedOn = Array.from({ length: version.chunks }, () => new Set<string>());
  for (const placement of placementsOf(charter, version)) {
    for (const chunk of chunksOf(placement, version)) {
      for (const holder of placement.holders) placedOn[chunk]?.add(holder);
    }
  }
  const maps = new Map([...new Set(placedOn.flatMap((peers) => [...peers]))].map((peer) => [peer, held(peer)]));
  const isElsewhere = (chunk: number, peers: ReadonlySet<string>) =>
    peers.size > 0 && [...peers].every((peer) => peer === self || maps.get(peer)?.has(chunk) === true);
  return new Set(placedOn.flatMap((peers, chunk) => (isElsewhere(chunk, peers) ? [] : [chunk])));
}

/**
 * Chunks that even a full volume keeps, since the hub may be gone: those of which no peer has a copy that will stay. Of two full volumes
 * with the same chunk, that with the lower peer id keeps it.
 * @param held what the connected peers report to hold
 */
export function lastCopies(
  charter: Charter | undefined,
  version: PlacedVersion,
  self: string,
  held: ReadonlyMap<string, BufferMap | undefined>,
): ReadonlySet<number> {
  const last = new Set(notYetElsewhere(charter, version, self, (peer) => held.get(peer)));
  for (const [peer, map] of held) {
    const assigned = assignedChunks(charter, version, peer);
    for (const chunk of last) if (map?.has(chunk) && (peer < self || assigned.has(chunk))) last.delete(chunk);
  }
  return last;
}

function placementsOf(charter: Charter | undefined, { model, cid, isCertified }: PlacedVersion): readonly Placement[] {
  return (charter?.placements ?? []).filter(
    (placement) =>
      [model].flat().includes(placement.model) &&
      (placement.versionCid === undefined ? isCertified : placement.versionCid === cid),
  );
}

function* chunksOf({ index, of, layers }: Placement, { chunks, layerStarts }: PlacedVersion): Iterable<number> {
  const [from, to] = shardRange(chunks, index, of, layerStarts, layers);
  for (let chunk = from; chunk < to; chunk++) yield chunk;
}
