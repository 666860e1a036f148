/**
 * A validator whose messages to peers are delayed once it has got SIGUSR2:
 *
 *     node bench/pipeline/delayed-validator.ts CONFIG MILLISECONDS
 *
 * Direct channels choose their ports themselves, so a relay would need a network namespace for each validator.
 */
import { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ValidatorConfig } from '../learning/processes/messages.ts';
import { serve } from '../learning/processes/validator.ts';

const delayMs = Number(process.argv[3]);
const { _write: write, _final: final } = Socket.prototype;

/** The signer's socket has no port, and those of HTTP have a parser. */
const leadsToPeer = (socket: Socket): boolean => socket.remotePort !== undefined && !('parser' in socket);

const lastWrites = new WeakMap<Socket, Promise<void>>();

/** Acts after the delay, and after the socket's earlier writes, since TLS allows only one at a time. */
function later(socket: Socket, act: (next: () => void) => void): void {
  const due = Promise.all([lastWrites.get(socket), sleep(delayMs)]);
  lastWrites.set(
    socket,
    due.then(() => (socket.destroyed ? undefined : new Promise<void>(act))),
  );
}

process.once('SIGUSR2', () => {
  Socket.prototype._write = function (this: Socket, chunk: Buffer, encoding, done) {
    if (!leadsToPeer(this)) return write.call(this, chunk, encoding, done);
    const copy = Buffer.from(chunk);
    later(this, (next) =>
      write.call(this, copy, encoding, (error) => {
        if (error) this.destroy(error);
        next();
      }),
    );
    done();
  };
  Socket.prototype._final = function (this: Socket, done) {
    later(this, (next) => {
      final.call(this, done);
      next();
    });
  };
  // Streams then write one chunk at a time.
  Object.assign(Socket.prototype, { _writev: null });
});
serve(JSON.parse(process.argv[2] ?? '') as ValidatorConfig);
