import { dropOldest } from '../../../../lib/base/index.ts';
import { distanceOf, type Judge, type Judgement } from '../../exchange/guard.ts';
import { lossAfterMerge, type Trainee } from '../../exchange/trainee.ts';

/** Weights are near if they are at most this many usual rounds away from where the round began. */
const NEAR_ROUNDS = 2;
/** Weights that do not help are refused beyond this multiple of that radius. Within it, they are clipped. */
const REFUSED_RADII = 2;
/** A merge is harmful if its loss is this many times that of the first weights, and of those before the round. */
const HARMFUL_FACTOR = 2;
/** The lengths of this many senders' rounds are remembered. */
const MAX_SENDERS = 64;

export interface RoundGuardOptions {
  readonly trainee: Pick<Trainee, 'baselineLoss' | 'referenceLoss' | 'mergedReferenceLoss'>;
  /** The weights that the last round has left. */
  readonly settled: () => Float32Array;
  /** False with `learning.clip: none`. Then only harmful merges are refused. */
  readonly clips: boolean;
}

/**
 * Judges the weights of a round by how far they have moved, and evaluates only those that have moved unusually far. See ADR 104.
 *
 * Their loss says little: weights that were just trained on other labels are worse here than untrained ones, and yet the average needs
 * them. Each evaluation also costs a pass of the real model. Near weights can still do harm, for example with a negative variance in
 * BatchNorm. That shows when the round settles. The round is then undone, and from there on each merge is evaluated.
 */
export class RoundGuard implements Judge {
  readonly #options: RoundGuardOptions;
  /** How far the last weights of each sender were from the settled ones. */
  readonly #lengths = new Map<string, number>();
  /** How far the last round has moved the own weights. */
  #ownLength = 0;
  #hasJudged = false;
  #hasUnevaluated = false;
  #evaluatesAll = false;
  #hasClipped = false;

  constructor(options: RoundGuardOptions) {
    this.#options = options;
  }

  /** Whether a round had to be undone. */
  get evaluatesAll(): boolean {
    return this.#evaluatesAll;
  }

  /** Whether weights of this round have counted less than their share. */
  get hasClipped(): boolean {
    return this.#hasClipped;
  }

  judge(
    own: Float32Array,
    received: Float32Array,
    share: number,
    _isWhole: boolean,
    trust: number,
    _isFromNeighbour?: boolean,
    sender = '',
  ): Judgement {
    const { trainee, clips } = this.#options;
    const settled = this.#options.settled();
    // Before the first merge, the own weights are as the round has left them.
    if (!this.#hasJudged) this.#ownLength = distanceOf(own, settled).absolute || this.#ownLength;
    this.#hasJudged = true;
    const length = distanceOf(received, settled).absolute;
    dropOldest(this.#lengths.set(sender, length), MAX_SENDERS);
    const { absolute: apart, norm } = distanceOf(own, received);
    const distance = apart === 0 ? 0 : apart / norm;
    const radius = NEAR_ROUNDS * this.#usualLength();
    const isNear = length <= radius;
    const accepted = { distance, gain: 0, strength: trust };
    if (isNear && !this.#evaluatesAll) {
      this.#hasUnevaluated = true;
      return accepted;
    }
    const refused = (reason: string): Judgement => ({ distance, gain: -1, strength: 0, reason });
    const loss = lossAfterMerge(trainee, own, received, share);
    if (this.#isHarmful(loss)) return refused(`merging it gives the loss ${loss.toPrecision(3)}`);
    // With the whole share, it is the result of the own seats, or these weights are untrained.
    if (isNear || !clips || share === 1 || loss <= this.#lossToBeat(own)) return accepted;
    if (length > REFUSED_RADII * radius)
      return refused('it is much further away than a round leads, and merging it raises the loss');
    this.#hasUnevaluated = true;
    this.#hasClipped = true;
    // With the power 1, all such weights would move the average equally far.
    return { ...accepted, strength: trust * (radius / length) ** 2 };
  }

  /** Ends a round. @returns false if it must be undone, since weights that were not evaluated have harmed it */
  settles(lossOfMerged: () => number): boolean {
    const isHarmed = this.#hasUnevaluated && this.#isHarmful(lossOfMerged());
    this.#evaluatesAll ||= isHarmed;
    this.#hasUnevaluated = false;
    this.#hasJudged = false;
    this.#hasClipped = false;
    return !isHarmed;
  }

  /**
   * Far weights must improve on the own ones. The start of the round would be too easy to beat: with skewed labels, half of the own
   * weights and zeros do that. Only the first round is judged by its start, so that unequal first weights are merged.
   */
  #lossToBeat(own: Float32Array): number {
    const { trainee, settled } = this.#options;
    const isFirstRound = trainee.referenceLoss(settled()) === trainee.baselineLoss;
    return isFirstRound ? trainee.baselineLoss : trainee.referenceLoss(own);
  }

  /** The own length or the lower median, which senders can raise only if they are the majority. */
  #usualLength(): number {
    const sorted = [this.#ownLength, ...this.#lengths.values()].sort((a, b) => a - b);
    return Math.max(this.#ownLength, sorted[Math.floor((sorted.length - 1) / 2)] ?? 0);
  }

  /** NaN is above every limit. */
  #isHarmful(loss: number): boolean {
    const { trainee, settled } = this.#options;
    return !(loss <= HARMFUL_FACTOR * Math.max(trainee.baselineLoss, trainee.referenceLoss(settled())));
  }
}
