/**
 * Joins the requests that are made in one turn of the event loop. `run` gets at most `size()` of them at a time, and returns a result for
 * each. If it throws, all that wait fail, so that a broken endpoint is not asked again for each batch.
 */
export function batched<Q, A>(size: () => number, run: (requests: readonly Q[]) => Promise<readonly A[]>) {
  const queue: { request: Q; resolve(answer: A): void; reject(error: unknown): void }[] = [];
  let isRunning = false;
  async function drain(): Promise<void> {
    while (queue.length > 0) {
      const batch = queue.splice(0, size());
      try {
        const answers = await run(batch.map(({ request }) => request));
        for (const [at, answer] of answers.entries()) batch[at]?.resolve(answer);
      } catch (error) {
        for (const { reject } of [...batch, ...queue.splice(0)]) reject(error);
      }
    }
    isRunning = false;
  }
  return (request: Q): Promise<A> =>
    new Promise((resolve, reject) => {
      queue.push({ request, resolve, reject });
      if (!isRunning) setImmediate(drain);
      isRunning = true;
    });
}

export const chunksOf = <T>(items: readonly T[], size: number): T[][] =>
  Array.from({ length: Math.ceil(items.length / size) }, (_, at) => items.slice(at * size, (at + 1) * size));

/** The integers from `first` to `last`. */
export const range = (first: number, last: number): number[] =>
  Array.from({ length: Math.max(0, last - first + 1) }, (_, at) => first + at);
