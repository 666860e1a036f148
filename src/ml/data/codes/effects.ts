/**
 * Target encoding: the effect of a code is how far the labels of its rows lie from the mean. All operations are exactly rounded, so
 * every processor gets the same effects. Pure. See ADR 117.
 */
import { MAX_TARGET, robustTargetScaling } from '../bins/column-statistics.ts';
import type { Labels } from '../dataset.ts';

/** With more classes, several share one effect. */
export const MAX_EFFECTS = 16;
/** Each code counts as if it had this many further rows with the mean label, so that a rare one has a small effect. */
export const PRIOR_ROWS = 4;
const PRECISION = 10_000;

/** For each feature of a column, the effect of each code or word. */
export type Effects = readonly (readonly number[])[];

/** One for a quantity or two classes, else one for each class. @param classes 0 for regression */
export const effectCount = (classes: number): number => (classes <= 2 ? 1 : Math.min(classes, MAX_EFFECTS));

/** The classes whose share of a code's rows an effect measures. */
export const classesOfEffect = (classes: readonly string[], effect: number): readonly string[] =>
  classes.length <= 2 ? classes.slice(1) : classes.filter((_, label) => label % MAX_EFFECTS === effect);

export interface CodedRows {
  /** For each row, the index of its code; -1 if it has none. */
  readonly codes: Int32Array;
  readonly labels: Labels;
  /** 0 for regression. */
  readonly classes: number;
}

/** @param count number of codes */
export function effectsOf(rows: CodedRows, count: number): Effects {
  const { codes, labels } = rows;
  const targetOf = targetsOf(rows);
  const counts = rowsOfCodes(codes, count);
  return Array.from({ length: effectCount(rows.classes) }, (_, feature) => {
    const sums = new Float64Array(count);
    let total = 0;
    codes.forEach((code, row) => {
      const target = targetOf(labels[row] as number, feature);
      total += target;
      if (code >= 0) sums[code] = (sums[code] as number) + target;
    });
    const mean = total / Math.max(1, codes.length);
    return Array.from(counts, (own, code) => roundedEffect(((sums[code] as number) - own * mean) / (own + PRIOR_ROWS)));
  });
}

/** The number of rows of each code. */
export function rowsOfCodes(codes: Int32Array, count: number): Int32Array {
  const counts = new Int32Array(count);
  for (const code of codes) if (code >= 0) counts[code] = (counts[code] as number) + 1;
  return counts;
}

/** Adding 0 turns -0 into 0, which JSON would do too. */
export const roundedEffect = (effect: number): number => Math.round(effect * PRECISION) / PRECISION + 0;

/** What is averaged: a standardised quantity without outliers, or whether the row has a class. */
export function targetsOf({ labels, classes }: Omit<CodedRows, 'codes'>): (label: number, feature: number) => number {
  if (classes > 2) return (label, feature) => Number(label % MAX_EFFECTS === feature);
  if (classes > 0) return (label) => label;
  const { offset, factor } = robustTargetScaling(labels);
  return (label) => Math.max(-MAX_TARGET, Math.min(MAX_TARGET, (label - offset) * factor));
}
