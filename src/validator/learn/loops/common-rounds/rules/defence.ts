/**
 * Shortens changes that are far longer than the others, and do harm. Pure.
 *
 * Length alone cannot tell an attack from a higher learning rate. So a round with such a change has two results, and the next one chooses
 * between them by the validation losses of the others. bench/common-rounds measures what the two limits cost and prevent.
 */
import { type Figures, MIN_FOR_MAJORITY } from './figures.ts';
import { asEquals, medianOf, sum, type Weighed } from './shares.ts';

/** A change is far if it is this many times as long as the usual one. At 3, one member of four could undo the work of the others. */
const FAR = 1.5;
/** The plain average may raise the loss of the others by this share. An honest site with classes of its own often raises it by half of that. */
const TOLERANCE = 0.1;

export interface Change extends Weighed {
  /** Its Euclidean length. */
  readonly length: number;
}

/** The mean share of the other members, beside one with this share. */
const shareOfAnother = (share: number, { length }: readonly Change[]): number => (1 - share) / (length - 1);

/**
 * The factor of each change in the shortened result: 1 for those that are not far.
 * @param doubtsRows whether a share above that of an average other member counts as length, since false rows do what a longer change does.
 * Otherwise a member with most of the shares is never far
 */
export function shorteningOf(changes: readonly Change[], doubtsRows: boolean): readonly number[] {
  const lengthOf = ({ length }: Change): number => length;
  const usual = Math.max(doubtsRows ? 0 : medianOf(changes, lengthOf), medianOf(asEquals(changes), lengthOf));
  return changes.map(({ length, share }) => {
    const usualShare = shareOfAnother(share, changes);
    const reach = doubtsRows ? length * Math.max(1, share / usualShare) : length;
    if (changes.length < MIN_FOR_MAJORITY || reach <= FAR * usual) return 1;
    // It then counts like an average one of the others, at most.
    return Math.min(1, usual / length) * Math.min(1, usualShare / share);
  });
}

/** The share that far members lose goes to all, or false rows would still slow the others down. @param scales see {@link shorteningOf} */
export function refilled(changes: readonly Change[], scales: readonly number[]): readonly number[] {
  const keptOf = ({ share }: Change, at: number): number =>
    scales[at] === 1 ? share : Math.min(share, shareOfAnother(share, changes));
  const kept = changes.every((one, at) => keptOf(one, at) === one.share) ? 1 : sum(changes.map(keptOf));
  return scales.map((scale) => scale / kept);
}

/**
 * With masks, whether a result does harm on the rows of one member.
 * @param usual its losses for the weights before, and for untrained ones. NaN if it has none
 */
export function isHarmful(loss: number, usual: readonly number[]): boolean {
  const worst = Math.max(...usual.filter((one) => !Number.isNaN(one)));
  return !(loss <= worst + (worst > 0 ? worst : Math.max(1, -worst)));
}

/**
 * Whether the plain average replaces the shortened one. It does unless it harms most of the others, or none of them has
 * measured it. How large a false figure is makes no difference. If most owners are far, all have a say.
 * @param far the members whose changes were shortened @param doubtsRows whether each has one voice, in place of its share
 */
export function keepsPlain(figures: readonly Figures[], far: readonly string[], doubtsRows = false): boolean {
  const all = doubtsRows ? asEquals(figures) : figures;
  const near = all.filter(({ name }) => !far.includes(name));
  // Among unequal owners, the large ones are far by their shares and the small ones by their lengths.
  const others = doubtsRows && 2 * near.length < all.length && all.length >= MIN_FOR_MAJORITY ? all : near;
  // A loss below 0, such as a log-likelihood, passes through 0 as it falls, so its size gives no scale there.
  const limitOf = (loss: number): number => (loss < 0 ? loss + TOLERANCE * Math.max(1, -loss) : (1 + TOLERANCE) * loss);
  return others.length > 0 && medianOf(others, ({ result, rival }) => rival - limitOf(result)) <= 0;
}
