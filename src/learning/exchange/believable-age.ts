/**
 * The highest age of a model that is believed: the highest one that is certainly reported by an honest validator, as long as less
 * than a third of them lie. A forged age must not be adopted. Merged models take the higher age, so it would spread through the
 * fleet, end its schedule of versions and learning rates, and never go away. Honest ages differ only by a few exchanges, so limiting
 * them costs nothing. With up to three validators a liar cannot be recognised.
 *
 * @param own age of the local model
 * @param others ages that the others report; without any, every age is believed
 */
export function believableAge(own: number, others: readonly number[]): number {
  if (others.length === 0) return Number.POSITIVE_INFINITY;
  const ages = [own, ...others].sort((a, b) => b - a);
  const liars = Math.floor((ages.length - 1) / 3);
  return Math.max(own, ages[liars] ?? own);
}
