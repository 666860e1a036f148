import { deepEqual } from '../../../../lib/base/index.ts';
import type { TrainingModel } from '../../../../network/membership/index.ts';
import { discardFrame } from '../round-files.ts';
import type { Circle, Circles, Round } from './circles.ts';
import { MIN_ROUNDED_BYTES } from './round-difference.ts';
import type { RoundLearner } from './round-learner.ts';
import { RoundMail, type RoundMailOptions } from './round-mail.ts';

export interface RoundPostOptions extends RoundMailOptions {
  readonly model: TrainingModel;
  readonly learner: Pick<RoundLearner, 'message' | 'change'>;
  readonly circles: Pick<Circles, 'partners'>;
}

/** Has a mail for each circle, since each gets other weights of the same age. It decides in which form the own work is sent. */
export class RoundPost {
  readonly mails: Readonly<Record<Circle, RoundMail>>;
  readonly #options: RoundPostOptions;

  constructor(options: RoundPostOptions) {
    const mail = (): RoundMail => new RoundMail(options);
    this.#options = options;
    this.mails = { fleet: mail(), ownSeats: mail(), followers: mail(), owners: mail(), leaders: mail() };
  }

  get hasMail(): boolean {
    return Object.values(this.mails).some(({ isEmpty }) => !isEmpty);
  }

  /** Messages are sent from now on, until the signal is aborted. */
  open(signal: AbortSignal): void {
    for (const mail of Object.values(this.mails)) mail.open(signal);
  }

  /** Drops what these circles have sent up to an age. @param kept the circles that keep theirs */
  dropBesides(kept: readonly string[], age: number): void {
    const others = Object.entries(this.mails).flatMap(([circle, mail]) => (kept.includes(circle) ? [] : mail));
    for (const { message } of others.flatMap((mail) => mail.take(age, () => true))) discardFrame(message.bytes);
  }

  /**
   * Sends the present weights. Those of the last round are never rounded, so that a run ends with an exact average.
   * @param hasEnded whether the local code has no further round. A loop that names no number of rounds says so only at its end
   */
  async send(circles: readonly Circle[], round: Round, hasEnded = false): Promise<void> {
    const { learner, model } = this.#options;
    const posts = circles.map((circle) => ({ circle, receivers: this.#receiversOf(circle, round) }));
    const [wanted, ...others] = posts.filter(({ receivers }) => receivers.length > 0);
    const mayRound = model.spec.learning.compression.bits === 8 && !round.isLast && !hasEnded;
    const last = wanted && this.mails[wanted.circle].sent;
    const base = mayRound && others.length === 0 && last?.isBase ? last.bytes : undefined;
    const made = wanted && (await learner.message(base));
    for (const { circle, receivers } of posts) {
      const next = this.#receiversOf(circle, { ...round, age: round.age + 1 });
      const isLarge = (made?.bytes.byteLength ?? 0) >= MIN_ROUNDED_BYTES;
      const isBase = mayRound && isLarge && deepEqual(next.toSorted(), receivers.toSorted());
      this.mails[circle].post(made && { ...made, age: round.age, isBase }, receivers);
    }
    discardFrame(made?.bytes);
    discardFrame(made?.difference?.bytes);
  }

  /** Sends what the last round has changed, as the own part of a round that the partners may have ended already. */
  async sendChange(round: Round): Promise<void> {
    const bytes = await this.#options.learner.change();
    this.mails.fleet.post({ age: round.age, bytes, isChange: true }, this.#receiversOf('fleet', round));
    discardFrame(bytes);
  }

  /** Whether a partner that has sent its weights of this round lacks ours. */
  owesPartner(step: readonly Circle[], round: Round): boolean {
    return step.some((circle) => {
      const mail = this.mails[circle];
      const isOwed = (peer: string): boolean => mail.heardOf(peer) === round.age && mail.owes(peer);
      return circle !== 'followers' && this.#receiversOf(circle, round).some(isOwed);
    });
  }

  #receiversOf(circle: Circle, round: Round): readonly string[] {
    return this.#options.circles.partners(circle, round).receivers;
  }
}
