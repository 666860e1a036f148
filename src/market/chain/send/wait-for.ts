import { ChainError } from '../errors.ts';
import type { Endpoint } from '../rpc/endpoint.ts';
import type { Hex } from '../types.ts';

const MAX_WAIT_MS = 15 * 60_000;
const MAX_FAILURES = 8;

interface Waiting<T> {
  readonly what: string;
  /** The transaction, once it may have been sent. */
  sent(): Hex | undefined;
  /** An error that is returned ends the wait. One that is thrown may pass. */
  poll(): Promise<T | ChainError | undefined>;
}

/** Polls until a transaction is mined. Once it was sent, errors name it, so that nobody pays again without looking. */
export async function waitFor<T>(endpoint: Endpoint, signal: AbortSignal | undefined, waiting: Waiting<T>): Promise<T> {
  const { what, sent, poll } = waiting;
  const begun = endpoint.clock.monotonic();
  const unsure = (error: ChainError): ChainError =>
    sent() === undefined
      ? error
      : new ChainError(error.reason, `${error.message}. Look up the transaction ${sent()} before you repeat ${what}`);
  for (let pause = 10, failures = 0; ; pause = Math.min(2 * pause, pause + 200, 3000)) {
    let result: T | ChainError | undefined;
    try {
      result = await poll();
      failures = 0;
    } catch (error) {
      if (!(error instanceof ChainError)) throw error;
      failures += 1;
      if (sent() === undefined || failures >= MAX_FAILURES) throw unsure(error);
    }
    if (result instanceof ChainError) throw ['Reverted', 'NoGas'].includes(result.reason) ? result : unsure(result);
    if (result !== undefined) return result;
    if (endpoint.clock.monotonic() - begun > MAX_WAIT_MS)
      throw unsure(new ChainError('Behind', `${what} was not mined within 15 minutes`));
    await endpoint.wait(pause, signal);
  }
}
