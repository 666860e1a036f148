import { Distances } from './distances.ts';
import { HARMLESS_SHARE, ProbeGate } from './loss-gate.ts';
import { lossAfterMerge, type Trainee } from './trainee.ts';

/** Nothing is clipped before so many models were received. */
const ENOUGH = 16;
/** The radius is this quantile of past distances. */
const QUANTILE = 0.3;
/** Parts of the way towards a model that are tried, where the whole way leads to a loss above the limit. */
const SHORTER = [0.5, 0.25] as const;
/** From this distance on, relative to the norm of the own weights, a model is not the own one after some training. */
export const FAR = 0.5;

/**
 * Clipping: a received model that is further from the own weights than a radius is moved towards them, onto the ball of that
 * radius. The radius adapts to the distances of received models: honest models are close to each other, and a harmful one has to
 * differ from them.
 */
export class Ball {
  readonly #distances = new Distances(ENOUGH);

  /**
   * @param isNeighbours whether a neighbour sent it; others do not change the radius
   * @returns 0..1: how far to move towards a model at this distance
   */
  clip(distance: number, isNeighbours = true): number {
    const radius = this.#distances.quantile(QUANTILE) ?? distance;
    if (isNeighbours) this.#distances.remember(distance);
    return distance <= radius ? 1 : radius / distance;
  }
}

/** The guard's judgement of a received model. */
export interface Judgement {
  /** ||own - received|| / ||own|| */
  readonly distance: number;
  /**
   * By which share a merge would reduce the own loss on the shared probe; below 0 if it would increase it. Where the received
   * model is no worse than the own one, or has hardly any share, its own loss is compared instead. 0 for a model that is as good as
   * the others received lately, where validators have the same kind of data: then the own weights are not evaluated, which saves
   * half of the time.
   */
  readonly gain: number;
  /** 0..1: how far to move towards it. */
  readonly force: number;
  /** Why it must not be merged; absent if it may. */
  readonly reason?: string;
}

/** What a guard needs of a trainee. */
type Judged = Pick<Trainee, 'guessing' | 'probe' | 'probeMerged'>;

/** How strict a guard is. */
export interface GuardOptions {
  /** Whether distant models are clipped. */
  readonly clips: boolean;
  /** Whether all validators have the same kind of data, so that honest models are similar. */
  readonly alike: boolean;
}

/**
 * Judges a received model before it is merged. The shared probe decides whether it is good enough, clipping limits how far it can
 * move the own model, and the reputation of its sender weighs it.
 *
 * Where validators have different data, a model that was just trained on two labels is bad at all others, but useful to a validator
 * that does not know these two. So there a model is also accepted when merging it improves the own model. The sender's reputation
 * always depends on the effect of the merge. The validator with the hardest rows often sends the worst models. If it were refused, the fleet would
 * never learn these rows. So a near model is shortened until it is good enough, which gives its sender nothing that it could not have sent itself.
 *
 * Where they have the same kind of data, the loss on the probe can fall to almost 0 while one validator still has rows to learn. Its models
 * are accepted if the loss after the merge is negligible. Otherwise the fleet would never learn these rows, and refuse it for ever.
 */
export class Guard {
  readonly #judged: Judged;
  readonly #gate: ProbeGate;
  readonly #ball: Ball | undefined;

  constructor(judged: Judged, { clips, alike }: GuardOptions) {
    this.#judged = judged;
    this.#gate = new ProbeGate(judged.guessing, alike);
    this.#ball = clips ? new Ball() : undefined;
  }

  /**
   * @param share of the received model in the merged one
   * @param isWhole whether it replaces the own model, and hence is not clipped
   * @param trust 0..1: reputation of the sender
   * @param isNeighbours whether a neighbour sent it: later models are compared with it then
   */
  judge(
    own: Float32Array,
    received: Float32Array,
    share: number,
    isWhole: boolean,
    trust: number,
    isNeighbours = true,
  ): Judgement {
    const { apart, length } = distanceOf(own, received);
    const distance = apart === 0 ? 0 : apart / length;
    const mayShorten = isNeighbours && !isWhole && distance < FAR;
    const { gain, force, reason } = this.#judgeByProbe(own, received, share, isNeighbours, mayShorten);
    if (reason !== undefined) return { distance, gain, force, reason };
    const clipped = isWhole || this.#ball === undefined ? 1 : this.#ball.clip(apart, isNeighbours);
    return { distance, gain, force: isWhole ? 1 : Math.min(force, clipped) * trust };
  }

  /** Judges by the shared probe. */
  #judgeByProbe(
    own: Float32Array,
    received: Float32Array,
    share: number,
    isNeighbours: boolean,
    mayShorten: boolean,
  ): Omit<Judgement, 'distance'> {
    const loss = this.#judged.probe(received);
    if (this.#gate.isUsual(loss, share, isNeighbours)) {
      this.#gate.remember(loss, share);
      return { gain: 0, force: 1 };
    }
    const before = this.#judged.probe(own);
    const after = loss > before && share >= HARMLESS_SHARE ? lossAfterMerge(this.#judged, own, received, share) : loss;
    const limit = this.#gate.limit(before, share, isNeighbours);
    if (isNeighbours) this.#gate.remember(loss, share);
    const { negligible } = this.#gate;
    const gain = gainOf(before, after, negligible);
    const isNarrow = this.#gate.isNarrow(isNeighbours);
    const isHarmless = isNarrow ? after <= negligible && loss < this.#judged.guessing : after <= before;
    // NaN and Infinity are above every limit.
    if (loss <= limit || isHarmless) return { gain, force: 1 };
    const parts = mayShorten && !isNarrow ? SHORTER : [];
    const force = parts.find((part) => lossAfterMerge(this.#judged, own, received, part) <= limit);
    if (force !== undefined) return { gain, force };
    return {
      gain,
      force: 0,
      reason: `its loss on the shared probe is ${loss.toPrecision(3)}, the limit is ${limit.toPrecision(3)}`,
    };
  }
}

/** All negligible losses count as equal. A loss that is not a number counts as the greatest harm. */
function gainOf(before: number, after: number, negligible: number): number {
  const [from, to] = [Math.max(before, negligible), Math.max(after, negligible)];
  const gain = (from - to) / from;
  return after >= 0 && Number.isFinite(gain) ? gain : Number.NEGATIVE_INFINITY;
}

function distanceOf(own: Float32Array, received: Float32Array): { readonly apart: number; readonly length: number } {
  let apart = 0;
  let length = 0;
  for (let i = 0; i < own.length; i++) {
    const w = own[i] as number;
    apart += (w - (received[i] as number)) ** 2;
    length += w * w;
  }
  return { apart: Math.sqrt(apart), length: Math.sqrt(length) };
}
