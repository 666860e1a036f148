/** Temperature scaling. Pure. See docs/adr/0065. */
import { argMax } from './logits.ts';

/** A normal prior keeps the scale near 1. Without it, a few rows make the probabilities worse. */
const PRIOR_PRECISION = 16;
/** Audits refuse a version whose norm is far above that of the weights in training. */
const MAX_SCALE = 2;
const BISECTIONS = 10;

export interface ScoredRow {
  readonly logits: Float32Array;
  readonly label: number;
  readonly weight: number;
}

/**
 * The factor for all logits, 1 / temperature, that minimises the weighted cross-entropy of the rows. It is positive.
 * @param sites how many will average their factors. They share the prior, so that the mean is near the factor of all their rows
 */
export function fitScale(rows: readonly ScoredRow[], sites = 1): number {
  let [low, high] = [0, MAX_SCALE];
  // The loss is convex in the scale, so its slope has at most one zero.
  for (let i = 0; i < BISECTIONS; i++) {
    const scale = (low + high) / 2;
    const slope = rows.reduce((sum, row) => sum + slopeOf(row, scale), (PRIOR_PRECISION / sites) * (scale - 1));
    if (slope > 0) high = scale;
    else low = scale;
  }
  return (low + high) / 2;
}

/** The derivative of a row's loss: its expected logit minus that of its label. */
function slopeOf({ logits, label, weight }: ScoredRow, scale: number): number {
  const top = logits[argMax(logits)] as number;
  let [powers, products] = [0, 0];
  for (const logit of logits) {
    const power = Math.exp(scale * (logit - top));
    powers += power;
    products += power * logit;
  }
  return weight * (products / powers - (logits[label] as number));
}
