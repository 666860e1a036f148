/** The loss by which owners judge each other. It does not depend on how frequent a model takes each class to be. Pure. */
import type { ScoredRow } from './temperature.ts';

/** Few passes of proportional fitting come close, and cannot overfit a class with one row. */
const PASSES = 4;
const MIN_LOG_ODDS = -60;
/** The logits are multiplied by this while that lowers the loss, at most so often. */
const [COOLING, MAX_COOLINGS] = [0.8, 12];

type Rows = readonly Pick<ScoredRow, 'logits' | 'label'>[];

/**
 * For each row, half of its cross-entropy plus the probability of the wrong classes. A bias for each class is first fitted to all rows. A site
 * with other classes raises the plain loss of the others as much as one with false labels does, but only false labels raise this one.
 *
 * For the cross-entropy, scores that are too sure are damped. Otherwise false labels would seem to help a model that overfits, and true ones
 * to harm it. With noisy labels it is flat near the best weights, while reversed labels still raise the probability of the wrong classes.
 */
export function lossesWithClassBias(rows: Rows): number[] {
  const plain = lossesAtScale(rows, 1);
  let damped = plain;
  for (let step = 1; step <= MAX_COOLINGS; step++) {
    const cooler = lossesAtScale(rows, COOLING ** step);
    if (!(sumOf(cooler) < sumOf(damped))) break;
    damped = cooler;
  }
  return plain.map((loss, row) => (damped[row] as number) / 2 - Math.expm1(-loss));
}

const sumOf = (losses: readonly number[]): number => losses.reduce((sum, one) => sum + one, 0);

function lossesAtScale(rows: Rows, scale: number): number[] {
  const classes = rows[0]?.logits.length ?? 0;
  const [counts, odds] = [new Float64Array(classes), new Float64Array(rows.length * classes)];
  for (const [row, { logits, label }] of rows.entries()) {
    const top = logits.reduce((a, b) => Math.max(a, b));
    counts[label] = (counts[label] as number) + 1;
    for (let at = 0; at < classes; at++)
      odds[row * classes + at] = Math.exp(scale * Math.max(MIN_LOG_ODDS, (logits[at] as number) - top));
  }
  const prior = counts.slice();
  const totalOf = (row: number): number => {
    let total = 0;
    for (let at = 0; at < classes; at++) total += (prior[at] as number) * (odds[row * classes + at] as number);
    return total;
  };
  for (let pass = 0; pass < PASSES; pass++) {
    const expected = new Float64Array(classes);
    for (let row = 0; row < rows.length; row++) {
      const total = totalOf(row);
      for (let at = 0; at < classes; at++)
        expected[at] = (expected[at] as number) + (odds[row * classes + at] as number) / total;
    }
    prior.set(counts.map((count, at) => count && count / (expected[at] as number)));
  }
  const lossOf = (label: number, row: number): number =>
    -Math.log(((prior[label] as number) * (odds[row * classes + label] as number)) / totalOf(row));
  return rows.map(({ label }, row) => lossOf(label, row));
}
