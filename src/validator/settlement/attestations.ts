import type { CID } from 'multiformats/cid';
import type { Logger } from 'pino';
import { hasOwnProbe } from '../../api/index.ts';
import { deepEqual } from '../../lib/base/index.ts';
import { type Attestation, type Hex, modelDigest, toHex, ZERO_HASH } from '../../market/chain/index.ts';
import { type ChunkFetcher, type ChunkStore, checkedChunks, pieceRootOf } from '../../network/chunks/index.ts';
import { type Charter, type CharterModel, jobOf } from '../../network/membership/index.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';

/** What has arrived stays for the next attempt. */
const FETCH_TIMEOUT_MS = 120_000;
const RETRY_MS = 5000;
/** A version is offered for so long after it was replaced, and remembered for twice as long after its last use. */
const OFFER_MS = 300_000;
/** So many versions of a model are checked at the same time. */
const MAX_CHECKS = 2;

export interface AttestationsOptions {
  readonly charter: () => Charter | undefined;
  readonly stored: Pick<StoredVersions, 'best' | 'newest' | 'certified' | 'isLost'>;
  readonly store: Pick<ChunkStore, 'get'>;
  readonly fetcher: Pick<ChunkFetcher, 'fetch' | 'manifest'>;
  /** Connected validators. */
  readonly peers: () => readonly string[];
  /** Unix milliseconds. */
  readonly now: () => number;
  readonly log: Logger;
}

/** A certified version. */
interface Known {
  readonly model: string;
  readonly cid: CID;
  readonly height: number;
  /** When it was last seen as the best version of its model, or as the newest where versions are not compared, */
  bestAt: number;
  /** and when it was last seen or used at all. */
  seenAt: number;
  check:
    | { readonly is: 'due'; readonly at: number }
    | { readonly is: 'running' }
    | { readonly is: 'done'; readonly attestation: Attestation };
  blocks: readonly string[];
}

/** Makes the attestations of certified versions from their manifests and bytes, and checks those of others. */
export class Attestations {
  readonly #options: AttestationsOptions;
  /** By digest. */
  readonly #known = new Map<Hex, Known>();
  readonly #running = new Set<Promise<void>>();
  readonly #stop = new AbortController();
  #ended = { at: 0, skewMs: 0 };

  constructor(options: AttestationsOptions) {
    this.#options = options;
  }

  /**
   * Notes the certified versions. Call it every second.
   * @param ended when the last period ended, and how far clocks may differ. Versions that were replaced before are not attested
   * @param promised the results in statements that have not arrived; they stay
   */
  look(ended: { readonly at: number; readonly skewMs: number }, promised: readonly Hex[]): void {
    const { stored, now } = this.#options;
    this.#ended = ended;
    for (const { uid } of this.#models()) {
      for (const { cid, age } of stored.certified(uid)) this.#note(uid, cid, age);
      const [best, newest] = [stored.best(uid), stored.newest(uid)];
      if (best !== undefined && !stored.isLost(best.cid)) this.#note(uid, best.cid, best.age).bestAt = now();
      else if (newest !== undefined) this.#note(uid, newest.cid, newest.manifest.age).bestAt = now();
    }
    const limit = Math.max(ended.at - ended.skewMs, now() - 2 * OFFER_MS);
    for (const [digest, known] of this.#known) {
      const isInUse = known.check.is === 'running' || promised.includes(digest);
      if (known.seenAt < limit && !isInUse) this.#known.delete(digest);
    }
  }

