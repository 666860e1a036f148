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
  return Math.max(own, ages[mayLie(ages.length)] ?? own);
}

/** How many of these members may lie: less than a third. */
const mayLie = (members: number): number => Math.floor((members - 1) / 3);

/** A model with fewer updates is nearly untrained. */
const TRAINED_AGE = 100;

/**
 * The age with which the model of another owner is merged. Owners count updates at different speeds, and can claim any number. So a
 * trained model counts as much as the local one, and more only if the local one has fallen behind a proven age.
 *
 * @param proven the highest age that is certified, or that more owners report than can be lying
 */
export function ageAmongOwners(own: number, claimed: number, proven: number): number {
  return claimed < Math.min(own, TRAINED_AGE) ? claimed : Math.max(own, Math.min(claimed, proven));
}
