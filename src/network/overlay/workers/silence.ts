import type { MultiaddrConnection } from '@libp2p/interface';
import type { Clock } from '../../../lib/base/index.ts';
import { watchBytes } from '../joint/handshake-gate.ts';
import { WORKER_SILENCE_MS } from './protocol.ts';

/** Finds a peer that sleeps or has lost its network. Any byte counts, since a ping can wait behind a long transfer. */
export function closeWhenSilent(socket: MultiaddrConnection, clock: Clock): void {
  let heardAt = clock.monotonic();
  watchBytes(socket, () => {
    heardAt = clock.monotonic();
    return true;
  });
  const check = (): void => {
    const left = heardAt + WORKER_SILENCE_MS - clock.monotonic();
    if (left > 0) cancel = clock.after(left, check);
    else socket.abort(new Error(`nothing has arrived for ${WORKER_SILENCE_MS / 1000} s`));
  };
  let cancel = clock.after(WORKER_SILENCE_MS, check);
  socket.addEventListener('close', () => cancel(), { once: true });
}
