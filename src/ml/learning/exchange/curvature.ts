import { mergeInto } from '../model/weight-layout.ts';
import { distanceOf } from './guard.ts';
import { lossAfterMerge, type Trainee } from './trainee.ts';

/** The share of a received model in the centre. The curvature is measured at this point too, so that its loss can be used again. */
const CENTRE_SHARE = 1 / 8;
/** The first models have larger shares, as if the start counted as this many. */
const START_WEIGHT = 3;
/** This many models are compared with the local one, since the few that have come may all be from attackers. */
const FIRST_MODELS = 8;
/** Number of past curvatures that are kept. */
const MEMORY = 32;
/** A model counts fully from this share of the usual curvature on. Few honest models have less. */
const ENOUGH = 0.5;
const POWER = 4;
/** A model whose loss is below this share of the centre's is ahead of it. */
const AHEAD = 0.8;

/** What the reference set is asked for. */
export type Measured = Pick<Trainee, 'baselineLoss' | 'referenceLoss' | 'mergedReferenceLoss'>;

/** Weights with their loss on the reference set. */
export interface Centre {
  readonly flat: Float32Array;
  readonly loss: number;
}

/** The loss along the straight line from a centre to a model. */
export interface Line {
  /** How much the loss bends upwards, for each squared unit of distance. NaN if the model is the centre. */
  readonly curvature: number;
  /** The loss of the model. */
  readonly loss: number;
  /** The loss after `CENTRE_SHARE` of the way. */
  readonly nearLoss: number;
}

/** Evaluates the reference set twice. */
export function lineTo(model: Float32Array, centre: Centre, trainee: Measured): Line {
  const loss = trainee.referenceLoss(model);
  const nearLoss = lossAfterMerge(trainee, centre.flat, model, CENTRE_SHARE);
  const ifStraight = centre.loss + CENTRE_SHARE * (loss - centre.loss);
  const { absolute } = distanceOf(centre.flat, model);
  return { curvature: absolute === 0 ? Number.NaN : (ifStraight - nearLoss) / absolute ** 2, loss, nearLoss };
}

/** A model that is about to be merged. */
export interface Arrival {
  readonly received: Float32Array;
  /** The local weights. */
  readonly own: Float32Array;
  readonly sender?: string | undefined;
}

/**
 * Lets models count less that differ from the others in a way that training does not explain. See docs/adr/0110.
 *
 * An honest model differs from the centre, a running mean of the received models, by gradient steps on its sender's rows. Gradients point
 * where the loss is most sensitive, so the loss bends sharply on the way to such a model. Poison that looks honest must go where the
 * reference set hardly notices it. There the loss is nearly straight, and training does not undo the move, so it adds up.
 *
 * For example, on the way to a model that was just trained on one digit, the loss first falls and then rises from 0.6 to 2.5. On the
 * way to one of the attack ALIE, which is even further away, it only rises to 0.9.
 *
 * Each model is judged by itself, so a sender has no credit to earn and spend. It keeps one copy of the weights.
 */
export class CurvatureCheck {
  readonly #trainee: Measured;
  #centre: Float32Array | undefined;
  /** Undefined until the present centre is evaluated. */
  #centreLoss: number | undefined;
  #count = 0;
  #past: { readonly sender: string | undefined; readonly curvature: number }[] = [];

  constructor(trainee: Measured) {
    this.#trainee = trainee;
  }

  /** Starts again from these weights, which are copied. */
  reset(weights: Float32Array): void {
    if (this.#centre === undefined) this.#centre = weights.slice();
    else this.#centre.set(weights);
    this.#centreLoss = undefined;
    this.#count = 0;
    this.#past = [];
  }

  /**
   * @param allowed 0..1: how much the model counts for other reasons. It enters the centre with no more than that
   * @returns 0..1: a further factor for it
   */
  weigh({ received, own, sender }: Arrival, allowed: number): number {
    const trainee = this.#trainee;
    this.#centre ??= own.slice();
    const centre = { flat: this.#centre, loss: this.#centreLoss ?? trainee.referenceLoss(this.#centre) };
    const { curvature, loss, nearLoss } = lineTo(received, centre, trainee);
    if (Number.isFinite(curvature)) this.#past = [...this.#past.slice(1 - MEMORY), { sender, curvature }];
    const usual = this.#count < FIRST_MODELS ? lineTo(own, centre, trainee).curvature : this.#medianOfSenders();

    // The way to a model that has learned much more is straight too. A blank model has the baseline loss, and is never ahead.
    const isAhead = loss < AHEAD * Math.min(centre.loss, trainee.baselineLoss);
    const isComparable = usual > 0 && !Number.isNaN(curvature);
    const weight = isAhead || !isComparable ? 1 : Math.min(1, Math.max(0, curvature / (ENOUGH * usual))) ** POWER;

    this.#count++;
    const share = allowed * weight * Math.max(CENTRE_SHARE, 1 / (START_WEIGHT + this.#count));
    mergeInto(centre.flat, received, share);
    this.#centreLoss = share === CENTRE_SHARE ? nearLoss : undefined;
    return weight;
  }

  /**
   * Only the latest model of each sender counts, so that sending more often does not move the median. Of two middle values it is the
   * lower one. So one of two senders cannot shut the other out.
   */
  #medianOfSenders(): number {
    const latest = new Map(this.#past.map(({ sender, curvature }) => [sender, curvature]));
    const sorted = [...latest.values()].sort((a, b) => a - b);
    return sorted[Math.floor((sorted.length - 1) / 2)] ?? Number.NaN;
  }
}
