import { DEFAULT_CODE_TIMEOUT_SECONDS, everyAgeOf } from '../../../../api/index.ts';
import { CodeFailedError, type MergeOutcome, type Updated } from '../../../../ml/learning/index.ts';
import { Wakeup } from '../../../wakeup.ts';
import type { ExchangeLoopOptions } from '../gossip/exchange-loop.ts';
import { discardFrame } from '../round-files.ts';
import { type Circle, Circles, type CirclesOptions, type Round } from './circles.ts';
import { Deadline } from './deadline.ts';
import { Patience, type PatienceOptions } from './patience.ts';
import type { RoundLearner } from './round-learner.ts';
import type { Message, RoundMailOptions } from './round-mail.ts';
import { type MergeTerms, type Received, RoundMerger, type RoundMergerOptions } from './round-merger.ts';
import { RoundPost } from './round-post.ts';
import { StandIns } from './stand-ins.ts';

/** How soon a wait notices the report or the deadline that ends it. */
const RECHECK_MS = 100;
/** A partner that has just joined gets the own weights with the next attempt. */
const DELIVERY_MS = 3_000;
/** So many rounds at the end of a run wait for all. A late validator catches up in the first of them, and is in step for the last. */
const COMPLETE_ROUNDS = 2;

export interface RoundLoopOptions
  extends Omit<
      ExchangeLoopOptions,
      'learner' | 'send' | 'routing' | 'sendPolicy' | 'pace' | 'seat' | 'random' | 'now' | 'neighbours'
    >,
    Pick<RoundMailOptions, 'send'>,
    Pick<PatienceOptions, 'reportOf' | 'firstAge'>,
    Pick<RoundMergerOptions, 'provenAge'>,
    Pick<CirclesOptions, 'model' | 'self' | 'joint'> {
  readonly learner: RoundLearner;
  /** As the spec or the start of the code has named them. */
  readonly plannedRounds: number | undefined;
  /** Called whenever the weights have settled, also without training. */
  readonly onSettled: (settled: Updated) => void;
}

/**
 * The exchange loop of a Model with `code`, whose rounds are few and expensive. Validators stay in step: each trains a round, sends the
 * result, waits for that of its partners, and merges them. circles.ts says who they are. patience.ts says how long it waits for one that
 * is away, and deadline.ts for one that is slow. A validator that is late sends its change instead of its weights, and takes the age of the
 * others with their weights. One that has no rounds left goes on merging.
 */
export class RoundLoop {
  readonly #options: RoundLoopOptions;
  readonly #circles: Circles;
  readonly #patience: Patience;
  readonly #merger: RoundMerger;
  readonly #wakeup: Wakeup;
  readonly #post: RoundPost;
  readonly #deadline: Deadline;
  readonly #standIns = new StandIns();
  #age = 0;
  #hasTrainedLast = false;
  /** It is behind `#age` during a round. */
  #settledAge = 0;
  /** The age at which no validator had rounds left. */
  #overAt: number | undefined;

