/** Shows steps that follow each other, in the look of `up`. */
import { bytes, duration } from '../../client/numbers.ts';
import type { Io } from '../io.ts';
import { type Report, runSteps } from '../up/show-steps.ts';

/** Shorter work shows no progress. */
const QUIET_MS = 1000;

/** Runs one step and returns its result. @param textOf what is shown when it is done */
export async function runStep<T>(
  name: string,
  io: Io,
  work: (report: Report) => Promise<T>,
  textOf: (result: T) => string,
): Promise<T> {
  const { promise, resolve } = Promise.withResolvers<T>();
  const run = async (report: Report): Promise<string> => {
    resolve(await work(report));
    return textOf(await promise);
  };
  await runSteps([{ name, run }], io, () => undefined);
  return promise;
}

/** Reports `12.0 MiB of 140 MiB, 6.00 MiB/s, 21 s left`. */
export function byteProgress({ say }: Report, { now }: Pick<Io, 'now'>): (done: number, total: number) => void {
  let start: { readonly at: number; readonly done: number } | undefined;
  return (done, total) => {
    if (start === undefined || done <= start.done) start = { at: now(), done };
    if (now() - start.at < QUIET_MS) return;
    const rate = (done - start.done) / (now() - start.at);
    say(`${bytes(done)} of ${bytes(total)}, ${bytes(1000 * rate)}/s, ${duration((total - done) / rate)} left`);
  };
}

/** Prints a line below a step, in its columns. */
export const detail = (name: string, text: string, io: Io): void => io.note(`   ${name.padEnd(10)} ${text}`);
