import { Duplex } from 'node:stream';
import type { Stream } from '@libp2p/interface';
import { toError } from '../../../lib/base/index.ts';

/**
 * A libp2p stream as the socket of a channel, with back pressure in both directions. Data are copied both ways, because channels reuse
 * and free their memory while libp2p may still refer to it.
 */
export function streamSocket(stream: Stream): Duplex {
  let wantsMore = true;
  const send = (chunks: readonly Uint8Array[], done: (error?: Error) => void): void => {
    try {
      stream.send(Buffer.concat(chunks));
    } catch (error) {
      done(toError(error));
      return;
    }
    // libp2p does not send what it gets while it announces `idle`, so the next write has to come later.
    if (stream.writeBufferLength === 0) queueMicrotask(done);
    else stream.addEventListener('idle', () => queueMicrotask(done), { once: true });
  };
  const socket = new Duplex({
    writev: (chunks, done) =>
      send(
        chunks.map(({ chunk }) => chunk),
        done,
      ),
    read: () => {
      wantsMore = true;
      if (stream.readStatus === 'paused') stream.resume();
    },
    destroy: (error, done) => {
      stream.abort(error ?? new Error('the channel was closed'));
      done(error);
    },
  });
  stream.addEventListener('message', ({ data }) => {
    // `push` may call `read`, so the order matters.
    wantsMore = false;
    if (socket.push(Buffer.concat(data instanceof Uint8Array ? [data] : [...data]))) wantsMore = true;
    // Not at once: this may run within `resume`, after which Yamux would let the peer send more in spite of the pause.
    else queueMicrotask(() => !wantsMore && stream.readStatus === 'readable' && stream.pause());
  });
  for (const event of ['close', 'remoteCloseWrite'] as const) stream.addEventListener(event, () => socket.destroy());
  if (stream.status !== 'open' || stream.remoteWriteStatus === 'closed') socket.destroy();
  return socket;
}
