import { untilAborted } from '../../lib/base/index.ts';
import type { CharterModel, PrivacyLedger } from '../../network/membership/index.ts';
import type { LeaseReport } from '../../network/overlay/index.ts';

/**
 * The steps of DP-SGD that this process may still take for one model. The operator has recorded them as spent before they arrive.
 *
 * Nothing is kept on the volume. A lease names a random holder that exists only in this object, so after a restart, a lost volume or a
 * restored one, no old lease can be used again.
 */
export class StepLease {
  readonly #holder: string;
  #terms: string | undefined;
  #left = 0;
  /** Steps below this number are not accepted any more. It never falls, even if the operator is restored from a backup. */
  #seen = 0;
  /** The end of the newest own lease, until the status of the Model shows it. */
  #unshown: number | undefined;
  /** The first step of the first lease, until one is taken. */
  #untouchedFrom: number | undefined;
  #hasTaken = false;
  #followed = Promise.withResolvers<void>();

  constructor(holder: string) {
    this.#holder = holder;
  }

  get report(): LeaseReport {
    return { holder: this.#holder, left: this.#left, seen: this.#seen };
  }

  get hasSteps(): boolean {
    return this.#left > 0 && this.#unshown === undefined;
  }

  /** Takes the new steps that a charter has for this holder. */
  follow({ terms, spent, shown = spent, leases }: PrivacyLedger): void {
    // They were counted with another noise.
    if (terms !== this.#terms) this.#left = 0;
    this.#terms = terms;
    const own = leases.find(({ holder }) => holder === this.#holder);
    const added = own === undefined ? 0 : Math.max(0, own.to - Math.max(own.from, this.#seen));
    this.#left += added;
    if (added > 0) this.#unshown = own?.to;
    if (added > 0 && !this.#hasTaken) this.#untouchedFrom ??= (own?.to ?? 0) - added;
    if (shown >= (this.#unshown ?? 0)) this.#unshown = undefined;
    this.#seen = Math.max(this.#seen, spent);
    this.#followed.resolve();
    this.#followed = Promise.withResolvers();
  }

  /** Removes up to `most` steps, before they are taken. @returns their number */
  take(most: number): number {
    const steps = Math.min(most, this.#left);
    this.#left -= steps;
    if (steps > 0) [this.#hasTaken, this.#untouchedFrom] = [true, undefined];
    return steps;
  }

  /** As `take`, but waits for steps while some can come. @param budget all its steps @returns 0 if that is spent */
  async next(most: number, budget: number, signal: AbortSignal): Promise<number> {
    while (!this.hasSteps && (this.#left > 0 || this.#seen < budget))
      await untilAborted(this.#followed.promise, signal);
    signal.throwIfAborted();
    return this.take(most);
  }

  /** Takes the steps that the other owners have seen this cluster spend. After a restore from a copy, only they know of the last ones. */
  startAbove(signed: number): void {
    if (signed > (this.#untouchedFrom ?? this.#seen)) this.#left = 0;
    this.#seen = Math.max(this.#seen, signed);
  }
}

/** The leases of all models. They outlast a change of the spec and a crash of the training worker. */
export class StepLeases {
  readonly #leases = new Map<string, StepLease>();
  readonly #newHolder: () => string;

  /** @param newHolder gives 32 random hex digits */
  constructor(newHolder: () => string) {
    this.#newHolder = newHolder;
  }

  of(uid: string): StepLease {
    const lease = this.#leases.get(uid) ?? new StepLease(this.#newHolder());
    this.#leases.set(uid, lease);
    return lease;
  }

  follow(models: readonly Pick<CharterModel, 'uid' | 'privacy'>[]): void {
    for (const uid of this.#leases.keys()) if (!models.some((model) => model.uid === uid)) this.#leases.delete(uid);
    for (const { uid, privacy } of models) if (privacy !== undefined) this.of(uid).follow(privacy);
  }
}
