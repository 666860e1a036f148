import { createHash } from 'node:crypto';
import { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { AbstractMessageStream } from '@libp2p/utils';
import { vi } from 'vitest';

export interface Traffic extends Disposable {
  /** Everything so far. @param ports only what went over libp2p connections from or to these */
  sent(ports?: readonly number[]): Buffer;
}

/** Records what this process passes to streams of libp2p and to direct channels, before either encrypts it. */
export function tapTraffic(): Traffic {
  const sent: { readonly bytes: Buffer; readonly ports: readonly (number | undefined)[] }[] = [];
  const { send } = AbstractMessageStream.prototype;
  const { write } = Socket.prototype;
  const spies = [
    vi.spyOn(AbstractMessageStream.prototype, 'send').mockImplementation(function (this: unknown, bytes) {
      // Of all streams, only Noise lies directly on a socket.
      const socket = (this as { stream?: { socket?: Socket } }).stream?.socket;
      sent.push({ bytes: Buffer.from(bytes.subarray()), ports: [socket?.localPort, socket?.remotePort] });
      return send.call(this, bytes);
    }),
    // A socket that dials takes `write` from Socket.prototype, so a spy on TLSSocket would miss one direction.
    vi.spyOn(Socket.prototype, 'write').mockImplementation(function (this: unknown, ...given) {
      if (this instanceof TLSSocket) sent.push({ bytes: Buffer.from(given[0]), ports: [] });
      return write.apply(this, given);
    }),
  ];
  return {
    sent: (ports) =>
      Buffer.concat(
        sent.filter((one) => ports?.some((port) => one.ports.includes(port)) ?? true).map(({ bytes }) => bytes),
      ),
    [Symbol.dispose]() {
      for (const spy of spies) spy.mockRestore();
    },
  };
}

/** The traces of private files in traffic: cells that are marked as secret, notes on the files, their name and their digests. */
export function tracesOf(files: readonly string[], sent: Buffer): readonly string[] {
  const digests = files.map((file) => createHash('sha256').update(file).digest());
  const marks = ['missing cells', 'secret', 'own.csv', ...digests, ...digests.map((digest) => digest.toString('hex'))];
  return marks.filter((mark) => sent.includes(mark)).map(String);
}
