import { StageError } from '../../pipeline/index.ts';

/** A session without a call for this long may be removed. Its driver can replay it. */
const IDLE_MS = 60_000;
const MAX_SESSIONS = 256;
const MAX_SESSIONS_OF_DRIVER = 64;

export interface SessionKey {
  readonly stage: string;
  readonly driver: string;
  readonly session: number;
}

const textOf = ({ stage, driver, session }: SessionKey): string => `${stage} ${driver} ${session}`;
const mebibytes = (bytes: number): string => `${Math.ceil(bytes / 2 ** 20)}Mi`;

/** The sessions of all stages of a validator, within limits of memory, number and time. */
export class Sessions<Session extends { readonly bytes: number }> {
  /** For all sessions together. */
  maxBytes = 0;
  readonly #now: () => number;
  readonly #open = new Map<string, SessionKey & { readonly state: Session; usedAt: number }>();

  /** @param now monotonic milliseconds */
  constructor(now: () => number) {
    this.#now = now;
  }

  countOf(stage: string): number {
    return [...this.#open.values()].filter((one) => one.stage === stage).length;
  }

  /** @throws StageError */
  add(key: SessionKey, state: Session): void {
    this.delete(key);
    this.expire();
    if (state.bytes > this.maxBytes) {
      throw new StageError(
        'too-large',
        `It needs ${mebibytes(state.bytes)}, and the holder has ${mebibytes(this.maxBytes)} for sessions. Use fewer tokens, or raise resources.limits.memory of the validators.`,
      );
    }
    const all = [...this.#open.values()];
    const bytes = all.reduce((sum, one) => sum + one.state.bytes, state.bytes);
    const ofDriver = all.filter(({ driver }) => driver === key.driver).length;
    if (bytes > this.maxBytes || all.length >= MAX_SESSIONS || ofDriver >= MAX_SESSIONS_OF_DRIVER)
      throw new StageError('busy', 'The holder has no room for another session.');
    const { stage, driver, session } = key;
    this.#open.set(textOf(key), { stage, driver, session, state, usedAt: this.#now() });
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

  deleteAll(stage: string): void {
    for (const one of this.#open.values()) if (one.stage === stage) this.delete(one);
  }

  expire(): void {
    for (const one of this.#open.values()) if (this.#now() - one.usedAt > IDLE_MS) this.delete(one);
  }
}
