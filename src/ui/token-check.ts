/** Checks tokens with the API server, and limits how often wrong ones are tried. */
import { createHash } from 'node:crypto';
import { type RateLimit, RateLimiter } from '../lib/base/index.ts';

export interface TokenCheckOptions {
  /** Whether the API server accepts a token. */
  readonly ask: (token: string, namespace: string) => Promise<boolean>;
  /** Monotonic. ms */
  readonly now: () => number;
}

/** refused: the token is wrong or has expired. busy: too many wrong tokens came from this address. */
export type Checked = 'accepted' | 'refused' | 'busy';

/** Where a token came from. */
export interface Source {
  /** Address of the connection. Behind an Ingress, it is the same for all viewers. */
  readonly peer: string;
  /** Address of the client, if the peer says that it is a proxy. The peer may have forged it. */
  readonly forwardedFor?: string | undefined;
}

interface Attempt {
  readonly source: Source | undefined;
  readonly until: number;
  readonly isRefused: boolean;
}

/** How long a refused token is remembered. ms */
const REFUSAL_TTL_MS = 60_000;
const MAX_PER_CLIENT = 20;
/** Bounds what a peer gains by forging client addresses. */
const MAX_PER_PEER = 300;
const MAX_TOTAL = 1000;
/** Beyond these limits one token is checked in a second, so that they slow down a shared address and do not lock it. */
const BEYOND_LIMITS: RateLimit = { tokens: 1, periodMs: 1000, refill: 'window' };
/**
 * Visible ASCII, and as long as the headers of a request can be. RFC 6750 allows less, but Kubernetes does not enforce that, and
 * the tokens of Rancher contain a colon.
 */
const tokenPattern = /^[!-~]{1,12000}$/;

function isFull(attempts: readonly Attempt[], { peer, forwardedFor }: Source): boolean {
  const ofPeer = attempts.filter(({ source }) => source?.peer === peer);
  const ofClient = ofPeer.filter(({ source }) => source?.forwardedFor === forwardedFor);
  return attempts.length >= MAX_TOTAL || ofPeer.length >= MAX_PER_PEER || ofClient.length >= MAX_PER_CLIENT;
}

export class TokenCheck {
  readonly #options: TokenCheckOptions;
  /** Tokens that are being checked or were refused, by hash. */
  readonly #attempts = new Map<string, Attempt>();
  /** Tokens that wait until others were checked. */
  readonly #waiting: (() => void)[] = [];
  readonly #beyondLimits: RateLimiter;

  constructor(options: TokenCheckOptions) {
    this.#options = options;
    this.#beyondLimits = new RateLimiter(BEYOND_LIMITS, options.now);
  }

  /** @param source undefined: the token was accepted before, so it is no guess */
  async check(token: string, namespace: string, source: Source | undefined): Promise<Checked> {
    if (!tokenPattern.test(token)) return 'refused';
    const key = createHash('sha256').update(token).digest('base64');
    for (;;) {
      this.#dropExpired();
      const known = this.#attempts.get(key);
      if (known?.isRefused === true) return 'refused';
      if (known !== undefined || source === undefined || !isFull([...this.#attempts.values()], source)) break;
      // Only wrong tokens count, and those that are being checked now may be right.
      const refused = [...this.#attempts.values()].filter(({ isRefused }) => isRefused);
      if (isFull(refused, source)) {
        if (!this.#beyondLimits.take()) return 'busy';
        break;
      }
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
    const attempt = { source, until: this.#options.now() + REFUSAL_TTL_MS };
    this.#attempts.set(key, { ...attempt, isRefused: false });
    let isRefused = false;
    try {
      isRefused = !(await this.#options.ask(token, namespace));
    } finally {
      if (isRefused) this.#attempts.set(key, { ...attempt, isRefused });
      else this.#attempts.delete(key);
      for (const resume of this.#waiting.splice(0)) resume();
    }
    return isRefused ? 'refused' : 'accepted';
  }

  #dropExpired(): void {
    const now = this.#options.now();
    for (const [key, { until }] of this.#attempts) if (until <= now) this.#attempts.delete(key);
  }
}
