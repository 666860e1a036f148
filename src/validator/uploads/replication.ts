import { CID } from 'multiformats/cid';
import type { Logger } from 'pino';
import { backoffMs, oneAtATime, shuffled, toError } from '../../lib/base/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import { blockSource, DATA_PROTOCOL, fetchFromPeer, isMisbehaviour } from '../../network/chunks/index.ts';
import type { Requester } from '../../network/protocol/index.ts';
import type { World } from '../world.ts';
import type { UploadStore } from './upload-store.ts';
import type { WantedUpload } from './wanted.ts';

const PARALLEL_REQUESTS = 4;
/** Data that nobody has sent must not make all validators ask all others. */
const PEERS_PER_ROUND = 4;
const PAUSE_MS = 100;
const MAX_PAUSE_MS = 2000;

export interface ReplicationOptions extends Pick<World, 'sleep' | 'random'> {
  readonly store: UploadStore;
  readonly network: Requester;
  /** The connected peers that may have such an upload. */
  readonly sources: (from: Exclude<WantedUpload['from'], 'client'>) => readonly string[];
  readonly log: Logger;
}

/** Fetches the missing blocks of wanted uploads from peers. That replicates new data, and repairs damaged ones. */
export class Replication {
  readonly #options: ReplicationOptions;
  readonly #running = new Map<string, Promise<void>>();
  readonly #failures = new Map<string, Error>();
  /** Uploads take turns at each peer. It would refuse more requests as busy, and lose reputation for that. */
  readonly #turns = new Map<string, ReturnType<typeof oneAtATime>>();
  readonly #stop = new AbortController();

  constructor(options: ReplicationOptions) {
    this.#options = options;
  }

  /** Begins to complete each upload that is not whole. */
  check(): void {
    const { store } = this.#options;
    for (const { cid } of store.wanted) {
      if (this.#running.has(cid) || store.isWhole(cid)) continue;
      const running = this.#complete(cid).finally(() => this.#running.delete(cid));
      this.#running.set(cid, running);
    }
  }

  /** Why blocks could not be stored in the last round. */
  failure(upload: string): Error | undefined {
    return this.#failures.get(upload);
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await Promise.all(this.#running.values());
  }

  /** Never rejects. */
  async #complete(upload: string): Promise<void> {
    const { store, sleep } = this.#options;
    const { signal } = this.#stop;
    for (let idle = 0; !signal.aborted && store.isWanted(upload) && !store.isWhole(upload); idle++) {
      const before = store.progress(upload).bytes;
      await this.#round(upload).then(
        () => this.#failures.delete(upload),
        (error: unknown) => this.#failures.set(upload, toError(error)),
      );
      if (store.progress(upload).bytes > before) idle = 0;
      await sleep(backoffMs(idle, PAUSE_MS, MAX_PAUSE_MS), signal).catch(() => undefined);
    }
    this.#failures.delete(upload);
  }

  async #round(upload: string): Promise<void> {
    const { store, sources, random } = this.#options;
    await store.manifest(upload);
    await store.reserve(upload);
    const all = store.wanted.flatMap(({ cid, from }) => (cid === upload && from !== 'client' ? sources(from) : []));
    const chosen = shuffled([...new Set(all)], random);
    for (const peer of chosen.slice(0, PEERS_PER_ROUND)) await this.#fetchAll(upload, peer);
  }

  /** Blocks arrive in order, so a peer that lacks one hardly has those after it. */
  async #fetchAll(upload: string, peer: string): Promise<void> {
    const { store } = this.#options;
    const inTurn = this.#turns.get(peer) ?? oneAtATime();
    this.#turns.set(peer, inTurn);
    for (let count = 1; ; count = PARALLEL_REQUESTS) {
      const names = store.missing(upload).slice(0, count);
      if (names.length === 0) return;
      const results = await inTurn(() => Promise.allSettled(names.map((name) => this.#fetch(upload, name, peer))));
      for (const result of results) {
        if (result.status === 'rejected') throw result.reason;
        if (!result.value) return;
      }
    }
  }

  /** Whether the peer has sent the block. Rejects if it cannot be stored. */
  async #fetch(upload: string, name: string, peer: string): Promise<boolean> {
    const { store, network, log } = this.#options;
    const source = blockSource(network, DATA_PROTOCOL, `block ${name}`);
    const fetched = await fetchFromPeer(source, peer, { cid: CID.parse(name) }, { signal: this.#stop.signal });
    if (fetched.kind !== 'verified') {
      const why = fetched.error.message;
      if (isMisbehaviour(fetched.kind)) log.warn({ peer, why }, 'a peer has sent wrong data');
      if (fetched.kind === 'unanswered') log.debug({ peer, why }, 'could not ask for data');
      return false;
    }
    try {
      await store.put(upload, name, fetched.bytes);
      return true;
    } catch (error) {
      // A block can match its CID, and still be no manifest or differ from the length in its manifest.
      if (!(error instanceof MalformedError)) throw error;
      log.warn({ peer, why: error.message }, 'a peer has sent wrong data');
      return false;
    }
  }
}
