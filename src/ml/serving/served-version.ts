import type { ServingPolicy } from '../../api/index.ts';
import type { LoadedVersions } from './loaded-versions.ts';
import type { VersionId } from './types.ts';

type Versions = Pick<LoadedVersions, 'get' | 'wasLoaded' | 'isLoading' | 'failure' | 'drop'>;

/**
 * Follows the version that a model's policy selects. A version becomes the current one only when it has been loaded, and stays so while it
 * is unloaded for being idle, or evicted. See ADR 98.
 */
export class ServedVersion {
  readonly #versions: Versions;
  #current: VersionId | undefined;
  #next: VersionId | undefined;

  constructor(versions: Versions) {
    this.#versions = versions;
  }

  /** The version that answers requests without a version. */
  get current(): VersionId | undefined {
    return this.#current;
  }

  /** The version that replaces it once it is loaded. */
  get next(): VersionId | undefined {
    return this.#next;
  }

  /** @param wanted the version that the policy selects now */
  follow(policy: ServingPolicy['kind'], wanted: VersionId | undefined, isStored: (cid: string) => boolean): void {
    const versions = this.#versions;
    if (policy === 'latest') {
      this.#switchTo(undefined);
      return;
    }
    // A pin is a rollback: the version that it replaces must not answer any longer. It stays loaded, which keeps its base loaded too.
    if (policy === 'pinned' && this.#current?.cid !== wanted?.cid) this.#current = undefined;
    if (policy === 'pinned' && this.#next?.cid !== wanted?.cid) this.#next = undefined;
    this.#takeNextIfLoaded();
    const cid = this.#current?.cid;
    const isUnloaded = cid !== undefined && versions.get(cid) === undefined;
    if (isUnloaded && (versions.failure(cid) !== undefined || (cid !== wanted?.cid && !isStored(cid))))
      this.#current = undefined;
    // A load is finished first. Otherwise, no version would ever answer if they follow each other faster than they are loaded.
    if (this.#next !== undefined && versions.isLoading(this.#next.cid)) return;
    this.#next = wanted?.cid === this.#current?.cid ? undefined : wanted;
    this.#takeNextIfLoaded();
  }

  /** Stops a version from answering at once, without waiting for the next one to be loaded. */
  withdraw(isWithdrawn: (version: VersionId) => boolean): void {
    if (this.#current !== undefined && isWithdrawn(this.#current)) this.#current = undefined;
    if (this.#next !== undefined && isWithdrawn(this.#next)) this.#next = undefined;
  }

  /** Makes the served version prove again that it can be loaded. */
  forget(): void {
    this.#current = undefined;
    this.#next = undefined;
  }

  #takeNextIfLoaded(): void {
    if (this.#next !== undefined && this.#versions.wasLoaded(this.#next.cid)) this.#switchTo(this.#next);
  }

  #switchTo(version: VersionId | undefined): void {
    const previous = this.#current?.cid;
    this.#current = version;
    this.#next = undefined;
    if (previous !== version?.cid) this.#versions.drop((cid) => cid === previous);
  }
}
