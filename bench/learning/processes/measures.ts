import { availableParallelism } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { grid } from '../../figures.ts';
import { effortUntil } from '../curve.ts';
import type { Row } from '../figures.ts';
import type { ProcessFlags } from './flags.ts';
import { Fleet } from './fleet.ts';
import { flower } from './flower.ts';
import { Folders } from './folders.ts';
import {
  type Comparison,
  figuresOf,
  inWords,
  type Outcome,
  pooled,
  rowsOf,
  tableOf,
  trainingShare,
  utilisationRow,
} from './outcome.ts';
import { FLEET_WAIT_MILLISECONDS, modelOf, nameOf, type Run, runOf, stepsOf, WAIT_MILLISECONDS } from './runs.ts';
import { train } from './train.ts';

const VALIDATORS = 8;
/** Warm-up before utilisation is measured. */
const WARM_UP_MILLISECONDS = 15_000;
/** The run for measuring utilisation, which needs most CPU. */
const UTILISATION_RUN = 'mnist/cnn/iid';

export interface ProcessSettings extends ProcessFlags {
  /** Largest number of validators. */
  readonly nodes: number;
  /** The first seed. */
  readonly seed: number;
  /** Names of the selected parts and figures. Empty for all. */
  readonly only: ReadonlySet<string>;
  readonly tell: (line: string) => void;
}

/** Compares validators in separate processes with a single process and with Flower. */
export async function processes(settings: ProcessSettings): Promise<readonly Row[]> {
  const { only, tell, minutes } = settings;
  const signal = AbortSignal.timeout(minutes * 60_000);
  using folders = new Folders(settings.folder);
  const stage = new Stage(settings, folders, signal);
  const isWanted = (name: string): boolean => only.size === 0 || only.has('processes') || only.has(name);
  const compared: Comparison[] = [];
  const rows: Row[] = [];
  const attempt = async (what: string, measure: () => Promise<unknown>): Promise<void> => {
    try {
      await measure();
    } catch (error) {
      process.exitCode = 1; // continue with the other runs
      tell(signal.aborted ? `  ${what}: not done within ${minutes} minutes` : `  ${what} failed: ${String(error)}`);
    }
  };
  if (isWanted('utilisation_pct')) await attempt('utilisation_pct', async () => rows.push(await stage.utilisation()));
  for (const run of settings.runs.map((name) => runOf(name, settings.changed))) {
    if (isWanted('processes') || figuresOf(run).some(isWanted))
      await attempt(nameOf(run), async () => compared.push(await stage.compare(run)));
  }
  if (compared.length > 0) tell(grid(...tableOf(compared)));
  return [...rows, ...compared.flatMap(rowsOf).filter(({ name }) => isWanted(name))];
}

/** Starts fleets one after another, and measures them. */
class Stage {
  readonly #settings: ProcessSettings;
  readonly #folders: Folders;
  readonly #signal: AbortSignal;
  readonly #validators: number;

  constructor(settings: ProcessSettings, folders: Folders, signal: AbortSignal) {
    this.#settings = settings;
    this.#folders = folders;
    this.#signal = signal;
    this.#validators = Math.min(VALIDATORS, settings.nodes);
  }

  /** Runs a fleet, a single process and Flower. Each seed has other first weights and other held-out rows. */
  async compare(run: Run): Promise<Comparison> {
    const { isWithFlower, seed: first, seeds = 1 } = this.#settings;
    const validators = this.#validators;
    const all: Record<'fleet' | 'central' | 'short' | 'flower', Outcome[]> = {
      fleet: [],
      central: [],
      short: [],
      flower: [],
    };
    for (let seed = first; seed < first + seeds; seed++) {
      const together = { ...run, seed, splitSeed: seed };
      const alone = { ...together, learningRate: run.loneRate };
      all.fleet.push(await this.#learn(together, validators));
      if (isWithFlower) all.flower.push(await this.#learn(together, validators, flower));
      all.central.push(await this.#learn({ ...alone, localSteps: run.localSteps * validators }, 1));
      all.short.push(await this.#learn(alone, 1));
    }
    const compared = {
      run,
      validators,
      fleet: pooled(all.fleet),
      central: pooled(all.central),
      short: pooled(all.short),
    };
    return isWithFlower ? { ...compared, flower: pooled(all.flower) } : compared;
  }

  /** Measures a fleet, then the same number of validators without peers. */
  async utilisation(): Promise<Row> {
    const run = runOf(UTILISATION_RUN, this.#settings.changed);
    const [gossip, lone] = [await this.#trainingShare(run, false), await this.#trainingShare(run, true)];
    const cores = availableParallelism();
    const detail = `${nameOf(run)}, ${run.localSteps} mini-batches an exchange, ${this.#validators} processes, ${cores} cores`;
    return utilisationRow(gossip, lone, detail);
  }

  async #trainingShare(run: Run, isLone: boolean): Promise<number> {
    await using fleet = await Fleet.start({
      model: modelOf(run),
      validators: this.#validators,
      isLone,
      ...this.#folders.next(run.task),
      signal: this.#signal,
    });
    fleet.go();
    await this.#sleep(WARM_UP_MILLISECONDS);
    const before = await fleet.cpuTime();
    await this.#sleep(this.#settings.seconds * 1000);
    const share = trainingShare(before, await fleet.cpuTime());
    this.#settings.tell(
      `  ${(100 * share).toFixed(1)} % of CPU time trains ${isLone ? 'in lone trainers' : 'with gossip'}`,
    );
    return share;
  }

  async #learn(run: Run, validators: number, how = train): Promise<Outcome> {
    const name = `${nameOf(run)}, ${how === flower ? 'Flower' : `${validators} process${validators === 1 ? '' : 'es'}`}`;
    const { curve, ...end } = await how({
      model: modelOf(run, validators === 1 ? WAIT_MILLISECONDS : FLEET_WAIT_MILLISECONDS),
      validators,
      updates: run.updates,
      ...this.#folders.next(run.task),
      signal: this.#signal,
      tell: this.#settings.tell,
    });
    const secondsToTarget = (await effortUntil(run.target, curve)).seconds;
    const outcome = { ...end, secondsToTarget, steps: stepsOf(run, validators) };
    // Print it now, since later runs may exceed the time limit.
    this.#settings.tell(`  ${inWords(name, outcome)}`);
    return outcome;
  }

  #sleep(milliseconds: number): Promise<void> {
    return sleep(milliseconds, undefined, { signal: this.#signal });
  }
}
