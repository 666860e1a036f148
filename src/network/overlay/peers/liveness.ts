/** Validators send a report every two seconds, but may be late while they train on few cores. */
const SILENCE_MS = 15_000;

/** Keeps track of when each connected peer last sent something, and of the charter that it uses. */
export class Liveness {
  readonly #now: () => number;
  readonly #heard = new Map<string, { readonly at: number; readonly seq: number }>();

  /** @param now monotonic time in milliseconds */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** @param seq number of the charter that the peer uses */
  heard(peer: string, seq: number): void {
    this.#heard.set(peer, { at: this.#now(), seq });
  }

  forget(peer: string): void {
    this.#heard.delete(peer);
  }

  /** Peers that have sent nothing for 15 seconds. */
  silent(): readonly string[] {
    const since = this.#now() - SILENCE_MS;
    return [...this.#heard].flatMap(([peer, { at }]) => (at < since ? [peer] : []));
  }

  /** Peers that used another charter than this one in their last message. */
  withOtherCharter(seq: number): readonly string[] {
    return [...this.#heard].flatMap(([peer, { seq: theirs }]) => (theirs === seq ? [] : [peer]));
  }
}
