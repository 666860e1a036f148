import type { CID } from 'multiformats/cid';
import { z } from 'zod';
import type { Log } from '../../lib/base/index.ts';
import { decodeChecked, encode, MalformedError } from '../../lib/codec/index.ts';
import { type Disk, inBlocks, readIfThere, replaceFile } from '../../lib/disk/index.ts';
import { type ChunkFetcher, type ChunkStore, type Holdings, parseBlockCid } from '../../network/chunks/index.ts';
import { type Charter, cidText, count } from '../../network/membership/index.ts';
import type { CertifiedVersion } from '../replicas/replicas.ts';
import { isChecked } from './answer-checks.ts';

/** An undecided accusation is tried for about as long. */
export const RETIRED_MS = 60 * 60_000;
/** Half of the versions that release 0.3.0 lets a peer follow. */
export const MAX_RETIRED = 128;
const MAX_VOLUME_SHARE = 0.1;

const FILE = { what: 'the list of retired versions', maxBytes: 64 * 1024 } as const;
const fileSchema = z.array(z.object({ cid: cidText, since: count })).max(MAX_RETIRED);

interface Retired extends CertifiedVersion {
  /** Unix ms. */
  readonly since: number;
  readonly blocks: readonly string[];
  /** Of the whole version, since a check fetches the chunks that are not here. */
  readonly bytes: number;
}

export interface RetiredVersionsOptions {
  readonly charter: () => Pick<Charter, 'models'> | undefined;
  /** The versions that `versions.keep` keeps, and the best and pinned ones. */
  readonly kept: () => readonly CertifiedVersion[];
  readonly store: Pick<ChunkStore, 'check' | 'sizeOf'>;
  readonly holdings: Pick<Holdings, 'get' | 'follow'>;
  readonly fetcher: Pick<ChunkFetcher, 'manifest'>;
  /** In bytes: the size of the volume, and how much more chunks may take. */
  readonly space: () => { readonly capacity: number; readonly free: number };
  readonly disk: Disk;
  readonly file: string;
  /** Unix ms. */
  readonly now: () => number;
  readonly log: Log;
}

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

/**
 * Certified versions that are no longer served, and stay for a while so that a forged answer can still be proven. A forger does not
 * say what it has signed, so all versions of a model with checked answers count.
 *
 * Guarantees: they take at most a tenth of the volume, and no more than they leave free. The model that has most gives way first.
 */
export class RetiredVersions {
  readonly #options: RetiredVersionsOptions;
  #current: readonly CertifiedVersion[] = [];
  /** The earliest first. */
  #retired: readonly Retired[] = [];
  #saved = encode([]);

  constructor(options: RetiredVersionsOptions) {
    this.#options = options;
  }

  /** Call it before any chunk is deleted. */
  async load(): Promise<void> {
    const { disk, file, store, holdings, fetcher, log } = this.#options;
    this.#saved = (await readIfThere(disk, file)) ?? this.#saved;
    try {
      for (const { cid: name, since } of decodeChecked(this.#saved, fileSchema, FILE)) {
        const cid = parseBlockCid(name);
        if (cid === undefined || !(await store.check(cid))) continue;
        holdings.follow(cid, await fetcher.manifest(cid, { sources: () => [] }));
        this.#retire(cid, since);
      }
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      log.warn({ err: error, file }, 'cannot read which versions were kept as proof; they are deleted');
    }
  }

  async save(): Promise<void> {
    const bytes = encode(this.#retired.map(({ cid, since }) => ({ cid: cid.toString(), since })));
    if (Buffer.compare(bytes, this.#saved) === 0) return;
    await replaceFile(this.#options.disk, this.#options.file, bytes);
    this.#saved = bytes;
  }

  list(uid: string): readonly CertifiedVersion[] {
    return this.#retired.filter(({ model }) => model === uid);
  }

  /** Blocks that must not be deleted now. */
  inUse(): readonly string[] {
    this.follow();
    return this.#retired.flatMap(({ blocks }) => blocks);
  }

  /** Retires the versions that have left the kept ones since the last call, and forgets those beyond the limits. */
  follow(): void {
    const { charter, kept } = this.#options;
    const checked = charter()?.models.filter(isChecked);
    if (checked === undefined) return;
    const uids = new Set(checked.map(({ uid }) => uid));
    const now = Math.floor(this.#options.now());
    const before = this.#current;
    this.#current = kept().filter(({ model }) => uids.has(model));
    const names = new Set(this.#current.map(({ cid }) => cid.toString()));
    for (const { cid } of before.toReversed()) if (!names.has(cid.toString())) this.#retire(cid, now);
    this.#retired = this.#fitting(
      this.#retired.filter(
        ({ cid, model, since }) => uids.has(model) && !names.has(cid.toString()) && now - since < RETIRED_MS,
      ),
    );
  }

  #retire(cid: CID, since: number): void {
    const { holdings, store } = this.#options;
    const manifest = holdings.get(cid)?.manifest;
    if (manifest === undefined) return;
    const { model, age, chunks, chunkBytes } = manifest;
    const bytes =
      inBlocks(store.sizeOf(cid.toString())) + chunks.length * inBlocks(Math.min(chunkBytes, manifest.bytes));
    this.#retired = [...this.#retired, { cid, model, age, since, blocks: [cid, ...chunks].map(String), bytes }];
  }

  #fitting(all: readonly Retired[]): readonly Retired[] {
    if (all.length === 0) return all;
    const { store, space } = this.#options;
    const { capacity, free } = space();
    const held = sum([...new Set(all.flatMap(({ blocks }) => blocks))].map((name) => store.sizeOf(name)));
    const maxBytes = Math.max(0, Math.min(MAX_VOLUME_SHARE * capacity, (free + held) / 2));
    const fitting = trimmed(all, maxBytes, ({ bytes }) => bytes);
    return trimmed(fitting, MAX_RETIRED, () => 1);
  }
}

/** Removes the earliest version of the model with the largest total, until all together have at most `max`. */
function trimmed(all: readonly Retired[], max: number, sizeOf: (version: Retired) => number): readonly Retired[] {
  const total = (some: readonly Retired[]): number => sum(some.map(sizeOf));
  if (total(all) <= max) return all;
  const [largest] = [...Map.groupBy(all, ({ model }) => model).values()].sort((a, b) => total(b) - total(a));
  const rest = all.filter((version) => version !== largest?.[0]);
  return trimmed(rest, max, sizeOf);
}
