import { aborted, type Clock, deadline } from '../../lib/base/index.ts';

/** The result of `work`, or undefined after `ms` or when `signal` is aborted. The work goes on. */
export async function waitAtMost<T>(
  work: Promise<T> | undefined,
  ms: number,
  clock: Clock,
  signal?: AbortSignal,
): Promise<T | undefined> {
  const limit = deadline(clock, [signal], ms);
  return Promise.race([work, aborted(limit.signal).then(() => undefined)]).finally(limit.done);
}
