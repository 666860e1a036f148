import { PAGE_TOKENS, type Page, type PagePool, pagesFor } from './page-pool.ts';
import type { SequenceCache } from './types.ts';

/** A sequence in the pages of a pool. Forks share their pages, and copy one before they write to it. */
export class PagedCache implements SequenceCache {
  readonly pool: PagePool;
  #pages: Page[] = [];
  #length = 0;

  constructor(pool: PagePool) {
    this.pool = pool;
  }

  get length(): number {
    return this.#length;
  }

  get bytes(): number {
    return this.#pages.reduce((sum, { users }) => sum + this.pool.pageBytes / users, 0);
  }

  /** Fills `slots` with the first row in the pool of each of its last tokens. */
  writeSlots(slots: Int32Array): void {
    for (let at = 0, token = this.#length - slots.length; at < slots.length; at++, token++) {
      const page = this.#pages[Math.floor(token / PAGE_TOKENS)]?.index ?? 0;
      slots[at] = page * this.pool.blocks * PAGE_TOKENS + (token % PAGE_TOKENS);
    }
  }

  truncate(tokens: number): void {
    this.#length = Math.min(tokens, this.#length);
    this.pool.release(this.#pages.splice(pagesFor(this.#length)));
  }

  fork(tokens: number): PagedCache {
    const copy = new PagedCache(this.pool);
    copy.#length = Math.min(tokens, this.#length);
    copy.#pages = this.#pages.slice(0, pagesFor(copy.#length)).map((page) => this.pool.share(page));
    return copy;
  }

  free(): void {
    this.truncate(0);
  }

  /** @param token see PagePool.write */
  append(token: Float32Array): void {
    const at = Math.floor(this.#length / PAGE_TOKENS);
    const last = this.#pages[at];
    const page = last === undefined ? this.pool.take() : this.pool.own(last);
    this.#pages[at] = page;
    this.pool.write(page, this.#length % PAGE_TOKENS, token);
    this.#length += 1;
  }
}
