import { everyAgeOf } from '../../api/index.ts';
import type { Charter, CharterModel, Member } from '../../membership/index.ts';
import type { Report } from '../../overlay/index.ts';
import { isQuorum, weightOf } from '../../trust/index.ts';
import { Neighbours } from '../neighbours.ts';

export interface VotingAgesOptions {
  readonly charter: () => Charter | undefined;
  /** The seats of all owners; none unless this validator is one of them. */
  readonly seats: () => readonly Pick<Member, 'peerId' | 'weight' | 'owner'>[];
  /** Monotonic clock, in milliseconds. */
  readonly monotonic: () => number;
}

/**
 * The age up to which the heights of a joint network are open: the highest one that a quorum of the seats has reported. The ages of owners
 * drift apart, because none adopts that of a single other. All seats get the same reports, so they still open the same heights, and no owner
 * can hurry them.
 */
export class VotingAges {
  readonly #options: VotingAgesOptions;
  readonly #reports: Neighbours;
  readonly #reached = new Map<string, number>();
  /** The generation of each model whose privacy budget the own owner has spent. */
  readonly #spent = new Map<string, number>();
  readonly #listeners: ((uid: string, age: number) => void)[] = [];

  constructor(options: VotingAgesOptions) {
    this.#options = options;
    this.#reports = new Neighbours(options.monotonic);
  }

  /** Undefined until a quorum has reported. It never falls. */
  of(uid: string): number | undefined {
    return this.#reached.get(uid);
  }

  onAge(listener: (uid: string, age: number) => void): void {
    this.#listeners.push(listener);
  }

  /** Takes a report. Those of this seat count only once they are sent, because the others do not know its age any sooner. */
  onReport(from: string, report: Report): void {
    const { charter, seats } = this.#options;
    if (!seats().some(({ peerId }) => peerId === from)) return;
    this.#reports.onReport(from, report);
    for (const model of charter()?.models ?? []) {
      const age = this.#quorumAge(model);
      if (age === undefined || age <= (this.of(model.uid) ?? -1)) continue;
      this.#reached.set(model.uid, age);
      for (const listener of this.#listeners) listener(model.uid, age);
    }
  }

  /** The own owner has no steps left for a model with `learning.privacy`. */
  markSpent(uid: string): void {
    const generation = this.#generationOf(uid);
    if (generation !== undefined) this.#spent.set(uid, generation);
  }

  isSpent(uid: string): boolean {
    return this.#spent.has(uid) && this.#spent.get(uid) === this.#generationOf(uid);
  }

  #generationOf(uid: string): number | undefined {
    return this.#options.charter()?.models.find((model) => model.uid === uid)?.generation;
  }

  #quorumAge({ uid, spec }: CharterModel): number | undefined {
    const seats = this.#options.seats();
    const reported = seats.flatMap(({ peerId, weight }) => {
      const model = this.#reports.report(peerId)?.models.find((one) => one.uid === uid);
      return model === undefined ? [] : [{ age: model.age, isSpent: model.isSpent === true, weight }];
    });
    // A seat without steps goes along with the oldest model, and in the end to the next height, so that the last weights are certified.
    const everyAge = everyAgeOf(spec);
    const nextHeight = (age: number): number => Math.ceil(age / everyAge) * everyAge;
    const allSteps = (spec.learning.privacy?.steps ?? 0) * new Set(seats.map(({ owner }) => owner)).size;
    const oldest = Math.max(0, ...reported.map(({ age, isSpent }) => (isSpent ? nextHeight(age) : age)));
    const along = Math.min(oldest, nextHeight(allSteps));
    const ages = reported
      .map(({ age, isSpent, weight }) => ({ age: isSpent ? Math.max(age, along) : age, weight }))
      .sort((a, b) => b.age - a.age);
    const hasQuorum = (voters: number): boolean =>
      isQuorum({ weight: weightOf(ages.slice(0, voters)), voters }, weightOf(seats), spec.versions);
    return ages.find((_, index) => hasQuorum(index + 1))?.age;
  }
}
