/**
 * Collects requests into batches, because each message wakes a thread. One batch is under way at a time, and the requests that arrive
 * meanwhile form the next.
 * @param run resolves with one result for each request, in their order
 * @param soon decides how long the first request waits for others
 */
export function batched<Request, Result>(
  run: (requests: Request[]) => Promise<readonly Result[]>,
  soon: (send: () => void) => void,
): (request: Request) => Promise<Result> {
  type Call = PromiseWithResolvers<Result> & { readonly request: Request };
  const queued: Call[] = [];
  let isBusy = false;

  async function send(calls: readonly Call[]): Promise<void> {
    try {
      const results = await run(calls.map(({ request }) => request));
      for (const [i, { resolve }] of calls.entries()) resolve(results[i] as Result);
    } catch (error) {
      // If a value cannot be cloned, such as a function, only the call with it fails.
      const isUnsent = error instanceof DOMException && error.name === 'DataCloneError';
      if (isUnsent && calls.length > 1) for (const call of calls) await send([call]);
      else for (const { reject } of calls) reject(error);
    }
  }

  async function sendAll(): Promise<void> {
    while (queued.length > 0) await send(queued.splice(0));
    isBusy = false;
  }

  return (request) => {
    const call = { ...Promise.withResolvers<Result>(), request };
    queued.push(call);
    if (!isBusy) soon(() => void sendAll());
    isBusy = true;
    return call.promise;
  };
}
