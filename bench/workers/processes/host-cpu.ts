/** Where the CPU time of a validator's process goes. Linux only. */
import { readdirSync, readFileSync } from 'node:fs';
import type { RunningValidator } from '../../learning/processes/fleet.ts';
import { samplesOf, sum } from '../../operator/parse-metrics.ts';

/** In milliseconds. */
export interface HostCpu {
  /** The host's own steps, with the validation of its weights. */
  readonly training: number;
  /** Drawing and encoding tasks. */
  readonly opening: number;
  /** The mean, the outer step and the check of the loss. */
  readonly closing: number;
  /** All other operations of the learner, which are mostly evaluations for versions and reports. */
  readonly evaluating: number;
  /** The main thread, with the network. */
  readonly main: number;
  /** The compiler, the garbage collector, and messages between threads. */
  readonly other: number;
  readonly replays: number;
}

/** The CPU time of the threads of a process that are running now, in milliseconds. @param name default: all */
export function threadTimeOf(pid: number | undefined, name?: string): () => number {
  const threads = readdirSync(`/proc/${pid}/task`).filter(
    (thread) => name === undefined || read(pid, thread, 'comm') === `${name}\n`,
  );
  return () => threads.reduce((ms, thread) => ms + threadMs(pid, thread), 0);
}

/** Returns a function that gives the CPU time from now on. */
export async function watchCpu({ process: { pid }, url }: RunningValidator): Promise<() => Promise<HostCpu>> {
  const [allMs, replayMs] = [threadTimeOf(pid), threadTimeOf(pid, 'tasks')];
  const total = async (): Promise<HostCpu> => {
    const [all, main, replays] = [allMs(), threadMs(pid, String(pid)), replayMs()];
    const samples = samplesOf(await (await fetch(`${url}/metrics`)).text(), 'murmuration_learner_cpu_seconds_total');
    const msOf = (operation: string): number =>
      1000 * sum(samples.filter(({ labels }) => labels.operation === operation));
    const [training, opening, closing] = [msOf('update'), msOf('openRound'), msOf('closeRound')];
    const learner = 1000 * sum(samples);
    const evaluating = learner - training - opening - closing;
    return { training, opening, closing, evaluating, main, other: all - learner - main - replays, replays };
  };
  const first = await total();
  return async () => {
    const now = await total();
    const since = (part: keyof HostCpu): number => Math.round(now[part] - first[part]);
    return {
      training: since('training'),
      opening: since('opening'),
      closing: since('closing'),
      evaluating: since('evaluating'),
      main: since('main'),
      other: since('other'),
      replays: since('replays'),
    };
  };
}

const read = (pid: number | undefined, thread: string, file: string): string =>
  readFileSync(`/proc/${pid}/task/${thread}/${file}`, 'utf8');

const threadMs = (pid: number | undefined, thread: string): number =>
  Number.parseInt(read(pid, thread, 'schedstat'), 10) / 1e6;
