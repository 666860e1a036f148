import { effortUntil } from '../curve.ts';
import { type Pace, paceOf, type Side, savePace } from './paces.ts';
import { chosenFleets, type Entrant, figureOf, LONE, loadTask, MOST_BATCHES, RACES, type RaceName } from './races.ts';
import { averagingCurve, gossipCurve } from './simulated.ts';

const RATES = [0.018, 0.025, 0.035, 0.05, 0.07, 0.1, 0.14, 0.2, 0.28, 0.4, 0.56, 0.8, 1.1, 1.6];
const MOMENTA = [0.3, 0.5, 0.7, 0.8, 0.9, 0.95];
/** Moves in these two lists. More momentum needs a lower rate. */
const MOVES = [
  [1, 0],
  [-1, 0],
  [0, 1],
  [0, -1],
  [-1, 1],
  [1, -1],
] as const;
/** The search has seeds of its own, so that a pace that was lucky here has no advantage when it is measured. */
const FIRST_SEED = 1001;

/** Searches the pace with which each side of a race needs the fewest mini-batches, and saves it. */
export async function tune(
  name: RaceName,
  only: ReadonlySet<string>,
  tell: (line: string) => void,
): Promise<readonly []> {
  const race = RACES[name];
  const task = await loadTask(race);
  const search = async (side: Side, entrant: Entrant, curve: typeof gossipCurve, seeds: number): Promise<void> => {
    const best = await cheapestPace(paceOf(side), async (pace, bound) => {
      let sum = 0;
      for (let nth = 0; nth < seeds && sum < bound; nth++) {
        const batches = Math.min(MOST_BATCHES, Math.ceil(bound - sum));
        const trial = { ...entrant, ...pace, batches, seed: FIRST_SEED + nth };
        sum += Math.min(batches, (await effortUntil(race.target, curve(task, trial))).batches);
      }
      tell(
        `  ${side}, rate ${pace.learningRate}, momentum ${pace.momentum}: ${sum < bound ? (sum / seeds).toFixed(0) : 'no better'}`,
      );
      return sum;
    });
    savePace(side, best);
  };
  await search(`${name} lone`, LONE, gossipCurve, 2 * race.seeds);
  for (const fleet of chosenFleets(name, only)) {
    const figure = figureOf(name, fleet);
    const seeds = Math.ceil(race.seeds / (fleet.partition === 'iid' ? 1.5 : 4.5));
    await search(`${figure} gossip`, fleet, gossipCurve, seeds);
    if (!fleet.isBusy) await search(`${figure} flower`, fleet, averagingCurve, seeds);
  }
  return [];
}

/**
 * Moves to a neighbouring pace as long as one costs less.
 * @param costOf may stop counting at `bound`, the lowest cost so far
 */
export async function cheapestPace(start: Pace, costOf: (pace: Pace, bound: number) => Promise<number>): Promise<Pace> {
  const tried = new Set<string>();
  const keyOf = ({ learningRate, momentum }: Pace): string => `${learningRate}/${momentum}`;
  let best = { pace: start, cost: Number.POSITIVE_INFINITY };
  for (let pace: Pace | undefined = start; pace !== undefined; ) {
    tried.add(keyOf(pace));
    const cost = await costOf(pace, best.cost);
    if (cost < best.cost) best = { pace, cost };
    pace = neighboursOf(best.pace).find((next) => !tried.has(keyOf(next)));
  }
  return best.pace;
}

function neighboursOf(pace: Pace): readonly Pace[] {
  return MOVES.flatMap(([faster, heavier]) => {
    const learningRate = RATES[RATES.indexOf(pace.learningRate) + faster];
    const momentum = MOMENTA[MOMENTA.indexOf(pace.momentum) + heavier];
    return learningRate === undefined || momentum === undefined ? [] : [{ learningRate, momentum }];
  });
}
