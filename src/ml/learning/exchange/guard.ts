import { Distances } from './distances.ts';
import { HARMLESS_SHARE, LossGate } from './loss-gate.ts';
import { lossAfterMerge, type Trainee } from './trainee.ts';

/** Nothing is clipped until this number of models has been received. */
const MIN_SAMPLES = 16;
/** The radius is this quantile of past distances. */
const QUANTILE = 0.3;
/** Fractions of the step towards a model that are tried if the whole step leads to a loss above the limit. */
const BACKTRACKING = [0.5, 0.25] as const;
/** From this distance on, relative to the norm of the local weights, a model cannot be the local one after some training. */
export const FAR = 0.5;

/**
 * Norm clipping: a received model that is further from the local weights than a radius is moved towards them, onto the ball of that
 * radius. The radius adapts to the distances of received models: honest models are close to each other, and a harmful one has to
 * differ from them.
 */
export class NormClipper {
  readonly #distances = new Distances(MIN_SAMPLES);

  /**
   * @param isFromNeighbour whether a neighbour sent it; others do not change the radius
   * @returns 0..1: how far to move towards a model at this distance
   */
  clip(distance: number, isFromNeighbour = true): number {
    const radius = this.#distances.quantile(QUANTILE) ?? distance;
    if (isFromNeighbour) this.#distances.remember(distance);
    return distance <= radius ? 1 : radius / distance;
  }
}

/** The guard's judgement of a received model. */
export interface Judgement {
  /** ||own - received|| / ||own|| */
  readonly distance: number;
  /**
   * The fraction by which a merge would reduce the local loss on the reference set; below 0 if it would increase it. Where the received
   * model is no worse than the local one, or has hardly any share, its loss is compared instead. 0 for a model that is as good as
   * the others received recently, where validators have the same kind of data: then the local weights are not evaluated, which saves
   * half of the time.
   */
  readonly gain: number;
  /** 0..1: how far to move towards it. */
  readonly strength: number;
  /** Why it must not be merged; absent if it may. */
  readonly reason?: string;
}

/** Decides about received models. */
export interface Judge {
  /** See Guard.judge. @param sender identifies the neighbour */
  judge(
    own: Float32Array,
    received: Float32Array,
    share: number,
    isWhole: boolean,
    trust: number,
    isFromNeighbour?: boolean,
    sender?: string,
  ): Judgement;
  /** Called before the model of another owner is judged. */
  metOtherOwner?(): void;
}

/** What a guard needs of a trainee. */
type Judged = Pick<Trainee, 'baselineLoss' | 'referenceLoss' | 'mergedReferenceLoss'>;

/** How strict a guard is. */
export interface GuardOptions {
  /** Whether distant models are clipped. */
  readonly clips: boolean;
  /** Whether all validators have the same kind of data, so that honest models are similar. */
  readonly isIid: boolean;
}

/**
 * Judges a received model before it is merged. The reference set decides whether it is good enough, clipping limits how far it can
 * move the local model, and the reputation of its sender weighs it.
 *
 * Where validators have different data, a model that was just trained on two labels is bad at all others, but useful to a
 * validator that does not know these two. So there a model is also accepted when merging it improves the local model. The
 * sender's reputation always depends on the effect of the merge. The validator with the hardest rows often sends the worst
 * models. If it were refused, the fleet would never learn these rows. So a near model is shortened until it is good enough, which
 * gives its sender nothing that it could not have sent itself.
 *
 * Where they have the same kind of data, the loss on the reference set can fall to almost 0 while one validator still has rows
 * to learn. Its models are accepted if the loss after the merge is negligible. Otherwise the fleet would never learn these rows,
 * and refuse it for ever.
 */
export class Guard implements Judge {
  readonly #judged: Judged;
  readonly #gate: LossGate;
  readonly #clipper: NormClipper | undefined;

  constructor(judged: Judged, { clips, isIid }: GuardOptions) {
    this.#judged = judged;
    this.#gate = new LossGate(judged.baselineLoss, isIid);
    this.#clipper = clips ? new NormClipper() : undefined;
  }

  /**
   * @param share of the received model in the merged one
   * @param isWhole whether it replaces the local model, and hence is not clipped
   * @param trust 0..1: reputation of the sender
   * @param isFromNeighbour whether a neighbour sent it: later models are compared with it then
   */
  judge(
    own: Float32Array,
    received: Float32Array,
    share: number,
    isWhole: boolean,
    trust: number,
    isFromNeighbour = true,
  ): Judgement {
    const { absolute, norm } = distanceOf(own, received);
    const distance = absolute === 0 ? 0 : absolute / norm;
    const mayShorten = isFromNeighbour && !isWhole && distance < FAR;
    const { gain, strength, reason } = this.#judgeByLoss(own, received, share, isFromNeighbour, mayShorten);
    if (reason !== undefined) return { distance, gain, strength, reason };
    const clipped = isWhole || this.#clipper === undefined ? 1 : this.#clipper.clip(absolute, isFromNeighbour);
    return { distance, gain, strength: isWhole ? 1 : Math.min(strength, clipped) * trust };
  }

  /** Judges by the reference set. */
  #judgeByLoss(
    own: Float32Array,
    received: Float32Array,
    share: number,
    isFromNeighbour: boolean,
    mayShorten: boolean,
  ): Omit<Judgement, 'distance'> {
    const loss = this.#judged.referenceLoss(received);
    if (this.#gate.isUsual(loss, share, isFromNeighbour)) {
      this.#gate.remember(loss, share);
      return { gain: 0, strength: 1 };
    }
    const before = this.#judged.referenceLoss(own);
    const after = loss > before && share >= HARMLESS_SHARE ? lossAfterMerge(this.#judged, own, received, share) : loss;
    const limit = this.#gate.limit(before, share, isFromNeighbour);
    if (isFromNeighbour) this.#gate.remember(loss, share);
    const { negligible } = this.#gate;
    const gain = gainOf(before, after, negligible);
    const isNarrow = this.#gate.isNarrow(isFromNeighbour);
    const isHarmless = isNarrow ? after <= negligible && loss < this.#judged.baselineLoss : after <= before;
    // NaN and Infinity are above every limit.
    if (loss <= limit || isHarmless) return { gain, strength: 1 };
    const parts = mayShorten && !isNarrow ? BACKTRACKING : [];
    const strength = parts.find((part) => lossAfterMerge(this.#judged, own, received, part) <= limit);
    if (strength !== undefined) return { gain, strength };
    return {
      gain,
      strength: 0,
      reason: `its loss on the reference set is ${loss.toPrecision(3)}, the limit is ${limit.toPrecision(3)}`,
    };
  }
}

/** All negligible losses count as equal. A loss that is not a number counts as the greatest harm. */
function gainOf(before: number, after: number, negligible: number): number {
  const [from, to] = [Math.max(before, negligible), Math.max(after, negligible)];
  const gain = (from - to) / from;
  return after >= 0 && Number.isFinite(gain) ? gain : Number.NEGATIVE_INFINITY;
}

/** ||own - received||, and ||own||. */
export function distanceOf(
  own: Float32Array,
  received: Float32Array,
): { readonly absolute: number; readonly norm: number } {
  let absolute = 0;
  let norm = 0;
  const { length } = own;
  for (let i = 0; i < length; i++) {
    const w = own[i] as number;
    const difference = w - (received[i] as number);
    absolute += difference * difference;
    norm += w * w;
  }
  return { absolute: Math.sqrt(absolute), norm: Math.sqrt(norm) };
}
