import { StageError } from '../../pipeline/index.ts';

/** A session without a call for this long may be removed. Its driver can replay it. */
const IDLE_MS = 60_000;
const MAX_SESSIONS = 256;
const MAX_SESSIONS_OF_DRIVER = 64;

export interface SessionKey {
  readonly driver: string;
  readonly session: number;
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
  readonly #open = new Map<string, { readonly driver: string; readonly state: Session; usedAt: number }>();

  /** @param now monotonic milliseconds */
  constructor(now: () => number) {
    this.#now = now;
  }

  get size(): number {
    return this.#open.size;
  }

  /** @throws StageError */
  add(key: SessionKey, state: Session): void {
    this.delete(key);
    this.expire();
    if (state.bytes > this.maxBytes) {
      throw new StageError(
        'too-large',
        `It needs ${mebibytes(state.bytes)}, and the holder has ${mebibytes(this.maxBytes)} for sessions. Use fewer tokens, or raise resources.requests.memory and resources.limits.memory of the validators.`,
      );
    }
    const all = [...this.#open.values()];
    const bytes = all.reduce((sum, one) => sum + one.state.bytes, state.bytes);
    const ofDriver = all.filter(({ driver }) => driver === key.driver).length;
    if (bytes > this.maxBytes || all.length >= MAX_SESSIONS || ofDriver >= MAX_SESSIONS_OF_DRIVER)
      throw new StageError('busy', 'The holder has no room for another session.');
    this.#open.set(textOf(key), { driver: key.driver, state, usedAt: this.#now() });
  }

  /** @throws StageError */
  use(key: SessionKey): Session {
    const found = this.#open.get(textOf(key));
    if (found === undefined) throw new StageError('no-session', 'The session has expired.');
    found.usedAt = this.#now();
    return found.state;
  }

  delete(key: SessionKey): void {
    this.#open.delete(textOf(key));
  }

  expire(): void {
    for (const [key, { usedAt }] of this.#open) if (this.#now() - usedAt > IDLE_MS) this.#open.delete(key);
  }
}
