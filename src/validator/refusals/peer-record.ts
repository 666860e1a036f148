import type { RefusedPeer } from '../../network/overlay/index.ts';

/** So many of the last verdicts on a peer's weights decide whether its refusals last. */
const WINDOW = 20;
/** Gossip refuses some honest models too. The two limits differ, so that a share near one of them causes no series of events. */
const GOSSIP = { from: 15, until: 10 } as const;
/** In gossip, a newcomer or a peer with other labels is often refused for its first seconds. */
const GOSSIP_MS = 60_000;

/** The verdicts of this validator on one peer, for one model. */
export class PeerRecord {
  /** True for each refusal, the newest last. */
  #recent: readonly boolean[] = [];
  #mostlyRefusedSince: number | undefined;
  #isLasting = false;
  #rejected = { versions: 0, height: 0, certified: 0 };

  /** @param now monotonic, in milliseconds */
  judged(isAccepted: boolean, now: number): void {
    this.#recent = [...this.#recent, !isAccepted].slice(-WINDOW);
    const refused = this.#inWindow().weights;
    if (refused >= GOSSIP.from) this.#mostlyRefusedSince ??= now;
    else if (refused < GOSSIP.until) this.#mostlyRefusedSince = undefined;
    this.#isLasting = now - (this.#mostlyRefusedSince ?? now) >= GOSSIP_MS;
  }

  /** A height that is opened again counts once. @param certified the age of the newest certified version, or 0 */
  rejected(height: number, certified: number): void {
    const before = this.#rejectedSince(certified);
    if (height > Math.max(before.height, certified))
      this.#rejected = { versions: before.versions + 1, height, certified };
  }

  /** Undefined if there is nothing to tell. */
  summary(certified: number): Omit<RefusedPeer, 'peer'> | undefined {
    const { versions, height } = this.#rejectedSince(certified);
    const merges = this.#isLasting || versions > 0 ? this.#inWindow() : { weights: 0, judged: 0 };
    return merges.weights + versions === 0 ? undefined : { ...merges, lasting: this.#isLasting, versions, height };
  }

  #inWindow(): Pick<RefusedPeer, 'weights' | 'judged'> {
    return { weights: this.#recent.filter(Boolean).length, judged: this.#recent.length };
  }

  #rejectedSince(certified: number): Pick<RefusedPeer, 'versions' | 'height'> {
    return certified === this.#rejected.certified ? this.#rejected : { versions: 0, height: 0 };
  }
}
