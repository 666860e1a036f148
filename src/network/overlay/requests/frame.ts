import type { Stream, StreamCloseEvent, StreamMessageEvent } from '@libp2p/interface';
import { Uint8ArrayList } from 'uint8arraylist';
import { toError } from '../../../lib/base/index.ts';
import { plain } from '../../../lib/codec/index.ts';
import { bodyOf, lengthPrefix } from './frame-reader.ts';

/** The stream ended before the frame was complete, or it contained more than one frame. */
class FrameBrokenError extends Error {
  override readonly name = 'FrameBrokenError';
}

/** Sends one frame (unsigned varint length, then the body) and closes our side of the stream. */
export async function writeFrame(stream: Stream, bytes: Uint8Array, signal: AbortSignal): Promise<void> {
  if (!stream.send(new Uint8ArrayList(lengthPrefix(bytes.byteLength), bytes))) await stream.onDrain({ signal });
  await stream.close({ signal });
}

/**
 * Reads exactly one frame. Call it as soon as the stream is open, because a stream drops unread data that does not fit into its buffer. The
 * length is checked before any of the body is kept.
 * @param onBegin is called when the first bytes arrive
 * @throws FrameTooLargeError, FrameBrokenError, or the signal's reason. The caller closes or aborts the stream.
 */
export function readFrame(
  stream: Stream,
  maxBytes: number,
  signal: AbortSignal,
  onBegin?: () => void,
): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const kept = new Uint8ArrayList();

    const settle = (settleIt: () => void) => {
      stream.removeEventListener('message', onMessage);
      stream.removeEventListener('end', onEnd);
      stream.removeEventListener('close', onClose);
      signal.removeEventListener('abort', onAbort);
      settleIt();
    };
    const fail = (error: Error) => settle(() => reject(error));

    const onMessage = (event: StreamMessageEvent) => {
      if (kept.byteLength === 0) onBegin?.();
      kept.append(event.data);
      try {
        const body = bodyOf(kept, maxBytes);
        if (body === undefined || kept.byteLength < body.to) failIfOver();
        else if (kept.byteLength > body.to) fail(new FrameBrokenError('there is more data after the frame'));
        else settle(() => resolve(plain(kept.slice(body.from, body.to))));
      } catch (error) {
        fail(toError(error));
      }
    };
    // 'end' may have been emitted during protocol negotiation, before we listened.
    const failIfOver = () => {
      if (stream.readableEnded && stream.readBufferLength === 0) onEnd();
    };
    const onEnd = () => fail(new FrameBrokenError('the stream ended before the frame was complete'));
    const onClose = (event: StreamCloseEvent) => {
      // Data that arrived before the stream was closed is still delivered.
      if (event.error === undefined && stream.readBufferLength > 0) return;
      fail(new FrameBrokenError(`the stream broke: ${event.error?.message ?? 'closed'}`));
    };
    const onAbort = () => fail(signal.reason instanceof Error ? signal.reason : new Error('aborted'));

    if (signal.aborted) {
      onAbort();
      return;
    }
    signal.addEventListener('abort', onAbort, { once: true });
    stream.addEventListener('end', onEnd);
    stream.addEventListener('close', onClose);
    stream.addEventListener('message', onMessage);
    failIfOver();
    if (stream.status !== 'open' && stream.status !== 'closing' && stream.readBufferLength === 0) {
      fail(new FrameBrokenError(`the stream is ${stream.status}`));
    }
  });
}
