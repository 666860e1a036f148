import type { CID } from 'multiformats/cid';
import type { Logger } from 'pino';
import { MalformedError, unlessMalformed } from '../../lib/codec/index.ts';
import {
  type ChunkFetcher,
  type ChunkStore,
  decodeManifest,
  FetchStalledError,
  type Holdings,
  type Manifest,
  versionOfDigest,
} from '../../network/chunks/index.ts';
import { type Charter, type CharterJob, wireName } from '../../network/membership/index.ts';

/** Earlier versions of a result whose manifests stay, if they are still here when it is attested. */
const MAX_PARENTS = 16;
/** Time limit of a fetch. What has arrived stays for the next one. */
const FETCH_TIMEOUT_MS = 20_000;

/** The attested version of a job. */
export interface Result {
  readonly cid: CID;
  readonly manifest: Manifest;
  /** Index of each chunk, by its CID. */
  readonly chunks: ReadonlyMap<string, number>;
  /** CIDs of the manifests of earlier versions. */
  readonly parents: readonly string[];
}

export interface KeptResultsOptions {
  readonly charter: () => Charter | undefined;
  readonly store: Pick<ChunkStore, 'get' | 'has'>;
  readonly holdings: Pick<Holdings, 'follow'>;
  readonly fetcher: Pick<ChunkFetcher, 'fetch' | 'manifest'>;
  /** Connected validators. */
  readonly peers: () => readonly string[];
  readonly log: Logger;
}

/**
 * Keeps the results of the charter's jobs, also after their models have left it. Each validator keeps all chunks of them, since any may
 * be dialed by a buyer or hold a result for pay, and the proof of a piece needs all bytes.
 */
export class KeptResults {
  readonly #options: KeptResultsOptions;
  /** By the digest on the chain. */
  readonly #known = new Map<string, Result | 'unusable'>();

  constructor(options: KeptResultsOptions) {
    this.#options = options;
  }

  /** Blocks that must not be deleted. Undefined until the manifests on the volume have been read. */
  inUse(): readonly string[] | undefined {
    const blocks: (readonly string[])[] = [];
    for (const { result } of this.#jobs()) {
      if (result === undefined) continue;
      const [known, cid] = [this.#known.get(result.version), versionOfDigest(result.version)];
      if (known === undefined && this.#options.store.has(cid)) return undefined;
      blocks.push([cid.toString()], typeof known === 'object' ? [...known.chunks.keys(), ...known.parents] : []);
    }
    return blocks.flat();
  }

  /** Fetches what is missing of all results. @throws VolumeFullError */
  async sync(signal: AbortSignal): Promise<void> {
    const jobs = this.#jobs();
    for (const digest of this.#known.keys())
      if (!jobs.some(({ result }) => result?.version === digest)) this.#known.delete(digest);
    const fetches = await Promise.allSettled(jobs.map((job) => this.#complete(job, signal)));
    for (const fetch of fetches) if (fetch.status === 'rejected' && !signal.aborted) throw fetch.reason;
  }

  /**
   * The result of a job, whose manifest is fetched if needed. Undefined if it has none, or if that is no version of the job's model.
   * @throws FetchStalledError, VolumeFullError, or the signal's reason
   */
  async of(job: CharterJob, signal: AbortSignal): Promise<Result | undefined> {
    const digest = job.result?.version;
    if (digest === undefined) return undefined;
    const known = this.#known.get(digest) ?? (await this.#read(job, versionOfDigest(digest), signal));
    this.#known.set(digest, known);
    return known === 'unusable' || known.manifest.model !== (job.model ?? known.manifest.model) ? undefined : known;
  }

  /** A chunk of a result, from a peer if it is not here. @throws as {@link KeptResults.of} */
  async chunk({ cid: version }: Result, cid: CID, index: number, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const { store, fetcher, peers: sources } = this.#options;
    const here = await store.get(cid);
    if (here !== undefined || sources().length === 0) return here;
    await fetcher.fetch(version, { chunks: [index], sources, signal });
    return store.get(cid);
  }

  async #complete(job: CharterJob, until: AbortSignal): Promise<void> {
    const { store, holdings, fetcher, peers: sources, log } = this.#options;
    const signal = AbortSignal.any([until, AbortSignal.timeout(FETCH_TIMEOUT_MS)]);
    try {
      const result = await this.of(job, signal);
      if (result === undefined) return;
      // Peers get chunks only of versions that are followed.
      holdings.follow(result.cid, result.manifest);
      const isWhole = store.has(result.cid) && result.manifest.chunks.every((chunk) => store.has(chunk));
      if (!isWhole) await fetcher.fetch(result.cid, { chunks: 'all', sources, signal });
    } catch (error) {
      if (!(error instanceof FetchStalledError) && !signal.aborted) throw error;
      if (!until.aborted) log.warn({ job: job.id }, 'no connected validator sends the result of a job; trying again');
    }
  }

  async #read(job: CharterJob, cid: CID, signal: AbortSignal): Promise<Result | 'unusable'> {
    const { charter, fetcher, peers: sources, log } = this.#options;
    try {
      const manifest = await fetcher.manifest(cid, { sources, signal });
      const now = charter();
      if (now === undefined || manifest.network !== wireName(now))
        throw new MalformedError('a result', 'it belongs to another network');
      const chunks = new Map(manifest.chunks.map((chunk, index) => [chunk.toString(), index]));
      return { cid, manifest, chunks, parents: await this.#parentsOf(manifest) };
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      log.warn({ job: job.id, version: cid.toString(), reason: error.message }, 'the result of a job is not kept');
      return 'unusable';
    }
  }

  /** A proposer can name any block as the parent, so each must be a version of the same model. */
  async #parentsOf({ parent, model, network }: Manifest): Promise<readonly string[]> {
    const parents: string[] = [];
    for (let cid = parent; cid !== undefined && parents.length < MAX_PARENTS; ) {
      const block = await this.#options.store.get(cid);
      const manifest = block && unlessMalformed(() => decodeManifest(block));
      if (manifest?.model !== model || manifest.network !== network) break;
      parents.push(cid.toString());
      cid = manifest.parent;
    }
    return parents;
  }

  #jobs(): readonly CharterJob[] {
    return this.#options.charter()?.chain?.work ?? [];
  }
}
