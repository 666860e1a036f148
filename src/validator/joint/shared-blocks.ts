import type { CID } from 'multiformats/cid';
import type { Holdings, Manifest } from '../../network/chunks/index.ts';
import { type Charter, jobOf } from '../../network/membership/index.ts';

export interface SharedBlocksOptions {
  readonly charter: () => Charter | undefined;
  readonly holdings: Pick<Holdings, 'get' | 'list' | 'listen'>;
  /** CIDs of the blocks with embeddings. */
  readonly embeddings: () => readonly string[];
}

/** Decides which blocks of the store other owners may get: the manifests and chunks of versions of the agreement's models and of jobs. */
export class SharedBlocks {
  readonly #options: SharedBlocksOptions;
  /** Chunks of versions that the owner has trained alone, for one charter. */
  #private: { readonly charter: Charter | undefined; readonly chunks: ReadonlySet<string> } | undefined;

  constructor(options: SharedBlocksOptions) {
    this.#options = options;
    const reset = (): void => {
      this.#private = undefined;
    };
    options.holdings.listen({ onFollow: reset, onUnfollow: reset });
  }

  isSharedVersion({ network, model }: Pick<Manifest, 'network' | 'model'>): boolean {
    const charter = this.#options.charter();
    if (network !== charter?.joint?.id) return false;
    // The result of a job is kept for longer than its model.
    return charter.models.some(({ uid }) => uid === model) || jobOf(charter, model) !== undefined;
  }

  isSharedManifest(cid: CID): boolean {
    const manifest = this.#options.holdings.get(cid)?.manifest;
    return manifest !== undefined && this.isSharedVersion(manifest);
  }

  /** Being in a shared version is not enough, since another owner can propose a manifest that lists any CID. */
  isSharedChunk(cid: CID, version: Manifest): boolean {
    const name = cid.toString();
    return (
      this.isSharedVersion(version) && !this.#privateChunks().has(name) && !this.#options.embeddings().includes(name)
    );
  }

  #privateChunks(): ReadonlySet<string> {
    const charter = this.#options.charter();
    if (this.#private !== undefined && this.#private.charter === charter) return this.#private.chunks;
    const bases = new Set(charter?.models.map(({ base }) => base?.cid));
    const chunks = this.#options.holdings
      .list()
      .filter(({ cid, manifest }) => !this.isSharedVersion(manifest) && !bases.has(cid.toString()))
      .flatMap(({ manifest }) => manifest.chunks.map(String));
    this.#private = { charter, chunks: new Set(chunks) };
    return this.#private.chunks;
  }
}
