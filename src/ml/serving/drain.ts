import { type Clock, sleep } from '../../lib/base/index.ts';

/** A validator that had no request for this time stops at once. */
const RECENT_MS = 60_000;
/** After this time without a request, the endpoints of the Service and clients with open connections are taken to have moved. */
const QUIET_MS = 4_000;
/** When the server stops listening, and when short requests are cut off. A pod may have only 20 s to stop, and must still save its checkpoints. */
const MAX_LISTEN_MS = 9_000;
const MAX_DRAIN_MS = 13_000;
const POLL_MS = 50;

const NEVER = new AbortController().signal;

/** Lets a validator that is stopped answer until its clients have moved to others. */
export class Drain {
  readonly #clock: Clock;
  readonly #hasLongRequests: () => boolean;
  #open = 0;
  #lastRequestAt = Number.NEGATIVE_INFINITY;
  #isDraining = false;

  /** @param hasLongRequests whether answers can take minutes. Then only the end of the pod's grace period cuts them off */
  constructor(clock: Clock, hasLongRequests: () => boolean = () => false) {
    this.#hasLongRequests = hasLongRequests;
    this.#clock = clock;
  }

  /** While it is true, responses close their connections. */
  get isDraining(): boolean {
    return this.#isDraining;
  }

  /** Counts a request. Call the result once, when its response is sent or its connection is closed. */
  begin(): () => void {
    this.#open += 1;
    this.#lastRequestAt = this.#clock.monotonic();
    return () => {
      this.#open -= 1;
    };
  }

  /** Resolves when the validator should save its state. @param stopListening refuses new connections, and closes idle ones */
  async run(stopListening: () => void): Promise<void> {
    const clock = this.#clock;
    const start = clock.monotonic();
    const isBefore = (ms: number): boolean => clock.monotonic() - start < ms;
    this.#isDraining = true;
    // Polls are counted instead of time: while the process gets no CPU time, requests wait unseen in their sockets.
    let quietMs = start - this.#lastRequestAt < RECENT_MS ? 0 : QUIET_MS;
    while (quietMs < QUIET_MS && isBefore(MAX_LISTEN_MS)) {
      const seen = this.#lastRequestAt;
      await sleep(clock, POLL_MS, NEVER);
      quietMs = this.#lastRequestAt === seen ? quietMs + POLL_MS : 0;
    }
    if (this.#open > 0) stopListening();
    while (this.#open > 0 && isBefore(MAX_DRAIN_MS)) await sleep(clock, POLL_MS, NEVER);
  }

  /** Resolves when the server can be closed. Call it after `run`. */
  async finish(): Promise<void> {
    while (this.#open > 0 && this.#hasLongRequests()) await sleep(this.#clock, POLL_MS, NEVER);
  }
}
