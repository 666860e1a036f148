import { dropOldest } from '../../lib/base/index.ts';
import { completenessOf, type Stock } from '../../network/overlay/index.ts';

/** Reports are of different moments, so a chunk that moves can seem to be nowhere. A loss counts when it has lasted this long. */
const CONFIRM_MS = 10_000;
/** This many versions are remembered. */
const MAX_MISSING = 1024;

/** A version, and the uid of its model. */
export interface WatchedVersion {
  readonly cid: string;
  readonly model: string;
}

interface Missing extends WatchedVersion {
  /** Monotonic milliseconds. */
  readonly since: number;
  readonly isGone: boolean;
}

/** The versions of which a chunk is on no volume, as validators and servers say themselves. Nothing is fetched to find that out. */
export class GoneVersions {
  readonly #monotonic: () => number;
  /** By CID. */
  readonly #missing = new Map<string, Missing>();

  constructor(monotonic: () => number) {
    this.#monotonic = monotonic;
  }

  has(cid: string): boolean {
    return this.#missing.get(cid)?.isGone === true;
  }

  /**
   * Looks at these versions, and again at those that were missing. A version stays gone until all of its chunks are reported.
   * @param stocksOf what each of those who could have a version has of it
   */
  look(watched: readonly WatchedVersion[], stocksOf: (version: WatchedVersion) => readonly Stock[]): void {
    const now = this.#monotonic();
    const byCid = new Map([...this.#missing.values(), ...watched].map((version) => [version.cid, version]));
    for (const [cid, { model }] of byCid) {
      const completeness = completenessOf(stocksOf({ cid, model }));
      if (completeness === 'incomplete') {
        const since = this.#missing.get(cid)?.since ?? now;
        this.#missing.set(cid, { cid, model, since, isGone: now - since >= CONFIRM_MS });
      } else if (completeness === 'complete' || !this.has(cid)) this.#missing.delete(cid);
    }
    dropOldest(this.#missing, MAX_MISSING);
  }
}
