import { availableParallelism } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { row } from '../../figures.ts';
import type { Row } from '../figures.ts';
import type { ProcessFlags } from './flags.ts';
import { type CpuTime, Fleet } from './fleet.ts';
import { Folders } from './folders.ts';
import { MIN_WAIT_MS, modelOf, nameOf, runOf } from './runs.ts';

const MAX_VALIDATORS = 8;
const WARM_UP_MS = 15_000;
/** The run that needs most CPU. */
const RUN = 'mnist/cnn/iid';

export interface UtilisationOptions extends ProcessFlags {
  /** Largest number of validators. */
  readonly nodes: number;
  readonly log: (line: string) => void;
}

/** Measures the share of CPU time that a fleet without pauses spends on training, relative to as many validators without peers. */
export async function utilisation(options: UtilisationOptions): Promise<readonly Row[]> {
  const signal = AbortSignal.timeout(options.minutes * 60_000);
  using folders = new Folders(options.folder);
  const run = runOf(RUN, options.overrides);
  const model = modelOf({ ...run, waitMilliseconds: MIN_WAIT_MS });
  const validators = Math.min(MAX_VALIDATORS, options.nodes);
  const measure = async (isIsolated: boolean): Promise<number> => {
    await using fleet = await Fleet.start({ model, validators, isIsolated, ...folders.next(run.task), signal });
    fleet.go();
    await sleep(WARM_UP_MS, undefined, { signal });
    const before = await fleet.cpuTime();
    await sleep(options.seconds * 1000, undefined, { signal });
    const share = trainingShare(before, await fleet.cpuTime());
    options.log(`  ${percent(share)} of CPU time is training ${isIsolated ? 'without peers' : 'with gossip'}`);
    return share;
  };
  const detail = `${nameOf(run)}, ${validators} processes, ${availableParallelism()} cores`;
  return [utilisationRow(await measure(false), await measure(true), detail)];
}

const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;

/** Share of CPU time that was spent on training. @throws RangeError if there was no training */
export function trainingShare(before: CpuTime, after: CpuTime): number {
  const training = after.training - before.training;
  if (training <= 0) throw new RangeError('no validator has done an update in this time: increase --seconds');
  return training / (after.all - before.all);
}

/** Training share of a fleet relative to that of validators without peers. */
export function utilisationRow(gossip: number, isolated: number, detail: string): Row {
  const shares = `${percent(gossip)} of CPU time is training, ${percent(isolated)} without peers`;
  return row('utilisation_pct', (100 * gossip) / isolated, '%', `${shares}; ${detail}`);
}
