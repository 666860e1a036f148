import { DEFAULT_CODE_TIMEOUT_SECONDS, everyAgeOf } from '../../../api/index.ts';
import { CodeFailedError, type MergeOutcome, type Updated } from '../../../ml/learning/index.ts';
import type { TrainingModel } from '../../../network/membership/index.ts';
import { Wakeup } from '../../wakeup.ts';
import type { ExchangeLoopOptions } from '../exchange-loop.ts';
import { Patience, type PatienceOptions } from './patience.ts';
import { type Message, RoundMail } from './round-mail.ts';
import { partnersOf } from './round-partners.ts';

/** How soon a wait notices the report or the certificate that ends it. */
const RECHECK_MS = 100;

export interface RoundLoopOptions
  extends Omit<ExchangeLoopOptions, 'routing' | 'sendPolicy' | 'pace' | 'seat' | 'random' | 'now' | 'neighbours'>,
    Pick<PatienceOptions, 'reportOf' | 'firstAge'> {
  readonly model: TrainingModel;
  readonly self: string;
  /** As the spec or the start of the code has named them. */
  readonly plannedRounds: number | undefined;
  /** 0 before the first version. */
  readonly certifiedAge: () => number;
  /** Called whenever the weights have settled, also without training. */
  readonly onSettled: (settled: Updated) => void;
}

/**
 * The exchange loop of a Model with `code`, whose rounds are few and expensive. Validators stay in step: each trains a round, sends the
 * result, waits for that of its partners, and merges them. patience.ts says how long it waits. A validator that has fallen behind by two
 * rounds takes the age of the others with their weights. One that has no rounds left goes on merging.
 */
export class RoundLoop {
  readonly #options: RoundLoopOptions;
  readonly #patience: Patience;
  readonly #wakeup: Wakeup;
  readonly #mail: RoundMail;
  #age = 0;
  /** The age at which no validator had rounds left. */
  #overAt: number | undefined;

  constructor(options: RoundLoopOptions) {
    const timeoutMs = 1000 * (options.model.spec.code?.timeoutSeconds ?? DEFAULT_CODE_TIMEOUT_SECONDS);
    this.#options = options;
    this.#patience = new Patience({ ...options, timeoutMs, others: () => this.#others() });
    this.#mail = new RoundMail(options);
    this.#wakeup = new Wakeup(options.sleep);
  }

  /** Whether all rounds of the fleet are trained, and merged into the local weights. */
  get isOver(): boolean {
    return this.#overAt === this.#age;
  }

