/** Remembers the tokens of viewers who have signed in, so that browsers never keep them. */
import { randomBytes } from 'node:crypto';

/** Maximum time until a viewer has to sign in again. ms */
const MAX_SESSION_MS = 12 * 3_600_000;
const MAX_SESSIONS = 500;

export class Sessions {
  readonly #now: () => number;
  /** By their secret ids, the oldest first. */
  readonly #sessions = new Map<string, { readonly token: string; readonly until: number }>();

  /** @param now monotonic. ms */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** Begins a session. Drops expired sessions, and the oldest one if there are too many. @returns its id */
  begin(token: string): string {
    for (const [old, { until }] of this.#sessions) {
      if (until > this.#now() && this.#sessions.size < MAX_SESSIONS) break;
      this.#sessions.delete(old);
    }
    const id = randomBytes(24).toString('base64url');
    this.#sessions.set(id, { token, until: this.#now() + MAX_SESSION_MS });
    return id;
  }

  /** Undefined if there is no such session any more. */
  tokenOf(id: string): string | undefined {
    const session = this.#sessions.get(id);
    if (session !== undefined && session.until > this.#now()) return session.token;
    this.#sessions.delete(id);
    return undefined;
  }

  end(id: string): void {
    this.#sessions.delete(id);
  }
}
