/** Lets the training thread, whose operations are synchronous, wait for work that the main thread has done elsewhere. */
import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import { fromWire, toWire, type WireError } from '../../../lib/threads/index.ts';
import { LEARNING_ERRORS } from '../thread-errors.ts';

const WAKE_MS = 1_000;

/** The worker's end. `flag` is 1 while an answer waits in the port. */
export interface BlockingPort {
  readonly port: MessagePort;
  readonly flag: Int32Array;
}

type Reply<Result> = { readonly result: Result } | { readonly error: WireError };

/** Answers the calls of a worker until it ends. Then the signal of `answer` is aborted. */
export function serveBlocking<Request>(
  answer: (request: Request, signal: AbortSignal) => Promise<unknown>,
): BlockingPort {
  const { port1, port2 } = new MessageChannel();
  const flag = new Int32Array(new SharedArrayBuffer(4));
  const closed = new AbortController();
  port1.on('close', () => closed.abort());
  port1.on('message', async (request: Request) => {
    const reply: Reply<unknown> = await answer(request, closed.signal).then(
      (result) => ({ result }),
      (error: unknown) => ({ error: toWire(error) }),
    );
    port1.postMessage(reply);
    Atomics.store(flag, 0, 1);
    Atomics.notify(flag, 0);
  });
  return { port: port2, flag };
}

/** Blocks the thread until the answer is there, and throws what it has thrown. @param onWaiting is called regularly meanwhile */
export function callBlocking<Result>({ port, flag }: BlockingPort, request: unknown, onWaiting?: () => void): Result {
  Atomics.store(flag, 0, 0);
  port.postMessage(request);
  do onWaiting?.();
  while (Atomics.wait(flag, 0, 0, WAKE_MS) === 'timed-out');
  const reply: Reply<Result> = receiveMessageOnPort(port)?.message;
  if ('error' in reply) throw fromWire(reply.error, LEARNING_ERRORS);
  return reply.result;
}
