/** The worker's end of a Thread. */
import { parentPort, type Transferable } from 'node:worker_threads';
import { toWire } from './errors.ts';
import type { ToWorker } from './messages.ts';

let isServing = false;

/**
 * Handles the requests of the Thread that started this worker, including those that were sent before. An error fails its call, or else
 * crashes the worker.
 * @param movedOf the memory of a result that is moved instead of copied
 */
export function serve<Request, Result>(
  handle: (request: Request) => Result | Promise<Result>,
  movedOf?: (result: Result) => readonly Transferable[],
): void {
  const port = parentPort;
  if (port === null) throw new Error('This file runs only as a worker thread. Start it with startWorker.');
  isServing = true;
  port.on('message', async ({ id, request }: ToWorker<Request>) => {
    try {
      const result = await handle(request);
      if (id !== undefined) port.postMessage({ id, result }, movedOf?.(result));
    } catch (error) {
      if (id === undefined) throw error;
      port.postMessage({ id, error: toWire(error) });
    }
  });
}

/** Shows the Thread that a long call makes progress. Outside of its worker, this does nothing. */
export function heartbeat(): void {
  if (isServing) parentPort?.postMessage({ heartbeat: true });
}

/** Calls `onNotice` of the Thread. It also shows that the worker does not hang. */
export function notify<Notice>(notice: Notice): void {
  parentPort?.postMessage({ notice });
}
