import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '../../test/e2e/cluster.ts';
import { type Census, copies, takeCensus, type Volume } from './list-chunks.ts';

const EVERY_MS = 2_000;

/** Counts the copies of all chunks every two seconds. */
export class Watch {
  /** Fewest copies that any chunk had at any time. */
  least = Number.POSITIVE_INFINITY;
  /** Bytes of chunks that were written. */
  moved = 0;
  /** Number of measurements. */
  polls = 0;
  readonly #cluster: Cluster;
  readonly #machines: readonly string[];
  readonly #progress: (line: string) => void;
  #chunks: readonly string[];
  readonly #before = new Map<string, Volume>();
  readonly #stop = new AbortController();
  #running: Promise<void> | undefined;
  #failure: unknown;

  constructor(
    cluster: Cluster,
    machines: readonly string[],
    chunks: readonly string[],
    progress: (line: string) => void,
  ) {
    this.#cluster = cluster;
    this.#machines = machines;
    this.#chunks = chunks;
    this.#progress = progress;
  }

  /** Switches to the chunks of another version. */
  follow(chunks: readonly string[]): void {
    this.#chunks = chunks;
    this.least = Number.POSITIVE_INFINITY;
  }

  /** @param first the state before the failure */
  start(first: Census): void {
    this.#take(first);
    this.#running = this.#run();
  }

  /** Stops counting. Rejects if a measurement failed. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#running;
    if (this.polls < 2) throw this.#failure ?? new Error('the copies were not counted');
  }

  async #run(): Promise<void> {
    while (!this.#stop.signal.aborted) {
      const census = await takeCensus(this.#cluster, this.#machines).catch((error: unknown) => {
        this.#failure = error; // retry if the API server is temporarily slow
      });
      if (census !== undefined) this.#take(census);
      await sleep(EVERY_MS, undefined, { signal: this.#stop.signal }).catch(() => undefined);
    }
  }

  #take(census: Census): void {
    this.polls += 1;
    const now = copies(this.#chunks, census);
    const least = Math.min(...now);
    if (least < this.least) {
      this.least = least;
      const held = census.volumes.map((volume) => {
        const chunks = this.#chunks.filter((cid) => volume.blocks.has(cid)).length;
        return `${volume.validator} ${chunks}${census.live.has(volume.validator) ? '' : ' (not ready)'}`;
      });
      this.#progress(
        `  ${now.filter((count) => count === least).length} chunks have ${least} live copies; ${held.join(', ')}`,
      );
    }
    for (const volume of census.volumes) {
      const before = this.#before.get(volume.folder);
      // The folder of a new volume appears with its first block.
      const known = before?.blocks ?? (this.polls === 1 ? volume.blocks : undefined);
      for (const cid of this.#chunks) {
        const file = volume.blocks.get(cid);
        if (file !== undefined && known?.get(cid)?.inode !== file.inode) this.moved += file.bytes;
      }
      this.#before.set(volume.folder, volume);
    }
  }
}
