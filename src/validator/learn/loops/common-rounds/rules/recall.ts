/**
 * After new rows, training goes on from the weights that suit them best. Pure.
 *
 * For example, a site sends an export with shuffled labels, and the rounds find new best weights for it. When the site sends the repaired
 * file, the best weights from before that export compete with the spoiled ones on the validation rows of all, and win. Each comparison
 * is a contest: a round that trains nothing and adds no age. The same happens when the site loses its share first, since its rows then no longer count.
 */
import { type Figures, isBetter } from './figures.ts';
import { MAX_EARLIER, type RunRules, type State } from './state.ts';

export function recalled(last: State, next: State, { recalls }: RunRules): State {
  if (last.best === undefined || !recalls) return next;
  const { digest, members } = last.best;
  const { earlier = [] } = last;
  const hasNewRows = next.rowsAge > last.rowsAge;
  if (!hasNewRows && (earlier.length === 0 || !hasExcluded(last, next))) return next;
  const all = hasNewRows ? [{ digest, members }, ...earlier.filter((one) => one.digest !== digest)] : earlier;
  const untried = all.filter((one) => one.digest !== next.result.digest);
  return withNextContest({ ...next, earlier: all.slice(0, MAX_EARLIER), untried });
}

const hasExcluded = (last: State, next: State): boolean =>
  next.members.some(({ name, trust }) => trust === 0 && last.members.find((one) => one.name === name)?.trust !== 0);

/** Begins the contest of the next earlier weights, unless another one comes first. */
export function withNextContest({ untried = [], ...state }: State): State {
  const [first] = untried;
  return first === undefined ? state : { contest: { digest: first.digest, far: [] }, ...state, untried };
}

/** Whether the next round is a contest of earlier weights. */
export const isRecalling = ({ contest }: State): boolean => contest?.far.length === 0;

/** @param figures their `rival` is the loss of the earlier weights */
export function afterRecall(
  { contest: _contest, ...state }: State,
  figures: readonly Figures[],
  rules: RunRules,
): State {
  const [tried, ...untried] = state.untried ?? [];
  const ofTried = figures.map((one) => ({ ...one, result: one.rival, rival: one.result }));
  if (tried === undefined || figures.length === 0 || !isBetter(ofTried, rules))
    return withNextContest({ ...state, untried });
  const { moments: _moments, ...rest } = state;
  return withNextContest({ ...rest, result: { ...tried, age: state.result.age }, untried });
}
