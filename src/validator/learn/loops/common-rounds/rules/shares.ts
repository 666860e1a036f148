/** How much each member counts. Pure, and exact to the bit for the same order of members. */

export const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

/** Shares by rows, as in FedAvg. An unknown number counts as the mean of the others. If nobody has rows, all count the same. */
export function sharesByRows(rows: readonly (number | undefined)[]): readonly number[] {
  const known = rows.filter((one): one is number => one !== undefined && one > 0);
  const counted = rows.map((one) => one ?? (known.length === 0 ? 1 : sum(known) / known.length));
  const total = sum(counted);
  return counted.map((one) => (total === 0 ? 1 / rows.length : one / total));
}

/**
 * Gives what a share has above its limit to the others, in proportion. For example, [.8, .15, .05] with .5 becomes [.5, .375, .125].
 * Limits that add up to less than 1 are raised alike.
 */
export function limitShares(shares: readonly number[], maxShares: number | readonly number[]): readonly number[] {
  const limitAt = (at: number): number => (typeof maxShares === 'number' ? maxShares : (maxShares[at] ?? 1));
  const given = shares.map((share, at) => share && Math.max(Number.EPSILON, limitAt(at)));
  const all = shares.map((share, at) => ({ share, limit: (given[at] ?? 0) / Math.min(1, sum(given)) }));
  const tightest = all.filter(({ share }) => share > 0).sort((a, b) => a.limit / a.share - b.limit / b.share);
  const factors = tightest.map(
    (_, limited) =>
      (1 - sum(tightest.slice(0, limited).map(({ limit }) => limit))) /
      sum(tightest.slice(limited).map(({ share }) => share)),
  );
  const factor = factors.find((one, at) => one > 0 && one * (tightest[at]?.share ?? 0) <= (tightest[at]?.limit ?? 0));
  return all.map(({ share, limit }) =>
    share === 0 ? 0 : Math.min(limit, share * (factor ?? Number.POSITIVE_INFINITY)),
  );
}

/** Multiplies shares by factors up to 1. The members with the factor 1 get the rest, within the limit as far as they can. */
export function lowerShares(
  shares: readonly number[],
  factors: readonly number[],
  maxShare: number,
): readonly number[] {
  const partOf = (isWhole: boolean): number[] =>
    shares.map((share, at) => ((factors[at] === 1) === isWhole ? share * (factors[at] ?? 1) : 0));
  const [whole, lowered] = [partOf(true), partOf(false)];
  if (factors.every((factor) => factor === 1)) return shares;
  if (sum(whole) === 0) return sum(lowered) === 0 ? shares : sharesByRows(lowered);
  const rest = 1 - sum(lowered);
  return limitShares(sharesByRows(whole), maxShare / rest).map((share, at) => share * rest + (lowered[at] ?? 0));
}

export interface Weighed {
  readonly share: number;
}

/** The same, with one voice for each. Shares follow from rows, which nobody can check. */
export const asEquals = <T>(all: readonly T[]): (T & Weighed)[] => all.map((one) => ({ ...one, share: 1 }));

export const meanOf = <T extends Weighed>(all: readonly T[], value: (one: T) => number): number =>
  sum(all.map((one) => one.share * value(one))) / sum(all.map(({ share }) => share));

/** The lower median by shares. Only members with more than half of all can raise it beyond the values of the others. */
export function medianOf<T extends Weighed>(all: readonly T[], value: (one: T) => number): number {
  // Rounding must not let exactly half count as more.
  let left = sum(all.map(({ share }) => share)) * (0.5 - 1e-9);
  for (const one of all.toSorted((a, b) => value(a) - value(b))) {
    left -= one.share;
    if (left <= 0) return value(one);
  }
  return 0;
}
