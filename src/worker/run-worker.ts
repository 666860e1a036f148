import { randomUUID } from 'node:crypto';
import { Backoff, deadline, pause } from '../lib/base/index.ts';
import { shown } from '../network/joint/index.ts';
import { connectToHost } from '../network/overlay/index.ts';
import { WorkerError } from './errors.ts';
import { ASK_AGAIN, Retries } from './retries.ts';
import { TaskLoop } from './task-loop.ts';
import type { WorkerOptions } from './types.ts';

const BACKOFF = { baseMs: 500, maxMs: 15_000, resetAfterMs: 60_000 } as const;

/**
 * Works until the signal is aborted or training has finished. It dials only the addresses of the invitation or the offer, each in turn.
 *
 * Guarantees: no outage ends it before the invitation expires, and its child process has ended when it settles.
 * @throws WorkerError
 */
export async function runWorker(options: WorkerOptions): Promise<void> {
  const { invitation, release, clock, random, signal, onEvent, connect = connectToHost } = options;
  const { identity, until } = invitation;
  // It is not stored: a copied disk, or a second start on this machine, would take turns with this process for ever.
  const session = randomUUID();
  const backoff = new Backoff({ clock, random, ...BACKOFF });
  const retries = new Retries(options.offered !== undefined);
  await using loop = new TaskLoop(options, () => {
    retries.onResult();
    backoff.forget();
  });
  for (let index = 0; !signal.aborted; ) {
    if (until.getTime() <= clock.now())
      throw new WorkerError(`The invitation expired at ${until.toISOString()}.`, ASK_AGAIN);
    const { hosts, addresses } = options.offered?.() ?? invitation;
    const address = addresses[index % addresses.length] ?? '';
    const attempt = deadline(clock, [signal]);
    try {
      await using link = await connect({ identity, address, hosts, release, session, clock, signal: attempt.signal });
      retries.onConnected();
      onEvent({ kind: 'connected', host: shown(link.host), address });
      return await loop.run(link);
    } catch (error) {
      if (signal.aborted) return;
      const { message, moves } = retries.after(error, address, clock.monotonic());
      onEvent({ kind: 'disconnected', message });
      if (moves) index++;
    } finally {
      attempt.done();
    }
    await loop.unloadIfIdle();
    await pause(clock, backoff.next(), signal);
  }
}
