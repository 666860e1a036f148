import { believableAge, type MergeOutcome, type Sender } from '../../../ml/learning/index.ts';
import type { TrainingModel } from '../../../network/membership/index.ts';
import type { ExchangeLoopOptions } from '../exchange-loop.ts';
import type { Circle, Circles } from './circles.ts';
import { RoundAverage } from './round-average.ts';
import type { RoundLearner } from './round-learner.ts';
import type { Message } from './round-mail.ts';

export interface RoundMergerOptions extends Pick<ExchangeLoopOptions, 'trust' | 'rowWeights' | 'ages' | 'on'> {
  readonly learner: Pick<RoundLearner, 'merge'>;
  readonly model: TrainingModel;
  readonly circles: Pick<Circles, 'of' | 'partyOf' | 'others'>;
  /** The highest age that is certified, or that more owners report than can be lying. */
  readonly provenAge: () => number;
  /** The age after the last round; infinite if that is not known. */
  readonly lastAge: () => number;
}

export interface Received {
  readonly peer: string;
  readonly message: Message;
}

/** Decides how much the weights of each party count in a round, and merges them. With `merge: pooled`, the result is that of FedAvg. */
export class RoundMerger {
  readonly #options: RoundMergerOptions;
  /** Undefined until something is trained or newer weights come: those of a checkpoint have the others in them already. */
  #average: RoundAverage | undefined;

  constructor(options: RoundMergerOptions) {
    this.#options = options;
  }

  /** The own weights of this age begin a new average. */
  begin(age: number): void {
    this.#average = new RoundAverage(age, 1);
  }

  /** Whether weights of this age can still be merged. */
  isOpenAt(age: number): boolean {
    return this.#average?.age === age;
  }

  /** Whether weights that claim an age are merged in this round. Otherwise they are kept for their own. */
  isDue(circle: Circle, age: number, ownAge: number): boolean {
    if (circle === 'leaders' || age === ownAge) return true;
    // Its sender is only a little faster.
    if (age === ownAge + 1 || circle === 'followers') return false;
    return circle !== 'owners' || age <= this.#provenAge();
  }

  /** Merges one message of each party that has not had its turn. */
  async merge(received: readonly Received[], ownAge: number): Promise<readonly MergeOutcome[]> {
    const { circles, learner, model, on } = this.#options;
    const believed = received
      .map((one) => ({ ...one, age: this.#believedAge(one, ownAge) }))
      .sort((a, b) => b.age - a.age);
    const newest = believed[0]?.age ?? ownAge;
    const isFollower = believed.some(({ peer }) => circles.of(peer) === 'leaders');
    // Weights count by their age too, so that one who has been away hardly disturbs the others.
    if (newest > ownAge) this.#average = new RoundAverage(newest, ownAge / newest);
    const average = this.#average;
    if (average?.age !== newest) return [];
    const due = believed.filter(({ peer }) => average.takeTurn(circles.partyOf(peer)));
    const byRows = this.#weightsByRows(due, newest);
    const outcomes: MergeOutcome[] = [];
    for (const { peer, message, age } of due) {
      const trusted = this.#trustIn(peer) * (byRows?.get(peer) ?? 1);
      const weight = trusted * (age / Math.max(1, newest));
      const share = isFollower ? 1 : average.shareOf(weight);
      const terms = model.spec.learning.merge === 'pooled' ? { trust: 1, share } : { trust: Math.min(1, trusted) };
      const { byteLength } = message.bytes; // merging transfers the bytes to the worker
      const outcome = await learner.merge(message.bytes, { ...this.#senderOf(peer, age), ...terms });
      if (outcome.accepted) average.add(weight);
      on.merged(peer, byteLength, outcome);
      outcomes.push(outcome);
    }
    return outcomes;
  }

  /** Those who average all weights of the last round must arrive at the same ones, or they could not agree on a version. So must seats. */
  #weightsByRows(due: readonly Received[], age: number): ReadonlyMap<string, number> | undefined {
    const { circles, rowWeights, lastAge } = this.#options;
    const peers = due.map(({ peer }) => peer);
    const isOwnFleet = peers.some((peer) => ['ownSeats', 'followers'].includes(circles.of(peer) ?? ''));
    return rowWeights?.weightsInRound(peers, isOwnFleet || age >= lastAge());
  }

  /** An owner counts the same whichever of its seats was first. One that is rarely first would count as a newcomer. */
  #trustIn(peer: string): number {
    const { circles, trust } = this.#options;
    const party = circles.others().filter((other) => circles.partyOf(other) === circles.partyOf(peer));
    return Math.max(...[peer, ...party].map((one) => trust(one)));
  }

  #believedAge({ peer, message }: Received, ownAge: number): number {
    const { circles, ages } = this.#options;
    const limit = circles.of(peer) === 'owners' ? this.#provenAge() : believableAge(ownAge, ages?.(peer) ?? []);
    // Partners send a round before they report it. One who catches up with them must not merge it as the round before.
    const unreported = circles.of(peer) === 'fleet' && limit > ownAge && limit < this.#options.lastAge() ? 1 : 0;
    return Math.min(message.age, Math.max(ownAge, limit + unreported));
  }

  /** The weights name an age too, which the learner limits in the same way. */
  #senderOf(peer: string, age: number): Omit<Sender, 'trust'> {
    const { circles } = this.#options;
    const limit = circles.of(peer) === 'owners' ? { foreign: { provenAge: age } } : { ages: [age] };
    return { relation: 'peer', peer: circles.partyOf(peer), ...limit };
  }

  /** The last version has a height above the rounds. */
  #provenAge(): number {
    return Math.min(this.#options.provenAge(), this.#options.lastAge());
  }
}