  /** Takes the weights that a peer had at an age. */
  receive(peer: string, bytes: Uint8Array, rows?: number, age?: number): void {
    const { isConvicted, rowWeights } = this.#options;
    if (age === undefined || isConvicted?.(peer)) return;
    if (!this.#mail.receive(peer, { age, bytes }, this.#age)) return;
    rowWeights?.heard(peer, rows);
    this.#patience.delivered(peer);
    this.#wakeup.wake();
  }

  /** Runs until aborted. Rejects when the learner stops, or the code fails. */
  async run(signal: AbortSignal): Promise<void> {
    const { isPaused, firstAge, monotonic } = this.#options;
    this.#mail.open(signal);
    let from = firstAge();
    let settled = await this.#settle();
    // Untrained weights are never sent. Others tell the partners that this validator has started again.
    if (settled.age > from) await this.#send();
    for (let changedAt = monotonic(); !signal.aborted; ) {
      // It is asked also after the end, since that has the last weights certified.
      const rests = isPaused?.() === true || settled.end !== undefined;
      if (rests && this.#mail.isEmpty && from === firstAge()) {
        if (settled.end !== undefined && !this.#awaitsEnd(changedAt)) this.#overAt = this.#age;
        await this.#wakeup.sleep(RECHECK_MS, signal);
        continue;
      }
      from = firstAge();
      settled = (await (rests ? this.#mergeAndSettle(() => true) : this.#round(signal))) ?? settled;
      changedAt = monotonic();
    }
  }

  /** @returns undefined if it was aborted */
  async #round(signal: AbortSignal): Promise<Updated | undefined> {
    const { learner, model, rowWeights, waitMilliseconds, certifiedAge, monotonic, on } = this.#options;
    const began = monotonic();
    const trained = await learner.update(1);
    const trainedAt = monotonic();
    this.#age = trained.age;
    rowWeights?.trained(trained.rows);
    await this.#send();
    await this.#waitWhile(() => this.#awaitsPartners(trainedAt), signal);
    if (signal.aborted) return undefined;
    // The weights of a partner that is one round ahead are kept for the next round.
    const settled = await this.#mergeAndSettle(({ age }) => age !== trained.age + 1);
    const milliseconds = trainedAt - began;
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

  /** Merges the newest due message of each peer. */
  async #mergeAndSettle(isDue: (message: Message) => boolean): Promise<Updated> {
    const before = this.#age;
    const due = this.#mail.take(before, isDue).filter(({ peer }) => !this.#options.isConvicted?.(peer));
    const outcomes: MergeOutcome[] = [];
    for (const { peer, message } of due) outcomes.push(await this.#merge(peer, message));
    // A single peer with other tensors must not stop those that agree.
    if (2 * outcomes.length > this.#partners().senders.length && outcomes.every(isUnjudged))
      throw new CodeFailedError(
        `The weights of the other validators cannot be used here. Let the code build the same model on all. ${outcomes[0]?.reason}`,
      );
    const settled = await this.#settle();
    if (settled.age > before && settled.end === undefined) await this.#send();
    return settled;
  }

  async #merge(peer: string, { bytes }: Message): Promise<MergeOutcome> {
    const { learner, rowWeights, ages, on } = this.#options;
    const trust = this.#options.trust(peer) * (rowWeights?.weightOf(peer) ?? 1);
    const { byteLength } = bytes; // merging transfers the bytes to the worker
    const outcome = await learner.merge(bytes, { relation: 'peer', peer, trust, ages: ages?.(peer) ?? [] });
    on.merged(peer, byteLength, outcome);
    return outcome;
  }

  async #settle(): Promise<Updated> {
    const settled = await this.#options.learner.update(0);
    this.#age = settled.age;
    this.#options.onSettled(settled);
    return settled;
  }

  #awaitsPartners(since: number): boolean {
    const missing = this.#partners().senders.filter(
      (peer) => (this.#mail.heardOf(peer) ?? -1) < this.#age && !this.#options.isConvicted?.(peer),
    );
    // Each is asked, so that their times run side by side.
    return missing.filter((peer) => this.#patience.awaits(peer, this.#age, since)).length > 0;
  }

  #awaitsEnd(since: number): boolean {
    const hasRoundsLeft = (peer: string): boolean =>
      this.#patience.hasRoundsLeft(peer, this.#mail.heardOf(peer) ?? 0, since);
    return this.#awaitsPartners(since) || this.#others().some(hasRoundsLeft);
  }

  async #waitWhile(isWaiting: () => boolean, signal: AbortSignal): Promise<void> {
    while (!signal.aborted && isWaiting()) await this.#wakeup.sleep(RECHECK_MS, signal);
  }

  async #send(): Promise<void> {
    const { receivers } = this.#partners();
    const bytes = receivers.length === 0 ? undefined : await this.#options.learner.message();
    this.#mail.post(bytes && { age: this.#age, bytes }, receivers);
  }

  #partners(): ReturnType<typeof partnersOf> {
    const { model, self, members, plannedRounds, firstAge } = this.#options;
    const isLast = plannedRounds !== undefined && this.#age >= firstAge() + plannedRounds;
    return partnersOf(this.#age, { ...model.spec.learning, uid: model.uid, self, members: members(), isLast });
  }

  #others(): readonly string[] {
    const { members, self, isConvicted } = this.#options;
    return members().filter((peer) => peer !== self && !isConvicted?.(peer));
  }
}

const isUnjudged = ({ accepted, gain }: MergeOutcome): boolean => !accepted && Number.isNaN(gain);
