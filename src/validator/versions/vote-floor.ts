import type { Member } from '../../network/membership/index.ts';
import type { Report } from '../../network/overlay/index.ts';
import { cappedWeights, highestCorroborated, weightOf } from '../../network/trust/index.ts';

export interface VoteFloorOptions {
  /** Local peer id. */
  readonly self: string;
  /** The validators of the active charter, or those of one model, this one included. */
  readonly validators: (uid?: string) => readonly Pick<Member, 'peerId' | 'weight'>[];
  /** Age of the newest version of a model that is known to be certified; 0 if there is none. */
  readonly certified: (uid: string) => number;
  /** `versions.everyAge` of a model; undefined if the model is not known. */
  readonly everyAge: (uid: string) => number | undefined;
}

/**
 * Finds the age up to which this validator may have voted before it started, while its signer does not know all votes of the key. A validator
 * never votes for a height beyond the one after its own age, and the ages of a fleet only grow. So no earlier vote was for more than one height
 * above the age that the fleet has now.
 *
 * One member alone cannot raise this age: it counts only if more than a third of the weight reports it or a higher one. It is computed again
 * each time, so a wrong report has no effect once it is corrected or its sender has left.
 */
export class VoteFloor {
  readonly #options: VoteFloorOptions;
  /** The lowest age that each peer has reported of each model. */
  readonly #reported = new Map<string, Map<string, number>>();
  /** What was certified when the model was first looked at. */
  readonly #certified = new Map<string, number>();

  constructor(options: VoteFloorOptions) {
    this.#options = options;
  }

  /** Records the lowest age that each peer reports, which is its age at the start. */
  onReport(peer: string, { models }: Pick<Report, 'models'>): void {
    for (const { uid, age } of models) {
      const ages = this.#reported.get(uid) ?? new Map<string, number>();
      this.#reported.set(uid, ages.set(peer, Math.min(age, ages.get(peer) ?? age)));
    }
  }

  /** Drops all reports: from now on, earlier votes are those before this moment. */
  reset(): void {
    this.#reported.clear();
    this.#certified.clear();
  }

  /** Forgets a model that is gone. */
  forget(uid: string): void {
    this.#reported.delete(uid);
    this.#certified.delete(uid);
  }

  /** undefined as long as too few validators have reported. */
  of(uid: string): number | undefined {
    const everyAge = this.#options.everyAge(uid);
    const age = this.#fleetAge(uid);
    if (everyAge === undefined || age === undefined) return undefined;
    const certified = this.#certified.get(uid) ?? this.#options.certified(uid);
    this.#certified.set(uid, certified);
    return Math.max(age, certified) + everyAge;
  }

  #fleetAge(uid: string): number | undefined {
    const { self, validators } = this.#options;
    return corroboratedValue(this.#reported.get(uid), { self, validators: () => validators(uid) });
  }
}

/**
 * The highest value that enough other validators report, so that at least one honest validator has reported it or a higher one. Undefined
 * while too few have reported.
 * @param reported values by peer id
 */
export function corroboratedValue(
  reported: ReadonlyMap<string, number> | undefined,
  { self, validators }: Pick<VoteFloorOptions, 'self' | 'validators'>,
): number | undefined {
  const all = cappedWeights(validators());
  const total = weightOf(all);
  const others = all.flatMap(({ peerId, weight }) => {
    const value = peerId === self ? undefined : reported?.get(peerId);
    return value === undefined ? [] : [{ value, weight }];
  });
  const value = highestCorroborated(others, total);
  if (value !== undefined) return value;
  // The others have at most a third of the weight, but enough to certify versions with this validator.
  const known = weightOf([...others, ...all.filter(({ peerId }) => peerId === self)]);
  return known * 3n >= total * 2n ? Math.max(0, ...others.map((one) => one.value)) : undefined;
}