  constructor(options: RoundLoopOptions) {
    const timeoutMs = 1000 * (options.model.spec.code?.timeoutSeconds ?? DEFAULT_CODE_TIMEOUT_SECONDS);
    const circles = new Circles(options);
    this.#options = options;
    this.#circles = circles;
    this.#patience = new Patience({
      ...options,
      timeoutMs,
      others: () => this.#others(),
      canDoWithout: (missing) => circles.canDoWithout(missing),
    });
    this.#merger = new RoundMerger({ ...options, circles, lastAge: () => this.#lastAge() });
    this.#post = new RoundPost({ ...options, circles });
    this.#deadline = new Deadline({
      heardOf: (peer) => this.#post.mails.fleet.heardOf(peer),
      isWorking: (peer) => this.#patience.isWorking(peer),
      monotonic: options.monotonic,
    });
    this.#wakeup = new Wakeup(options.sleep);
  }

  /** Whether all rounds of the fleet are trained, and merged into the local weights. */
  get isOver(): boolean {
    return this.#overAt === this.#age;
  }

  /** Whether the settled weights have all rounds up to a height. Other owners can open one before that. */
  hasReached(height: number): boolean {
    return this.#settledAge >= height || this.isOver;
  }

  /** Takes what a peer has sent for a round. @returns whether its frame is kept */
  receive(peer: string, message: Message, rows?: number): boolean {
    const { isConvicted, rowWeights } = this.#options;
    const circle = this.#circles.of(peer);
    const isChange = message.isChange === true;
    if (circle === undefined || isConvicted?.(peer) || (isChange && circle !== 'fleet')) return false;
    if (!this.#post.mails[circle].receive(peer, message, this.#age)) return false;
    if (isChange) this.#standIns.keep(peer, message.bytes);
    rowWeights?.heard(peer, rows);
    this.#patience.delivered(peer);
    this.#deadline.received(peer, message.age, isChange);
    this.#wakeup.wake();
    return true;
  }

  /** Runs until aborted. Rejects when the learner stops, or the code fails. */
  async run(signal: AbortSignal): Promise<void> {
    const { isPaused, firstAge, monotonic } = this.#options;
    this.#post.open(signal);
    let from = firstAge();
    let settled = await this.#settle();
    // Untrained weights are never sent. Others tell the partners that this validator has started again.
    if (settled.age > from) await this.#post.send(this.#circles.steps().flat(), this.#present());
    for (let changedAt = monotonic(); !signal.aborted; ) {
      // It is asked also after the end, since that has the last weights certified.
      const rests = isPaused?.() === true || settled.end !== undefined;
      if (rests && !this.#post.hasMail && from === firstAge()) {
        if (settled.end !== undefined && !this.#awaitsEnd(changedAt)) this.#overAt = this.#age;
        await this.#wakeup.sleep(RECHECK_MS, signal);
        continue;
      }
      from = firstAge();
      settled = (await (rests ? this.#mergeLate() : this.#round(signal))) ?? settled;
      changedAt = monotonic();
    }
  }

  /** @returns undefined if it was aborted */
  async #round(signal: AbortSignal): Promise<Updated | undefined> {
    const { learner, model, rowWeights, waitMilliseconds, monotonic, on } = this.#options;
    const began = monotonic();
    if (this.#hasDeadline(this.#age + 1)) this.#deadline.begin(this.#age + 1, this.#sendersOf('fleet', this.#age + 1));
    const trained = await learner.update(1);
    const milliseconds = monotonic() - began;
    this.#age = trained.age;
    this.#hasTrainedLast = trained.isLast === true;
    rowWeights?.trained(trained.rows);
    const ahead = this.#deadline.trained();
    // Partners that have sent the last round have given this validator up, and take no more changes.
    const sentByMost = ahead !== undefined && ahead < this.#lastAge() ? ahead : undefined;
    for (const step of this.#circles.steps()) {
      await this.#exchange(step, sentByMost, signal);
      if (signal.aborted) return undefined;
    }
    this.#deadline.end();
    const settled = await this.#settleAndPassOn(sentByMost ?? trained.age);
    on.updated({ ...settled, milliseconds });
    const rest = began + waitMilliseconds - monotonic();
    if (rest > 0 && settled.end === undefined && model.spec.learning.pace !== 'adaptive')
      await this.#options.sleep(rest, signal).catch(() => undefined);
    return settled;
  }

  /** Sends the own work to the circles of one step, waits for theirs, and merges it. @param sentByMost present if this validator is late */
  async #exchange(step: readonly Circle[], sentByMost: number | undefined, signal: AbortSignal): Promise<void> {
    const { model, monotonic } = this.#options;
    const since = monotonic();
    const receiving = step.filter((circle) => circle !== 'followers');
    if (sentByMost === undefined) await this.#post.send(receiving, this.#present(), this.#hasTrainedLast);
    else await this.#post.sendChange(this.#roundAt(sentByMost));
    await this.#waitWhile(() => this.#awaitsPartners(step, since), signal);
    // A short round would replace the message before that attempt.
    const deliverUntil = monotonic() + DELIVERY_MS;
    await this.#waitWhile(() => this.#post.owesPartner(step, this.#present()) && monotonic() < deliverUntil, signal);
    if (signal.aborted) return;
    const age = this.#age;
    const taken = this.#take(step, (circle, claimed) =>
      sentByMost === undefined ? this.#merger.isDue(circle, claimed, age) : claimed <= sentByMost,
    );
    const standIns = step.includes('fleet') && age < this.#lastAge() ? this.#standInsBesides(taken) : [];
    const isVersion = age % everyAgeOf(model.spec) === 0 || age >= this.#lastAge();
    const sent = receiving.map((circle) => this.#post.mails[circle].sent).at(0);
    this.#merger.begin(age);
    await this.#merge(step, [...taken, ...standIns], { sentByMost, own: isVersion ? sent?.bytes : undefined });
  }

  /** Merges what arrives while nothing is trained. The average of a seat's own fleet is complete by then. */
  async #mergeLate(): Promise<Updated> {
    const before = this.#age;
    const last = this.#circles.steps().at(-1) ?? [];
    await this.#merge(
      last,
      this.#take(last, () => true),
    );
    this.#post.dropBesides(last, this.#age);
    return this.#settleAndPassOn(before);
  }

  /** The newest due message of each peer. */
  #take(step: readonly Circle[], isDue: (circle: Circle, age: number) => boolean): readonly Received[] {
    return step.flatMap((circle) => this.#post.mails[circle].take(this.#age, ({ age }) => isDue(circle, age)));
  }

  /** The changes that stand in for partners without weights in this round. */
  #standInsBesides(taken: readonly Received[]): readonly Received[] {
    for (const { peer } of taken) this.#standIns.drop(peer);
    const senders = this.#sendersOf('fleet', this.#age);
    return senders.flatMap((peer) => {
      const bytes = this.#standIns.take(peer, senders.length + 1);
      return bytes === undefined ? [] : { peer, message: { age: this.#age, bytes, isChange: true } };
    });
  }

  async #merge(step: readonly Circle[], taken: readonly Received[], terms?: MergeTerms): Promise<void> {
    const due = taken.filter(({ peer }) => !this.#options.isConvicted?.(peer));
    const outcomes = await this.#merger.merge(due, this.#age, terms);
    for (const { message } of taken) discardFrame(message.bytes);
    for (const { peer, accepted } of outcomes) if (!accepted) this.#standIns.drop(peer);
    const { senders } = this.#circles.partners('fleet', this.#present());
    // A single peer with other tensors must not stop those that agree. Among owners, each checks its tensors against the agreement.
    if (step.includes('fleet') && 2 * outcomes.length > senders.length && outcomes.every(isUnjudged))
      throw new CodeFailedError(
        `The weights of the other validators cannot be used here. Let the code build the same model on all. ${outcomes[0]?.reason}`,
      );
    this.#age = Math.max(this.#age, ...outcomes.map(({ age }) => age));
  }

  /** Followers get each result. The others need it only if this validator has skipped rounds. @param sentAge that of what they have got */
  async #settleAndPassOn(sentAge: number): Promise<Updated> {
    const settled = await this.#settle();
    const hasSkipped = settled.age > sentAge;
    const circles = this.#circles.steps().flat();
    await this.#post.send(
      circles.filter((circle) => hasSkipped || circle === 'followers'),
      this.#present(),
      this.#hasTrainedLast,
    );
    return settled;
  }

  async #settle(): Promise<Updated> {
    const settled = await this.#options.learner.update(0);
    this.#age = settled.age;
    this.#settledAge = settled.age;
    this.#options.onSettled(settled);
    return settled;
  }

  #awaitsPartners(step: readonly Circle[], since: number): boolean {
    const { reportOf } = this.#options;
    const circles = this.#circles;
    const awaited = step.flatMap((circle) => {
      const senders = this.#sendersOf(circle, this.#age);
      const heard = senders.filter((peer) => (this.#post.mails[circle].heardOf(peer) ?? -1) >= this.#age);
      const parties = new Set(heard.map((peer) => circles.partyOf(peer)));
      const missing = senders.filter((peer) => !parties.has(circles.partyOf(peer)));
      // A seat may itself be waiting for another owner, and nothing that is trained meanwhile would reach the others.
      if (circle === 'leaders' && missing.every((peer) => (reportOf(peer)?.age ?? 0) < this.#age)) return missing;
      const trainsOutOfReach = (peer: string): boolean =>
        this.#post.mails[circle].heardOf(peer) === undefined &&
        circles.isOutOfReach(peer) &&
        this.#patience.isWorking(peer);
      // Each is asked, so that their times run side by side.
      return missing.filter(
        (peer) =>
          !trainsOutOfReach(peer) && this.#patience.awaits(peer, this.#age, since) && !this.#deadline.hasPassed(peer),
      );
    });
    return awaited.length > 0;
  }

  #awaitsEnd(since: number): boolean {
    const hasRoundsLeft = (peer: string): boolean => {
      const heard = this.#post.mails[this.#circles.of(peer) ?? 'fleet'].heardOf(peer);
      return this.#patience.hasRoundsLeft(peer, heard ?? 0, since);
    };
    const isMerging = this.#merger.isOpenAt(this.#age);
    const last = this.#circles.steps().at(-1) ?? [];
    return (isMerging && this.#awaitsPartners(last, since)) || this.#others().some(hasRoundsLeft);
  }

  async #waitWhile(isWaiting: () => boolean, signal: AbortSignal): Promise<void> {
    while (!signal.aborted && isWaiting()) await this.#wakeup.sleep(RECHECK_MS, signal);
  }

  /**
   * Whether this round may end without a slow validator. That needs a known last round, or the slow one would train the rounds that it has
   * skipped after the others have finished. It also needs all validators to be partners. For example, with five validators and a fanout of 2,
   * only two get the late change. The slow one's rows would count less, and it could fall so far behind that it misses the last round.
   */
  #hasDeadline(age: number): boolean {
    const { model, joint, plannedRounds } = this.#options;
    if (model.spec.code?.completeRounds === true || joint() !== undefined || plannedRounds === undefined) return false;
    const hearsAll = this.#sendersOf('fleet', age).length === this.#others().length;
    return hearsAll && age <= this.#lastAge() - COMPLETE_ROUNDS;
  }

  #sendersOf(circle: Circle, age: number): readonly string[] {
    const { senders } = this.#circles.partners(circle, this.#roundAt(age));
    return senders.filter((peer) => !this.#options.isConvicted?.(peer));
  }

  #present(): Round {
    return this.#roundAt(this.#age);
  }

  #roundAt(age: number): Round {
    return { age, isLast: age >= this.#lastAge() };
  }

  #lastAge(): number {
    const { firstAge, plannedRounds = Number.POSITIVE_INFINITY } = this.#options;
    return firstAge() + plannedRounds;
  }

  #others(): readonly string[] {
    return this.#circles.others().filter((peer) => !this.#options.isConvicted?.(peer));
  }
}

const isUnjudged = ({ accepted, gain }: MergeOutcome): boolean => !accepted && Number.isNaN(gain);
