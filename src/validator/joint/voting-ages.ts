import { everyAgeOf } from '../../api/index.ts';
import { type Charter, type CharterModel, jobOf, type Member } from '../../network/membership/index.ts';
import type { Report } from '../../network/overlay/index.ts';
import { isMajority, isQuorum, weightOf } from '../../network/trust/index.ts';
import { Neighbours } from '../neighbours.ts';

export interface VotingAgesOptions {
  readonly charter: () => Charter | undefined;
  /** The seats of all owners; none unless this validator is one of them. */
  readonly seats: () => readonly Pick<Member, 'peerId' | 'weight' | 'factor' | 'owner'>[];
  readonly onAge: (uid: string, age: number) => void;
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

  constructor(options: VotingAgesOptions) {
    this.#options = options;
    this.#reports = new Neighbours(options.monotonic);
  }

  /** Undefined until a quorum has reported. It never falls. */
  of(uid: string): number | undefined {
    return this.#reached.get(uid);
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
      this.#options.onAge(model.uid, age);
    }
  }

  /** Forgets a model that is gone. */
  forget(uid: string): void {
    this.#reached.delete(uid);
  }

  #quorumAge({ uid, spec }: CharterModel): number | undefined {
    const seats = this.#options.seats();
    const reported = seats.flatMap(({ peerId, weight, factor }) => {
      const model = this.#reports.report(peerId)?.models.find((one) => one.uid === uid);
      return model === undefined ? [] : [{ age: model.age, isDone: model.isDone === true, weight, factor }];
    });
    // With a privacy budget, a seat that is done goes along with the oldest model, and in the end to the next height, to certify the last weights.
    const everyAge = everyAgeOf(spec);
    const nextHeight = (age: number): number => Math.ceil(age / everyAge) * everyAge;
    const allSteps = (spec.learning.privacy?.steps ?? 0) * new Set(seats.map(({ owner }) => owner)).size;
    const oldest = Math.max(0, ...reported.map(({ age, isDone }) => (isDone ? nextHeight(age) : age)));
    const along = Math.min(oldest, nextHeight(allSteps));
    // The same holds for a job that is finished. It has no known number of steps, so a seat goes at most one height beyond its own.
    const isJob = jobOf(this.#options.charter() ?? {}, uid) !== undefined;
    const lastOf = (age: number): number => (isJob ? Math.min(oldest, nextHeight(age + everyAge)) : along);
    const ages = reported
      .map(({ age, isDone, ...voter }) => ({ ...voter, age: isDone ? Math.max(age, lastOf(age)) : age }))
      .sort((a, b) => b.age - a.age);
    const hasQuorum = (voters: number): boolean =>
      isQuorum({ weight: weightOf(ages.slice(0, voters)), voters }, weightOf(seats), spec.versions) &&
      isMajority(ages.slice(0, voters), seats);
    return ages.find((_, index) => hasQuorum(index + 1))?.age;
  }
}
