import type { CID } from 'multiformats/cid';
import { MalformedError } from '../../../../lib/codec/index.ts';
import type { EmbeddingPart, EmbeddingWork } from '../../../../ml/learning/index.ts';
import { setOf } from '../../../volume/embedding-store.ts';
import type { World } from '../../../world.ts';
import type { EmbeddingPeers } from './embedding-peers.ts';

const second = 1000;
/** Pause between two questions to the others while this validator waits for them. */
const POLL_MS = second / 2;
/** While it has work, it asks again after this time, but for at most this share of its time: peers that are down answer slowly. */
const OFFER_MS = 5 * second;
const OFFER_SHARE = 0.1;
/** A validator is waited for as long as it has begun or offered a new part within this time, */
export const PATIENCE_MS = 20 * second;
/** or within this multiple of the time that the slowest part has taken here. */
const PATIENCE_PARTS = 3;
/** Providers in the DHT that are asked besides the validators that parts are assigned to. */
const MAX_PROVIDERS = 8;

export interface PartExchangeOptions extends Pick<World, 'monotonic' | 'sleep'> {
  readonly self: string;
  /** All validators, in the same order on each. */
  readonly validators: () => readonly string[];
  readonly peers: EmbeddingPeers;
  /** Whether a part is on the volume. Another model with the same data may have put it there. */
  readonly has: (key: string) => Promise<boolean>;
  /** A peer has sent something that no honest one sends. */
  readonly onWrong: (peer: string, why: string) => void;
  readonly signal: AbortSignal;
}

/** What a peer has. */
interface Offer {
  readonly blocks: readonly (CID | null)[];
  /** The most parts that it has ever offered, and when that number has grown last. */
  readonly count: number;
  readonly grownAt: number;
}

/**
 * Divides the embedding of shared data among the validators: part i is assigned to validator i modulo their number. A part is fetched
 * if any validator has it, and computed here if it is assigned to this one, or to one that lies or does not advance.
 */
export class PartExchange {
  readonly #parts: readonly EmbeddingPart[];
  readonly #set: string;
  readonly #options: PartExchangeOptions;
  readonly #offers = new Map<string, Offer>();
  /** Peers that are neither asked nor waited for any more. */
  readonly #avoided = new Set<string>();
  readonly #begunAt: number;
  #missing: readonly number[];
  #providers: readonly string[] = [];
  #askAt = Number.NEGATIVE_INFINITY;
  #foundAt = Number.NEGATIVE_INFINITY;
  #computingSince: number | undefined;
  #slowestMs = 0;
  #sender: string | undefined;

  constructor(parts: readonly EmbeddingPart[], options: PartExchangeOptions) {
    this.#parts = parts;
    this.#set = setOf(parts.map(({ key }) => key));
    this.#options = options;
    this.#missing = [...parts.keys()];
    this.#begunAt = options.monotonic();
  }

