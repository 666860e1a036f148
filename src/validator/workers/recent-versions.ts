import type { ValidatorContext } from '../context/context.ts';
import type { Chunks } from '../replicas/build-chunks.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import type { Service } from '../service.ts';

/** From a report to the charter that follows from it. */
const KEEP_MS = 60_000;
/** Larger versions follow each other so slowly that `versions.keep` covers that time. */
const MAX_BYTES = 64 * 2 ** 20;

export interface RecentVersionsComponents extends Pick<ValidatorContext, 'charter' | 'events' | 'world'> {
  readonly stored: Pick<StoredVersions, 'list'>;
  readonly chunks: Pick<Chunks, 'holdings'>;
}

interface Recent {
  readonly blocks: readonly string[];
  readonly bytes: number;
  readonly keptAt: number;
}

/** Spares the blocks of versions that were kept a moment ago. The operator may be about to make one of them a restore point. */
export function recentVersions({ charter, events, world, stored, chunks }: RecentVersionsComponents): Service {
  /** By CID. The one that was kept last comes last. */
  const recent = new Map<string, Recent>();
  const update = (): void => {
    const now = world.monotonic();
    const guarded = charter()?.models.filter(({ spec }) => spec.learning.workers?.rollback) ?? [];
    for (const { cid } of guarded.flatMap(({ uid }) => stored.list(uid).toReversed())) {
      const manifest = chunks.holdings.get(cid)?.manifest;
      if (manifest === undefined || manifest.bytes > MAX_BYTES) continue;
      recent.delete(cid.toString());
      recent.set(cid.toString(), { blocks: [cid, ...manifest.chunks].map(String), bytes: manifest.bytes, keptAt: now });
    }
    let room = MAX_BYTES;
    for (const [cid, { bytes, keptAt }] of [...recent].toReversed()) {
      room -= bytes;
      if (room < 0 || now - keptAt > KEEP_MS) recent.delete(cid);
    }
  };
  events.on('certified', update);
  return {
    blocksInUse() {
      update();
      return [...recent.values()].flatMap(({ blocks }) => blocks);
    },
  };
}
