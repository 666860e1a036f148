import type { CID } from 'multiformats/cid';
import { isGossipCode, isJudgedLocally, servingPolicyOf } from '../../api/index.ts';
import { dropOldest } from '../../lib/base/index.ts';
import type { Weights } from '../../lib/codec/index.ts';
import {
  type BestVersion,
  bestVersionOf,
  type ChunkFetcher,
  type ChunkStore,
  FetchStalledError,
  type GetChunk,
  type Holdings,
  type Manifest,
  parseBlockCid,
  weightsOfVersion,
} from '../../network/chunks/index.ts';
import {
  type Charter,
  type CharterModel,
  isWithdrawn,
  keptModelsOf,
  restoredPointsOf,
} from '../../network/membership/index.ts';
import type { CertificateStore } from '../volume/certificates.ts';
import type { HistoryStore } from '../volume/history-store.ts';
import { pinnedVersions } from './placement.ts';
import type { CertifiedVersion } from './replicas.ts';

/** This many lost versions are remembered. */
const MAX_LOST = 1024;

export interface StoredVersionsOptions {
  readonly charter: () => Charter | undefined;
  readonly certificates: Pick<CertificateStore, 'list'>;
  readonly history: Pick<HistoryStore, 'of'>;
  readonly store: Pick<ChunkStore, 'get' | 'has'>;
  readonly holdings: Pick<Holdings, 'get'>;
  readonly fetcher: Pick<ChunkFetcher, 'fetch' | 'manifest'>;
  /** Connected validators. */
  readonly peers: () => readonly string[];
  /** Whether every other validator is reporting. */
  readonly isFleetComplete: () => boolean;
  /** Whether reports or the charter show that a chunk of a version is on no volume. */
  readonly isGone?: (cid: CID) => boolean;
}

/** The best version. Its validation loss is absent if each validator measures another one. */
type Best = Omit<BestVersion, 'validationLoss'> & Partial<Pick<BestVersion, 'validationLoss'>>;

/** A version that has answered before, and has no other role. */
export interface EarlierVersion extends CertifiedVersion {
  /** 0 for the one of its model that has answered last. */
  readonly position: number;
}

/** A version and its manifest. */
export interface KnownVersion {
  readonly cid: CID;
  readonly manifest: Manifest;
}

/**
 * The certified versions that are kept: the newest ones, the best, those that the spec names, and those of the history. Which is the best
 * is written in the manifest of the newest, so all validators agree on it without the operator; see docs/adr/0024. With `data.probe: own`, it is chosen
 * by the owner's validators instead; see own-best.ts.
 */
export class StoredVersions {
  readonly #options: StoredVersionsOptions;
  /** By uid of the model: the newest certified version whose manifest has arrived. */
  readonly #newest = new Map<string, KnownVersion>();
  /** By uid of the model: the best version by the owner's own rows. */
  readonly #chosen = new Map<string, Best | undefined>();
  /** Versions that could not be fetched although all validators were there. */
  readonly #lost = new Map<string, true>();
  /** Blocks of the versions that are being read. */
  readonly #reading = new Set<readonly string[]>();

  constructor(options: StoredVersionsOptions) {
    this.#options = options;
  }

  /** The kept versions of a model, newest first. */
  list(uid: string): readonly CertifiedVersion[] {
    const { holdings } = this.#options;
    const certified = this.certified(uid);
    const others = this.selectedOf(uid).flatMap((cid) => {
      const manifest = holdings.get(cid)?.manifest;
      const isListed = certified.some((version) => version.cid.equals(cid));
      return isListed || manifest?.model !== uid ? [] : [{ cid, model: uid, age: manifest.age }];
    });
    return [...certified, ...others].sort((a, b) => b.age - a.age);
  }

  /** The kept versions of all models, also of deleted ones that are kept, and of those whose spec only a newer release can read. */
  kept(): readonly CertifiedVersion[] {
    return this.#uids().flatMap((uid) => this.list(uid));
  }

  /** The versions of all models that have a role. They are replicated like the newest, whatever their age. */
  selected(): readonly Pick<CertifiedVersion, 'cid' | 'model'>[] {
    return this.#uids().flatMap((model) => this.selectedOf(model).map((cid) => ({ cid, model })));
  }

