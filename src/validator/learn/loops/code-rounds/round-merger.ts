import { believableAge, type MergeOutcome, type Sender } from '../../../../ml/learning/index.ts';
import type { TrainingModel } from '../../../../network/membership/index.ts';
import type { ExchangeLoopOptions } from '../gossip/exchange-loop.ts';
import { RoundAverage } from '../round-average.ts';
import type { Frame } from '../round-files.ts';
import type { Circle, Circles } from './circles.ts';
import type { RoundLearner } from './round-learner.ts';
import type { Message } from './round-mail.ts';

export interface RoundMergerOptions extends Pick<ExchangeLoopOptions, 'trust' | 'rowWeights' | 'ages' | 'on'> {
  readonly learner: Pick<RoundLearner, 'merge' | 'mergeAgain'>;
  readonly self: string;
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

/** The outcome of a merge, and the peer whose message it was. */
export interface Merged extends MergeOutcome {
  readonly peer: string;
}

export interface MergeTerms {
  /** An age that most partners have sent. It is believed, although they have not reported it yet. */
  readonly sentByMost?: number | undefined;
  /** The own frame of the round, if all are to arrive at the same bits. */
  readonly own?: Frame | undefined;
}

/** A frame in the average, and how much it counts there. */
interface Counted {
  readonly peer: string;
  readonly bytes: Frame;
  readonly weight: number;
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
  async merge(received: readonly Received[], ownAge: number, terms: MergeTerms = {}): Promise<readonly Merged[]> {
    const { circles, learner, model, self, on } = this.#options;
    const { sentByMost = 0, own } = terms;
    const believed = received
      .map((one) => ({ ...one, age: Math.max(this.#believedAge(one, ownAge), Math.min(one.message.age, sentByMost)) }))
      .sort((a, b) => b.age - a.age);
    const newest = believed[0]?.age ?? ownAge;
    const isFollower = believed.some(({ peer }) => circles.of(peer) === 'leaders');
    // Weights count by their age too, so that one who has been away hardly disturbs the others.
    if (newest > ownAge) this.#average = new RoundAverage(newest, ownAge / newest);
    const average = this.#average;
    if (average?.age !== newest) return [];
    // A change would be added to the settled weights, which are outdated if this validator has missed rounds.
    const usable = believed.filter(({ message }) => !message.isChange || newest === ownAge);
    const due = usable.filter(({ peer }) => average.takeTurn(circles.partyOf(peer)));
    const byRows = this.#weightsByRows(due, newest);
    const isPooled = model.spec.learning.merge === 'pooled';
    const outcomes: Merged[] = [];
    const counted: Counted[] = [];
    for (const { peer, message, age } of due) {
      const trusted = this.#trustIn(peer) * (byRows?.get(peer) ?? 1);
      const weight = trusted * (age / Math.max(1, newest));
      const share = isFollower ? 1 : average.shareOf(weight);
      const shares = isPooled ? { trust: 1, share } : { trust: Math.min(1, trusted) };
      const outcome = await learner.merge(message.bytes, { ...this.#senderOf(peer, age), ...shares });
      if (outcome.accepted) average.add(weight);
      if (outcome.accepted && weight > 0) counted.push({ peer, bytes: message.bytes, weight });
      on.merged(peer, message.receivedBytes ?? message.bytes.byteLength, outcome);
      outcomes.push({ ...outcome, peer });
    }
    if (own !== undefined && counted.length > 0 && isPooled && !isFollower && newest === ownAge)
      await this.#mergeInOrder([...counted, { peer: self, bytes: own, weight: 1 }]);
    return outcomes;
  }

  /**
   * Computes the average again in an order that all share. Each began the first time with its own weights, so their last bits differ, and
   * each voter would have to evaluate the version of this round once more.
   */
  async #mergeInOrder(counted: readonly Counted[]): Promise<void> {
    let total = 0;
    for (const { bytes, weight } of counted.toSorted((a, b) => (a.peer < b.peer ? -1 : 1))) {
      total += weight;
      // Each validator has the weights relative to its own, which rounds differently.
      await this.#options.learner.mergeAgain(bytes, Math.fround(weight / total));
    }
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
