import { MAX_TRAINING_CALL_MS, StageError } from '../../pipeline/index.ts';
import { PREFIX_IDLE_MS } from '../scheduler/prefix-cache.ts';

/** A session without a call for this long may be removed. Its driver can replay it. */
const IDLE_MS = 60_000;
/** A micro-batch also waits this many times as long as its forward pass took, since the later stages take their time too. */
const BACKWARD_PATIENCE = 20;
const MAX_SESSIONS = 256;
const MAX_SESSIONS_OF_DRIVER = 64;

export interface SessionKey {
  readonly driver: string;
  readonly session: number;
}

interface Entry<Session> {
  readonly driver: string;
  readonly state: Session;
  usedAt: number;
  idleMs?: number;
  /** It has ended, and gives way to any that is open. */
  isKept: boolean;
}

const textOf = ({ driver, session }: SessionKey): string => `${driver} ${session}`;
const mebibytes = (bytes: number): string => `${Math.ceil(bytes / 2 ** 20)}Mi`;

/**
 * The sessions of one stage, within limits of memory, number and time. Stages share no limit: sequences that had filled it in an early
 * stage would wait for each other in a later one.
 */
export class Sessions<Session extends { readonly bytes: number }> {
  maxBytes = 0;
  readonly #now: () => number;
  readonly #free: (state: Session) => void;
  /** Oldest first. */
  readonly #entries = new Map<string, Entry<Session>>();

  /** @param now monotonic milliseconds @param free gets each session that is removed or refused */
  constructor(now: () => number, free: (state: Session) => void) {
    this.#now = now;
    this.#free = free;
  }

  /** Without those that are only kept. */
  get size(): number {
    return this.#open().length;
  }

  /** @throws StageError */
  add(key: SessionKey, state: Session): void {
    this.delete(key);
    this.expire();
    const refusal = this.#refusal(key, state);
    if (refusal !== undefined) {
      this.#free(state);
      throw refusal;
    }
    this.#entries.set(textOf(key), { driver: key.driver, state, usedAt: this.#now(), isKept: false });
    this.#evict();
  }

  /** @throws StageError */
  use(key: SessionKey): Session {
    return this.#used(key).state;
  }

  /** Call it when the forward pass of a new session is done. */
  awaitBackward(key: SessionKey): void {
    const entry = this.#entries.get(textOf(key));
    if (entry === undefined) return;
    entry.idleMs = Math.min(MAX_TRAINING_CALL_MS, IDLE_MS + BACKWARD_PATIENCE * (this.#now() - entry.usedAt));
    entry.usedAt = this.#now();
  }

  /** Keeps a session that has ended, as long as there is room. @throws StageError */
  keep(key: SessionKey): void {
    this.#used(key).isKept = true;
  }

  delete(key: SessionKey): void {
    this.#remove(textOf(key));
  }

  clear(): void {
    for (const key of this.#entries.keys()) this.#remove(key);
  }

  expire(): void {
    for (const [key, { usedAt, isKept, idleMs = IDLE_MS }] of this.#entries)
      if (this.#now() - usedAt > (isKept ? PREFIX_IDLE_MS : idleMs)) this.#remove(key);
    this.#evict();
  }

  #refusal(key: SessionKey, { bytes }: Session): StageError | undefined {
    if (bytes > this.maxBytes) {
      return new StageError(
        'too-large',
        `It needs ${mebibytes(bytes)}, and the holder has ${mebibytes(this.maxBytes)} for sessions. Use fewer tokens, or raise resources.requests.memory and resources.limits.memory of the validators.`,
      );
    }
    const open = this.#open();
    const total = open.reduce((sum, { state }) => sum + state.bytes, bytes);
    const ofDriver = open.filter(({ driver }) => driver === key.driver).length;
    const isFull = total > this.maxBytes || open.length >= MAX_SESSIONS || ofDriver >= MAX_SESSIONS_OF_DRIVER;
    return isFull ? new StageError('busy', 'The holder has no room for another session.') : undefined;
  }

  #evict(): void {
    let bytes = [...this.#entries.values()].reduce((sum, { state }) => sum + state.bytes, 0);
    for (const [key, { state, isKept }] of this.#entries) {
      if (bytes <= this.maxBytes && this.#entries.size <= MAX_SESSIONS) return;
      if (!isKept) continue;
      bytes -= state.bytes;
      this.#remove(key);
    }
  }

  #open(): readonly Entry<Session>[] {
    return [...this.#entries.values()].filter(({ isKept }) => !isKept);
  }

  #used(key: SessionKey): Entry<Session> {
    const found = this.#entries.get(textOf(key));
    if (found === undefined) throw new StageError('no-session', 'The session has expired.');
    found.usedAt = this.#now();
    return found;
  }

  #remove(key: string): void {
    const found = this.#entries.get(key);
    this.#entries.delete(key);
    if (found !== undefined) this.#free(found.state);
  }
}