  /** See EmbeddingKeeper.next. Rejects when it is aborted. */
  async next(mayWait: boolean): Promise<EmbeddingWork | undefined> {
    const { self, monotonic, sleep, signal } = this.#options;
    this.#slowestMs = Math.max(this.#slowestMs, monotonic() - (this.#computingSince ?? Number.POSITIVE_INFINITY));
    this.#computingSince = undefined;
    for (let isFresh = false; ; ) {
      signal.throwIfAborted();
      await this.#dropKept();
      if (this.#missing.length === 0) return undefined;
      if (monotonic() >= this.#askAt) isFresh = await this.#ask();
      const assignee = this.#assignees();
      const mine = this.#missing.find((index) => assignee(index) === self && this.#holderOf(index) === undefined);
      if (mine !== undefined) return this.#compute(mine);
      const offered = this.#missing.find((index) => this.#holderOf(index) !== undefined);
      if (offered !== undefined) {
        const received = await this.#fetch(offered);
        if (received !== undefined) return { index: offered, missing: this.#missing.length, received };
      } else if (!mayWait) return undefined;
      else if (!isFresh) isFresh = await this.#ask();
      else {
        const late = this.#takenOver(assignee);
        if (late !== undefined) return this.#compute(late);
        await sleep(POLL_MS, signal);
        isFresh = false;
      }
    }
  }

  /** See EmbeddingKeeper.refuse. */
  refuse(): void {
    if (this.#sender !== undefined) this.#blame(this.#sender, 'they are not those of the rows');
  }

  async #dropKept(): Promise<void> {
    const missing: number[] = [];
    for (const index of this.#missing)
      if (!(await this.#options.has(this.#parts[index]?.key ?? ''))) missing.push(index);
    this.#missing = missing;
  }

  #assignees(): (index: number) => string {
    const { validators, self } = this.#options;
    const all = validators();
    return (index) => all[index % all.length] ?? self;
  }

  #holderOf(index: number): string | undefined {
    for (const [peer, { blocks }] of this.#offers) if (blocks[index]) return peer;
    return undefined;
  }

  #compute(index: number): EmbeddingWork {
    this.#computingSince = this.#options.monotonic();
    return { index, missing: this.#missing.length };
  }

  /** A part that is not expected any more. Validators begin at different ones, so that they divide these too. */
  #takenOver(assignee: (index: number) => string): number | undefined {
    const { self, validators, monotonic } = this.#options;
    const patience = Math.max(PATIENCE_MS, PATIENCE_PARTS * this.#slowestMs);
    const isLate = (peer: string): boolean =>
      this.#avoided.has(peer) || monotonic() - (this.#offers.get(peer)?.grownAt ?? this.#begunAt) > patience;
    const late = this.#missing.filter((index) => isLate(assignee(index)));
    const all = validators();
    const start = (this.#parts.length * all.indexOf(self)) / all.length;
    return late.find((index) => index >= start) ?? late[0];
  }

  /** Asks the providers, and the validators whose parts are missing, what they have. */
  async #ask(): Promise<true> {
    const { self, validators, peers, monotonic, signal } = this.#options;
    const begun = monotonic();
    if (validators().length > 1 && begun - this.#foundAt >= OFFER_MS) {
      this.#providers = await peers.providers(this.#set, signal);
      this.#foundAt = monotonic();
    }
    const isUseful = (peer: string): boolean => peer !== self && !this.#avoided.has(peer);
    const providers = this.#providers.filter(isUseful).slice(0, MAX_PROVIDERS);
    const asked = new Set([...this.#missing.map(this.#assignees()).filter(isUseful), ...providers]);
    await Promise.all(
      [...asked].map(async (peer) => {
        const blocks = await this.#checked(peer, peers.offer(peer, this.#set, this.#parts.length, signal));
        if (blocks === undefined) return;
        const { count: before = 0, grownAt = this.#begunAt } = this.#offers.get(peer) ?? {};
        const count = blocks.slice(0, this.#parts.length).filter((cid) => cid !== null).length;
        this.#offers.set(peer, {
          blocks,
          count: Math.max(count, before),
          grownAt: count > before ? monotonic() : grownAt,
        });
      }),
    );
    this.#askAt = monotonic() + Math.max(OFFER_MS, (monotonic() - begun) / OFFER_SHARE);
    return true;
  }

  /** A peer that does not send what it has offered is avoided from then on. */
  async #fetch(index: number): Promise<Uint8Array | undefined> {
    const { peers, signal } = this.#options;
    const peer = this.#holderOf(index) ?? '';
    const cid = this.#offers.get(peer)?.blocks[index];
    const bytes = cid ? await this.#checked(peer, peers.block(peer, cid, signal)) : undefined;
    this.#sender = peer;
    if (bytes === undefined) this.#avoid(peer);
    else if (bytes.length === this.#parts[index]?.bytes) return bytes;
    else this.#blame(peer, `a part has ${bytes.length} bytes`);
    return undefined;
  }

  async #checked<T>(peer: string, answer: Promise<T>): Promise<T | undefined> {
    try {
      return await answer;
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      this.#blame(peer, error.message);
      return undefined;
    }
  }

  #blame(peer: string, why: string): void {
    this.#avoid(peer);
    this.#options.onWrong(peer, why);
  }

  #avoid(peer: string): void {
    this.#avoided.add(peer);
    this.#offers.delete(peer);
  }
}
