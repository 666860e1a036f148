import { stepSizeOf } from '../../../src/api/index.ts';
import { median, row } from '../../figures.ts';
import { type Effort, effortUntil } from '../curve.ts';
import type { Row } from '../figures.ts';
import type { Settings } from '../measures.ts';
import type { ProcessFlags } from '../processes/flags.ts';
import { flower } from '../processes/flower.ts';
import { Folders } from '../processes/folders.ts';
import { FLOWER } from '../processes/outcome.ts';
import { modelOf, WAIT_MILLISECONDS } from '../processes/runs.ts';
import { train } from '../processes/train.ts';
import { learningOf } from '../simulator.ts';
import { paceOf } from './paces.ts';
import { chosenFleets, FLEETS, figureOf, LONE, loadTask, MOST_BATCHES, RACES, type RaceName } from './races.ts';
import { averagingCurve, gossipCurve, type Trial } from './simulated.ts';

const REAL_SEEDS = 3;
/** Separate processes are stopped after so many times the mini-batches that the simulation needed. */
const ALLOWANCE = 3;

export interface SpeedupSettings extends Settings {
  /** Names of the selected parts and figures. Empty for all. */
  readonly only: ReadonlySet<string>;
  /** Undefined: in the simulation only. */
  readonly real: ProcessFlags | undefined;
}

type Terms = Omit<Trial, 'seed' | 'batches'>;

const count = ({ batches }: Effort): string => (Number.isFinite(batches) ? batches.toFixed(0) : 'not reached');

/** Compares how many mini-batches one trainer and each validator of a fleet need until the same error. A speed-up of 0: it was not reached. */
export async function speedup(
  name: RaceName,
  { nodes, seed: first, tell, only, real }: SpeedupSettings,
): Promise<readonly Row[]> {
  const race = RACES[name];
  const task = await loadTask(race);
  const medianOf = async (who: string, seeds: number, run: (seed: number) => Promise<Effort>): Promise<Effort> => {
    const all: Effort[] = [];
    for (let nth = 0; nth < seeds; nth++) all.push(await run(first + nth));
    tell(`  mini-batches of ${who}: ${all.map(count).join(', ')}`);
    return { batches: median(all.map(({ batches }) => batches)), seconds: median(all.map(({ seconds }) => seconds)) };
  };
  const simulated = (
    who: string,
    curve: typeof gossipCurve,
    terms: Terms,
    seeds = real?.seeds ?? race.seeds,
  ): Promise<Effort> =>
    medianOf(who, seeds, (seed) => effortUntil(race.target, curve(task, { ...terms, seed, batches: MOST_BATCHES })));
  const inProcesses = (flags: ProcessFlags, how: typeof train, terms: Terms, expected: Effort): Promise<Effort> =>
    medianOf('the same in processes', flags.seeds ?? REAL_SEEDS, async (seed) => {
      using folders = new Folders(flags.folder);
      const { validators, localSteps, isBusy } = terms;
      const { curve } = await how({
        model: modelOf({ ...race, ...terms, seed }, isBusy ? WAIT_MILLISECONDS : race.wait * Math.ceil(validators / 8)),
        validators,
        updates: Math.ceil(Math.min(MOST_BATCHES, ALLOWANCE * expected.batches) / localSteps),
        ...folders.next(race.task),
        signal: AbortSignal.timeout(flags.minutes * 60_000),
        tell,
      });
      return effortUntil(race.target, curve);
    });

  const one = await simulated('one trainer', gossipCurve, { ...LONE, ...paceOf(`${name} lone`) }, race.seeds);
  const times = (each: Effort): number => one.batches / each.batches;
  const detail = (each: Effort): string =>
    `mini-batches until error ${race.target}: one trainer ${count(one)}, each validator ${count(each)}`;
  const rows: Row[] = [];
  for (const fleet of chosenFleets(name, only)) {
    const figure = figureOf(name, fleet);
    const validators = Math.min(fleet.validators, nodes);
    const ours = { ...fleet, validators, ...paceOf(`${figure} gossip`) };
    const each = await simulated(`each validator for ${figure}`, gossipCurve, ours);
    rows.push(row(figure, times(each), 'times', detail(each)));
    if (fleet === FLEETS[0]) {
      const { optimizer, localSteps, fanout } = learningOf({});
      const usual = await simulated('the same with defaults', gossipCurve, {
        ...ours,
        ...stepSizeOf(optimizer),
        localSteps,
        fanout,
      });
      rows.push(row(`${figure}_defaults`, times(usual), 'times', detail(usual)));
    }
    if (real === undefined) continue;
    const apart = await inProcesses(real, train, ours, each);
    const theirs = real.isWithFlower && !fleet.isBusy ? { ...ours, ...paceOf(`${figure} flower`) } : undefined;
    const central =
      theirs &&
      (await inProcesses(real, flower, theirs, await simulated('federated averaging', averagingCurve, theirs)));
    const beside = central && { name: FLOWER, value: times(central) };
    const seconds = `${apart.seconds.toFixed(1)} s${central === undefined ? '' : `, Flower ${central.seconds.toFixed(1)} s`}`;
    rows.push(row(`${figure}_processes`, times(apart), 'times', `${detail(apart)}; ${seconds}`, beside));
  }
  return rows;
}