  /** The versions of one model that have a role: the best, the approved, those that the spec names, and earlier ones that are not lost. */
  selectedOf(uid: string): readonly CID[] {
    const all = [...this.#needed(uid), ...this.earlier(uid).filter((cid) => !this.isLost(cid))];
    return all.filter((cid, at) => all.findIndex((other) => other.equals(cid)) === at);
  }

  /** False after a restart, until the manifests of a model's kept versions have been read from the volume. */
  hasReadManifests(uid: string): boolean {
    const { store, holdings } = this.#options;
    const kept = [...this.certified(uid).map(({ cid }) => cid), ...this.selectedOf(uid)];
    return kept.every((cid) => !store.has(cid) || holdings.get(cid) !== undefined);
  }

  /** The newest certified version whose manifest is here. */
  newest(uid: string): KnownVersion | undefined {
    for (const { cid, age } of this.certified(uid)) {
      const known = this.#newest.get(uid);
      if (known?.cid.equals(cid) === true) break;
      const manifest = this.#options.holdings.get(cid)?.manifest;
      if (manifest === undefined || (known !== undefined && age < known.manifest.age)) continue;
      this.#newest.set(uid, { cid, manifest });
      break;
    }
    return this.#newest.get(uid);
  }

  /** The best version, as the newest names it; undefined if versions are not compared. */
  best(uid: string): Best | undefined {
    const { spec, best: chartered } = this.#model(uid) ?? {};
    if (spec !== undefined && isJudgedLocally(spec))
      return this.#chosen.has(uid) ? this.#chosen.get(uid) : this.#chosenBefore(uid);
    const newest = this.newest(uid);
    // What the owner has chosen stays until a common round has a version.
    if (spec !== undefined && isGossipCode(spec) && !(newest?.manifest.v === 2 && newest.manifest.commonRound))
      return chosenOf(chartered && { cid: chartered.version, age: chartered.age }) ?? this.#chosenBefore(uid);
    if (newest === undefined || isWithdrawn(this.#model(uid), newest.manifest)) return undefined;
    return bestVersionOf(newest.cid, newest.manifest);
  }

  /** Whether a version may have results of a convicted worker. It answers only if it is asked for by name. */
  isWithdrawn(uid: string, { cid, age }: Pick<CertifiedVersion, 'cid' | 'age'>): boolean {
    return isWithdrawn(this.#model(uid), this.#options.holdings.get(cid)?.manifest ?? { age });
  }

  /** The version that answers in place of withdrawn ones, if there is one. */
  restored(uid: string): Pick<CertifiedVersion, 'cid' | 'age'> | undefined {
    const model = this.#model(uid);
    return restoredPointsOf(model).flatMap(({ version = '', age, isHeld }) => {
      const cid = parseBlockCid(version);
      return cid === undefined || this.isLost(cid) || (isHeld && model?.spec.serving?.gate) ? [] : { cid, age };
    })[0];
  }

  /** Sets the best version of a model with `data.probe: own`. Its manifest gives its age as the number of updates. */
  choose(uid: string, version: { readonly cid: string; readonly age: number } | undefined): void {
    this.#chosen.set(uid, chosenOf(version));
  }

  /** The version that the spec pins, once its manifest is here. */
  pinned({ uid, spec }: CharterModel): KnownVersion | undefined {
    const cid = pinnedCidOf(spec);
    const manifest = cid && this.#options.holdings.get(cid)?.manifest;
    return cid !== undefined && manifest?.model === uid ? { cid, manifest } : undefined;
  }

  /** The version that is to answer requests. Undefined with the policy `latest`, before the first certificate, and while it is not known. */
  served(model: CharterModel): Pick<CertifiedVersion, 'cid' | 'age'> | undefined {
    const { kind } = servingPolicyOf(model.spec);
    if (kind === 'latest' || (kind === 'best' && this.#awaitsChoice(model))) return undefined;
    if (kind === 'best')
      return model.spec.serving?.gate === undefined ? this.candidate(model.uid) : this.approved(model.uid);
    const pinned = this.pinned(model);
    return pinned && { cid: pinned.cid, age: pinned.manifest.age };
  }

  /** Whether a version is known here, or the charter tells of one, even if it is lost. Weights in training then no longer answer for `best`. */
  hasHadVersion({ uid, certified, history, lostAt }: CharterModel): boolean {
    const isChartered = (certified ?? history?.approved ?? history?.earlier[0] ?? lostAt) !== undefined;
    return isChartered || this.approved(uid) !== undefined || this.certified(uid).length > 0;
  }

  /** The version that answers unless a gate holds it back: the best one, or the newest if none is known as the best or that is lost. */
  candidate(uid: string): Pick<CertifiedVersion, 'cid' | 'age'> | undefined {
    const best = this.best(uid);
    if (best !== undefined && !this.isLost(best.cid)) return { cid: best.cid, age: best.age };
    const newest = this.newest(uid);
    if (newest !== undefined && isWithdrawn(this.#model(uid), newest.manifest)) return this.restored(uid);
    return newest && { cid: newest.cid, age: newest.manifest.age };
  }

  /** The version that has passed the gate, or the pinned one; see history/next-history.ts. */
  approved(uid: string): Pick<CertifiedVersion, 'cid' | 'age'> | undefined {
    const { approved } = this.#options.history.of(uid);
    const cid = approved && parseBlockCid(approved.cid);
    return approved && cid && { cid, age: approved.age };
  }

  /** The versions that answered before a change or a rollback, as this validator or the charter knows them. The last one comes first. */
  earlier(uid: string): readonly CID[] {
    return this.#earlier(uid).map(({ cid }) => cid);
  }

  /** The versions of all models that are kept only as history, also lost ones. Those that have answered last come first. */
  history(): readonly EarlierVersion[] {
    const inShards = pinnedVersions(this.#options.charter()).map(({ cid }) => cid);
    const ofModel = (uid: string): readonly EarlierVersion[] => {
      const earlier = this.#earlier(uid);
      if (earlier.length === 0) return [];
      const newest = [this.certified(uid)[0]?.cid, this.newest(uid)?.cid];
      const served = this.#model(uid)?.history?.approved?.version;
      const needed = new Set([...this.#needed(uid), ...newest, served, ...inShards].map(String));
      return earlier.filter(({ cid }) => !needed.has(cid.toString()));
    };
    return this.#uids()
      .flatMap(ofModel)
      .sort((a, b) => a.position - b.position);
  }

  /** Fetches a chunk that no validator reports, to find out whether its version is lost. @throws as {@link StoredVersions.read} */
  async lookFor(cid: CID, chunk: number, signal: AbortSignal): Promise<void> {
    const { fetcher, peers: sources } = this.#options;
    await this.#noticingLoss(cid, () => fetcher.fetch(cid, { chunks: [chunk], sources, signal }));
  }

  /** Validators report all chunks of a version that counted as lost. */
  markFound(cid: CID): void {
    this.#lost.delete(cid.toString());
  }

  /** Whether a version is known to be gone, or the last attempt to read it failed although all validators were there. */
  isLost(cid: CID): boolean {
    return this.#lost.has(cid.toString()) || this.#options.isGone?.(cid) === true;
  }

  /** Whether the newest or the best version is lost. Another one must be certified then, even if training has stopped. */
  needsNewVersion(uid: string): boolean {
    return [this.newest(uid), this.best(uid)].some((version) => version !== undefined && this.isLost(version.cid));
  }

  /** The manifest of a version, without its chunks. @throws as {@link StoredVersions.read} */
  manifest(cid: CID, signal: AbortSignal): Promise<Manifest> {
    const { fetcher, peers: sources } = this.#options;
    return this.#noticingLoss(cid, () => fetcher.manifest(cid, { sources, signal }));
  }

  /**
   * The weights of a version. Chunks that are not here are fetched from neighbours. A stream keeps them on the volume while it is read.
   * @throws FetchStalledError, MalformedError, VolumeFullError, or the signal's reason
   */
  async read(cid: CID, signal: AbortSignal): Promise<Weights & { readonly manifest: Manifest }> {
    const version = await this.withChunks(cid, signal, async (manifest, getChunk) => ({
      manifest,
      ...(await weightsOfVersion(manifest, getChunk)),
    }));
    const [{ manifest, stream }, reading] = [version, this.#reading];
    async function* pieces(): AsyncIterable<Uint8Array> {
      const blocks = [cid, ...manifest.chunks].map(String);
      reading.add(blocks);
      try {
        yield* stream?.pieces() ?? [];
      } finally {
        reading.delete(blocks);
      }
    }
    return stream === undefined ? version : { ...version, stream: { ...stream, pieces } };
  }

  /** Fetches the chunks of a version, and keeps them on the volume while `use` runs. @throws as {@link StoredVersions.read} */
  async withChunks<T>(
    cid: CID,
    signal: AbortSignal,
    use: (manifest: Manifest, getChunk: GetChunk) => Promise<T>,
  ): Promise<T> {
    const { fetcher, store, peers: sources } = this.#options;
    const blocks = [cid.toString()];
    this.#reading.add(blocks);
    try {
      const manifest = await this.manifest(cid, signal);
      for (const chunk of manifest.chunks) blocks.push(chunk.toString());
      await this.#noticingLoss(cid, () => fetcher.fetch(cid, { chunks: 'all', sources, signal }));
      const result = await use(manifest, (chunk) => store.get(chunk));
      this.#lost.delete(cid.toString());
      return result;
    } finally {
      this.#reading.delete(blocks);
    }
  }

  /** Fetches blocks of a version. If it has a role, and no validator has them, it counts as lost. */
  async #noticingLoss<T>(cid: CID, fetch: () => Promise<T>): Promise<T> {
    const { isFleetComplete } = this.#options;
    const wasComplete = isFleetComplete();
    try {
      return await fetch();
    } catch (error) {
      const isSelected = this.selected().some((version) => version.cid.equals(cid));
      if (error instanceof FetchStalledError && isSelected && wasComplete && isFleetComplete())
        dropOldest(this.#lost.set(cid.toString(), true), MAX_LOST);
      throw error;
    }
  }

  /** Blocks that must not be deleted now, since they are being read. */
  inUse(): readonly string[] {
    return [...this.#reading].flat();
  }

  /** Forgets models that have left the charter. */
  prune(): void {
    const uids = this.#uids();
    for (const uid of this.#newest.keys()) if (!uids.includes(uid)) this.#newest.delete(uid);
    for (const uid of this.#chosen.keys()) if (!uids.includes(uid)) this.#chosen.delete(uid);
  }

  /** Versions that are known by a certificate or named in the charter, newest first. Nobody waits for a manifest that is gone. */
  certified(uid: string): readonly CertifiedVersion[] {
    const proven = this.#options.certificates.list(uid);
    const vouchedFor = this.#model(uid)?.certified;
    const isNewer = vouchedFor !== undefined && vouchedFor.age > (proven[0]?.age ?? -1);
    return [...(isNewer ? [vouchedFor] : []), ...proven].flatMap(({ version, age }) => {
      const cid = parseBlockCid(version);
      if (cid === undefined) return [];
      const isGone = this.#options.isGone?.(cid) === true && this.#options.holdings.get(cid) === undefined;
      return isGone ? [] : [{ cid, model: uid, age }];
    });
  }

  /** Whether this volume has yet to learn which version the owner's validators have chosen. The newest must not answer in its place. */
  #awaitsChoice({ uid, spec }: CharterModel): boolean {
    return isJudgedLocally(spec) && this.best(uid) === undefined && this.approved(uid) === undefined;
  }

  /** The version that was the best by the owner's rows when this process last ran, if it is still here. A later holder has no certificate of it. */
  #chosenBefore(uid: string): Best | undefined {
    const best = chosenOf(this.#options.history.of(uid).run?.best);
    if (best === undefined) return undefined;
    return this.#options.store.has(best.cid) || this.certified(uid).some(({ cid }) => cid.equals(best.cid))
      ? best
      : undefined;
  }

  #earlier(uid: string): readonly EarlierVersion[] {
    const own = this.#options.history.of(uid).earlier.map(({ cid, age }) => [cid, age] as const);
    const named = this.#model(uid)?.history?.earlier.map(({ version, age }) => [version, age] as const) ?? [];
    return [...new Map([...own, ...named])].flatMap(([text, age], position) => {
      const cid = parseBlockCid(text);
      return cid === undefined ? [] : [{ cid, model: uid, age, position }];
    });
  }

  /** The versions with a role that are never given up. */
  #needed(uid: string): readonly CID[] {
    const { spec, rollback } = this.#model(uid) ?? {};
    const points = rollback?.points.map(({ version = '' }) => parseBlockCid(version)) ?? [];
    const resumeFrom = spec?.learning.resumeFrom;
    const named = [spec && pinnedCidOf(spec), resumeFrom === undefined ? undefined : parseBlockCid(resumeFrom)];
    // Without a spec, it is not known who chooses the best one.
    if (spec === undefined) named.push(this.#chosenBefore(uid)?.cid);
    return [this.best(uid)?.cid, ...named, this.approved(uid)?.cid, ...points].filter((cid) => cid !== undefined);
  }

  #model(uid: string): CharterModel | undefined {
    return this.#options.charter()?.models.find((model) => model.uid === uid);
  }

  #uids(): readonly string[] {
    const { models = [], unreadable = [] } = this.#options.charter() ?? {};
    return [...[...models, ...unreadable].map(({ uid }) => uid), ...keptModelsOf(this.#options.charter())];
  }
}

function chosenOf(version: { readonly cid: string; readonly age: number } | undefined): Best | undefined {
  const cid = version && parseBlockCid(version.cid);
  return version && cid && { cid, age: version.age, updates: version.age };
}

function pinnedCidOf(spec: CharterModel['spec']): CID | undefined {
  const policy = servingPolicyOf(spec);
  return policy.kind === 'pinned' ? parseBlockCid(policy.cid) : undefined;
}
