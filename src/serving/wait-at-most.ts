import { type Clock, deadline } from '../base/index.ts';

/** The result of `work`, or undefined after `ms` or when `signal` is aborted. The work goes on. */
export async function waitAtMost<T>(
  work: Promise<T> | undefined,
  ms: number,
  clock: Clock,
  signal?: AbortSignal,
): Promise<T | undefined> {
  const { promise, resolve } = Promise.withResolvers<undefined>();
  const limit = deadline(clock, [signal], ms);
  if (limit.signal.aborted) resolve(undefined);
  limit.signal.addEventListener('abort', () => resolve(undefined));
  return Promise.race([work, promise]).finally(limit.done);
}
