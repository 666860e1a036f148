import type { Clock } from '../base/index.ts';

/** The result of `work`, or undefined after `ms`. The work goes on. */
export async function waitAtMost<T>(work: Promise<T> | undefined, ms: number, clock: Clock): Promise<T | undefined> {
  const { promise, resolve } = Promise.withResolvers<undefined>();
  const cancel = clock.after(ms, () => resolve(undefined));
  return Promise.race([work, promise]).finally(cancel);
}
