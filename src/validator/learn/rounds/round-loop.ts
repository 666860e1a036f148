import { DEFAULT_CODE_TIMEOUT_SECONDS, everyAgeOf } from '../../../api/index.ts';
import { CodeFailedError, type MergeOutcome, type Updated } from '../../../ml/learning/index.ts';
import { Wakeup } from '../../wakeup.ts';
import type { ExchangeLoopOptions } from '../exchange-loop.ts';
import { type Circle, Circles, type CirclesOptions, type Round } from './circles.ts';
import { Patience, type PatienceOptions } from './patience.ts';
import { discardFrame, type Frame } from './round-files.ts';
import type { RoundLearner } from './round-learner.ts';
import { RoundMail, type RoundMailOptions } from './round-mail.ts';
import { RoundMerger, type RoundMergerOptions } from './round-merger.ts';

/** How soon a wait notices the report or the certificate that ends it. */
const RECHECK_MS = 100;
/** A partner that has just joined gets the own weights with the next attempt. */
const DELIVERY_MS = 3_000;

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
  /** 0 before the first version. */
  readonly certifiedAge: () => number;
  /** Called whenever the weights have settled, also without training. */
  readonly onSettled: (settled: Updated) => void;
}

/**
 * The exchange loop of a Model with `code`, whose rounds are few and expensive. Validators stay in step: each trains a round, sends the
 * result, waits for that of its partners, and merges them. circles.ts says who they are, and patience.ts how long it waits. A validator that
 * has fallen behind by two rounds takes the age of the others with their weights. One that has no rounds left goes on merging.
 */
export class RoundLoop {
  readonly #options: RoundLoopOptions;
  readonly #circles: Circles;
  readonly #patience: Patience;
  readonly #merger: RoundMerger;
  readonly #wakeup: Wakeup;
  /** Each circle gets other weights of the same age. */
  readonly #mails: Readonly<Record<Circle, RoundMail>>;
  #age = 0;
  /** It is behind `#age` during a round. */
  #settledAge = 0;
  /** The age at which no validator had rounds left. */
  #overAt: number | undefined;

