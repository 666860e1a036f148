/** The server side of a SPDY/3.1 connection. */
import type { Duplex } from 'node:stream';
import { SpdyError } from './error.ts';
import { dataHeader, type Frame, pingFrame, readFrames, replyFrame, resetFrame } from './frames.ts';
import { HeaderReader, HeaderWriter } from './headers.ts';
import { SpdyStream, type Wire } from './stream.ts';

/** Limit for open streams. A port-forward uses two per connection, and a browser opens dozens of connections. */
const MAX_STREAMS = 4096;

/** Calls `onStream` for each stream that the client opens. Resolves when the connection has ended. @throws SpdyError */
export async function serveSpdy(connection: Duplex, onStream: (stream: SpdyStream) => void): Promise<void> {
  const streams = new Map<number, SpdyStream>();
  // Errors during reading end the loop below. Later errors can be ignored.
  connection.on('error', () => undefined);
  const reader = new HeaderReader();
  const writer = new HeaderWriter();
  const write = (bytes: Buffer): void => {
    if (connection.writable) connection.write(bytes);
  };
  const wire: Wire = {
    send: (id, bytes, last, done) => {
      if (!connection.writable) {
        done(new SpdyError('the connection has ended'));
        return;
      }
      connection.write(dataHeader(id, bytes.length, last));
      // Wait until the data is sent, so that a slow client slows down the pod.
      connection.write(bytes, done);
    },
    reset: (id) => write(resetFrame(id)),
  };
  const open = ({ stream: id, last, headers }: Extract<Frame, { type: 'open' }>): void => {
    // Read the headers of refused streams too, since all header blocks share one compression state.
    const named = reader.read(headers);
    if (streams.size >= MAX_STREAMS || streams.has(id)) {
      write(resetFrame(id));
      return;
    }
    const stream = new SpdyStream(id, named, wire);
    streams.set(id, stream);
    stream.on('close', () => streams.delete(id));
    stream.on('error', () => undefined);
    write(replyFrame(id, writer.none()));
    if (last) void stream.receive(null);
    onStream(stream);
  };
  const handle = async (frame: Frame): Promise<void> => {
    if (frame.type === 'open') open(frame);
    if (frame.type === 'data') {
      const stream = streams.get(frame.stream);
      if (frame.bytes.length > 0) await stream?.receive(frame.bytes);
      if (frame.last) await stream?.receive(null);
    }
    if (frame.type === 'reset') streams.get(frame.stream)?.destroy();
    // Even numbers are responses to our own pings, and we send none.
    if (frame.type === 'ping' && frame.id % 2 === 1) write(pingFrame(frame.id));
  };
  try {
    for await (const frame of readFrames(connection)) await handle(frame);
  } finally {
    for (const stream of streams.values()) stream.destroy();
    connection.destroy();
  }
}