  /** What this validator would attest now. `isComplete` is false while the first check of a job's result runs. */
  offer(): { readonly versions: readonly Attestation[]; readonly isComplete: boolean } {
    const since = Math.max(this.#ended.at, this.#options.now() - OFFER_MS);
    let isComplete = true;
    const versions = this.#models().flatMap(({ uid }) => {
      const candidates = [...this.#known.values()]
        .filter(({ model, bestAt }) => model === uid && bestAt >= since)
        .sort((a, b) => b.bestAt - a.bestAt);
      const [done] = candidates.flatMap(({ check }) => (check.is === 'done' ? [check.attestation] : []));
      // A model in training gets new versions all the time. One of them is enough for a period.
      const [best] = candidates;
      const isRunning = (): boolean => candidates.some(({ check }) => check.is === 'running');
      if (best !== undefined && done === undefined && !isRunning()) this.#start(best);
      if (done === undefined && isRunning() && this.#jobOf(uid) !== 0) isComplete = false;
      return done === undefined ? [] : [{ ...done, job: this.#jobOf(uid) }];
    });
    return { versions, isComplete };
  }

  /** Whether this validator has found the same. If it has not looked at the bytes yet, it begins to. */
  isChecked(attestation: Attestation): boolean {
    const known = this.#known.get(attestation.version);
    const model = this.#models().find(({ uid }) => uid === known?.model);
    if (known === undefined || model === undefined) return false;
    const job = this.#jobOf(model.uid);
    const isReplaced = known.bestAt < this.#ended.at - this.#ended.skewMs;
    // With their own validation rows, owners can differ about the best version.
    if (job !== 0 && isReplaced && !hasOwnProbe(model.spec.data)) return false;
    known.seenAt = this.#options.now();
    this.#start(known);
    return known.check.is === 'done' && deepEqual({ ...known.check.attestation, job }, attestation);
  }

  inUse(): readonly string[] {
    const isKept = ({ model, check }: Known): boolean => check.is === 'running' || this.#jobOf(model) !== 0;
    return [...this.#known.values()].filter(isKept).flatMap(({ blocks }) => blocks);
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await Promise.all(this.#running);
  }

  /** The results of closed jobs are final. */
  #models(): readonly CharterModel[] {
    const charter = this.#options.charter();
    return charter?.models.filter(({ uid }) => jobOf(charter, uid)?.isClosed !== true) ?? [];
  }

  #jobOf(uid: string): number {
    return jobOf(this.#options.charter() ?? {}, uid)?.id ?? 0;
  }

  #note(model: string, cid: CID, height: number): Known {
    const digest = toHex(cid.multihash.digest);
    const check = { is: 'due', at: 0 } as const;
    const known = this.#known.get(digest) ?? { model, cid, height, bestAt: -1, seenAt: 0, check, blocks: [] };
    known.seenAt = this.#options.now();
    this.#known.set(digest, known);
    return known;
  }

  #start(known: Known): void {
    const { now, log } = this.#options;
    const running = [...this.#known.values()].filter((one) => one.model === known.model && one.check.is === 'running');
    if (known.check.is !== 'due' || known.check.at > now() || running.length >= MAX_CHECKS) return;
    known.check = { is: 'running' };
    const checking: Promise<void> = this.#attest(known)
      .then((attestation) => {
        known.check = { is: 'done', attestation };
      })
      .catch((error: unknown) => {
        known.check = { is: 'due', at: now() + RETRY_MS };
        log.debug({ err: error, version: known.cid.toString() }, 'a version cannot be attested yet');
      })
      .finally(() => this.#running.delete(checking));
    this.#running.add(checking);
  }

  async #attest(known: Known): Promise<Attestation> {
    const { fetcher, store, peers: sources } = this.#options;
    const { cid, model, height } = known;
    const signal = AbortSignal.any([this.#stop.signal, AbortSignal.timeout(FETCH_TIMEOUT_MS)]);
    const manifest = await fetcher.manifest(cid, { sources, signal });
    if (manifest.model !== model || manifest.age !== height)
      throw new Error('its manifest names another model or height');
    known.blocks = [cid, ...manifest.chunks].map(String);
    await fetcher.fetch(cid, { chunks: 'all', sources, signal });
    const digests = manifest.v === 2 ? manifest.sha256 : undefined;
    return {
      job: 0,
      model: modelDigest(model),
      height,
      version: toHex(cid.multihash.digest),
      parent: manifest.parent?.multihash.size === 32 ? toHex(manifest.parent.multihash.digest) : ZERO_HASH,
      spec: digests === undefined ? ZERO_HASH : `0x${digests.spec}`,
      data: digests === undefined ? ZERO_HASH : `0x${digests.data}`,
      ...(await pieceRootOf(checkedChunks(manifest, (chunk) => store.get(chunk)))),
    };
  }
}