  constructor(options: RoundLoopOptions) {
    const timeoutMs = 1000 * (options.model.spec.code?.timeoutSeconds ?? DEFAULT_CODE_TIMEOUT_SECONDS);
    const circles = new Circles(options);
    const mail = (): RoundMail => new RoundMail(options);
    this.#options = options;
    this.#circles = circles;
    this.#patience = new Patience({
      ...options,
      timeoutMs,
      others: () => this.#others(),
      canDoWithout: (missing) => circles.canDoWithout(missing),
    });
    this.#merger = new RoundMerger({ ...options, circles, lastAge: () => this.#lastAge() });
    this.#mails = { fleet: mail(), ownSeats: mail(), followers: mail(), owners: mail(), leaders: mail() };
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

  /** Takes the weights that a peer had at an age. @returns whether they are kept */
  receive(peer: string, bytes: Frame, rows?: number, age?: number): boolean {
    const { isConvicted, rowWeights } = this.#options;
    const circle = this.#circles.of(peer);
    if (age === undefined || circle === undefined || isConvicted?.(peer)) return false;
    if (!this.#mails[circle].receive(peer, { age, bytes }, this.#age)) return false;
    rowWeights?.heard(peer, rows);
    this.#patience.delivered(peer);
    this.#wakeup.wake();
    return true;
  }

  /** Runs until aborted. Rejects when the learner stops, or the code fails. */
  async run(signal: AbortSignal): Promise<void> {
    const { isPaused, firstAge, monotonic } = this.#options;
    for (const mail of Object.values(this.#mails)) mail.open(signal);
    let from = firstAge();
    let settled = await this.#settle();
    // Untrained weights are never sent. Others tell the partners that this validator has started again.
    if (settled.age > from) await this.#send(this.#circles.steps().flat());
    for (let changedAt = monotonic(); !signal.aborted; ) {
      // It is asked also after the end, since that has the last weights certified.
      const rests = isPaused?.() === true || settled.end !== undefined;
      if (rests && !this.#hasMail() && from === firstAge()) {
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
    const { learner, model, rowWeights, waitMilliseconds, certifiedAge, monotonic, on } = this.#options;
    const began = monotonic();
    const trained = await learner.update(1);
    const milliseconds = monotonic() - began;
    this.#age = trained.age;
    rowWeights?.trained(trained.rows);
    for (const step of this.#circles.steps()) {
      const since = monotonic();
      await this.#send(step.filter((circle) => circle !== 'followers'));
      await this.#waitWhile(() => this.#awaitsPartners(step, since), signal);
      // A short round would replace the message before that attempt.
      const deliverUntil = monotonic() + DELIVERY_MS;
      await this.#waitWhile(() => this.#owesPartner(step) && monotonic() < deliverUntil, signal);
      if (signal.aborted) return undefined;
      this.#merger.begin(this.#age);
      await this.#merge(step, (circle, age) => this.#merger.isDue(circle, age, this.#age));
    }
    const settled = await this.#settleAndPassOn(trained.age);
    on.updated({ ...settled, milliseconds });
    if (settled.end !== undefined) return settled;
    // Votes need the code too, and would wait behind each further round.
    const votesUntil = settled.age % everyAgeOf(model.spec) === 0 ? monotonic() + milliseconds : 0;
    await this.#waitWhile(() => certifiedAge() < settled.age && monotonic() < votesUntil, signal);
    const rest = began + waitMilliseconds - monotonic();
    if (rest > 0 && model.spec.learning.pace !== 'adaptive')
      await this.#options.sleep(rest, signal).catch(() => undefined);
    return settled;
  }

  /** Merges what arrives while nothing is trained. The average of a seat's own fleet is complete by then. */
  async #mergeLate(): Promise<Updated> {
    const before = this.#age;
    const last = this.#circles.steps().at(-1) ?? [];
    await this.#merge(last, () => true);
    for (const mail of this.#mailsBesides(last))
      for (const { message } of mail.take(this.#age, () => true)) discardFrame(message.bytes);
    return this.#settleAndPassOn(before);
  }

  /** Merges the newest due message of each party. */
  async #merge(step: readonly Circle[], isDue: (circle: Circle, age: number) => boolean): Promise<void> {
    const taken = step.flatMap((circle) => this.#mails[circle].take(this.#age, ({ age }) => isDue(circle, age)));
    const due = taken.filter(({ peer }) => !this.#options.isConvicted?.(peer));
    const outcomes = await this.#merger.merge(due, this.#age);
    // Some may have been left out.
    for (const { message } of taken) discardFrame(message.bytes);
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
    await this.#send(circles.filter((circle) => hasSkipped || circle === 'followers'));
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
    const { isConvicted, reportOf } = this.#options;
    const circles = this.#circles;
    const awaited = step.flatMap((circle) => {
      const senders = circles.partners(circle, this.#present()).senders.filter((peer) => !isConvicted?.(peer));
      const heard = senders.filter((peer) => (this.#mails[circle].heardOf(peer) ?? -1) >= this.#age);
      const parties = new Set(heard.map((peer) => circles.partyOf(peer)));
      const missing = senders.filter((peer) => !parties.has(circles.partyOf(peer)));
      // A seat may itself be waiting for another owner, and nothing that is trained meanwhile would reach the others.
      if (circle === 'leaders' && missing.every((peer) => (reportOf(peer)?.age ?? 0) < this.#age)) return missing;
      const trainsOutOfReach = (peer: string): boolean =>
        this.#mails[circle].heardOf(peer) === undefined && circles.isOutOfReach(peer) && this.#patience.isWorking(peer);
      // Each is asked, so that their times run side by side.
      return missing.filter((peer) => !trainsOutOfReach(peer) && this.#patience.awaits(peer, this.#age, since));
    });
    return awaited.length > 0;
  }

  /** Whether a partner that has sent its weights of this round lacks ours. */
  #owesPartner(step: readonly Circle[]): boolean {
    return step.some((circle) => {
      const mail = this.#mails[circle];
      const { receivers } = this.#circles.partners(circle, this.#present());
      return circle !== 'followers' && receivers.some((peer) => mail.heardOf(peer) === this.#age && mail.owes(peer));
    });
  }

  #awaitsEnd(since: number): boolean {
    const hasRoundsLeft = (peer: string): boolean => {
      const heard = this.#mails[this.#circles.of(peer) ?? 'fleet'].heardOf(peer);
      return this.#patience.hasRoundsLeft(peer, heard ?? 0, since);
    };
    const isMerging = this.#merger.isOpenAt(this.#age);
    const last = this.#circles.steps().at(-1) ?? [];
    return (isMerging && this.#awaitsPartners(last, since)) || this.#others().some(hasRoundsLeft);
  }

  async #waitWhile(isWaiting: () => boolean, signal: AbortSignal): Promise<void> {
    while (!signal.aborted && isWaiting()) await this.#wakeup.sleep(RECHECK_MS, signal);
  }

  /** Sends the present weights. */
  async #send(circles: readonly Circle[]): Promise<void> {
    const posts = circles.map((circle) => ({ circle, ...this.#circles.partners(circle, this.#present()) }));
    const isWanted = posts.some(({ receivers }) => receivers.length > 0);
    const bytes = isWanted ? await this.#options.learner.message() : undefined;
    for (const { circle, receivers } of posts) this.#mails[circle].post(bytes && { age: this.#age, bytes }, receivers);
  }

  #hasMail(): boolean {
    return Object.values(this.#mails).some(({ isEmpty }) => !isEmpty);
  }

  #mailsBesides(circles: readonly string[]): readonly RoundMail[] {
    return Object.entries(this.#mails).flatMap(([circle, mail]) => (circles.includes(circle) ? [] : mail));
  }

  #present(): Round {
    return { age: this.#age, isLast: this.#age >= this.#lastAge() };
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
