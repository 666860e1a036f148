import type { Change } from '../../lib/kube/index.ts';
import type { StakeKeyReservation } from '../kinds.ts';

/** Time in which the operator of the holder restores a reservation that was deleted by hand. */
const RESTORED_WITHIN_MS = 10_000;

/**
 * Which stake keys were released a moment ago. Each operator sees only the ValidatorNodes of its own namespaces. So before a key
 * goes to another validator, the operator of the last holder gets the time to object.
 */
export class ReleasedKeys {
  readonly #monotonic: () => number;
  readonly #at = new Map<string, number>();

  /** @param monotonic monotonic clock in ms */
  constructor(monotonic: () => number) {
    this.#monotonic = monotonic;
  }

  /** To be called with each change of a reservation. */
  readonly onChange = ({ type, object }: Change<StakeKeyReservation>): void => {
    if (type !== 'deleted') return;
    const now = this.#monotonic();
    // Maps keep the order of insertion, so the oldest come first.
    for (const [name, at] of this.#at) {
      if (now - at < RESTORED_WITHIN_MS) break;
      this.#at.delete(name);
    }
    this.#at.delete(object.metadata.name);
    this.#at.set(object.metadata.name, now);
  };

  /** @param reservation name of the reservation */
  isRecent(reservation: string): boolean {
    const at = this.#at.get(reservation);
    return at !== undefined && this.#monotonic() - at < RESTORED_WITHIN_MS;
  }
}
