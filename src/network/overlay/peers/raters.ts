import { MAX_FULL_MESH_PEERS, pairHash, TARGET_NEIGHBOURS } from './choose-neighbours.ts';

/** Ranks vary, so pairs with a somewhat greater hash than most neighbours count too. */
const MARGIN = 1.5;

/**
 * Whether one validator's rating of another counts. In a large network only neighbours know each other, and they are chosen by a hash of each pair.
 * So the same hash says who rates whom: nobody can choose to rate a certain validator, and those who do not know it cannot hide what others have
 * seen.
 * @param validators number of validators in the network
 */
export function isRater(rater: string, rated: string, validators: number): boolean {
  if (rater === rated) return false;
  const others = validators - 1;
  if (others <= MAX_FULL_MESH_PEERS) return true;
  const drawn = Number.parseInt(pairHash(rater, rated).slice(0, 8), 16) / 2 ** 32;
  return drawn * others < MARGIN * TARGET_NEIGHBOURS;
}

/** The mean number of raters of a validator. */
export const expectedRaters = (validators: number): number =>
  validators - 1 <= MAX_FULL_MESH_PEERS ? validators - 1 : MARGIN * TARGET_NEIGHBOURS;
