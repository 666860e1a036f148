import type { Libp2p, StreamMiddleware } from '@libp2p/interface';
import type { AbstractStream } from '@libp2p/utils';
import { routeOf } from './routes.ts';

interface Internals {
  readonly components: { readonly registrar: { getMiddleware(protocol: string): StreamMiddleware[] } };
}

/**
 * Shows each byte that a node receives, after decryption. It sits beside the traffic meter, before every stream, so it needs no list of
 * protocols and gets requests, replies, refusals and gossip alike.
 * @param onStream returns the function that gets the pieces of a new stream
 */
export function tapStreams(node: Libp2p, onStream: (route: string, from: string) => (piece: Buffer) => void): void {
  const { registrar } = (node as unknown as Internals).components;
  const { getMiddleware } = registrar;
  registrar.getMiddleware = (protocol) => [
    (negotiated, connection, next) => {
      const stream = negotiated as AbstractStream;
      const onPiece = onStream(routeOf(protocol), connection.remotePeer.toString());
      const { readBuffer } = stream as unknown as { readBuffer: { subarray(): Uint8Array } };
      onPiece(Buffer.from(readBuffer.subarray()));
      const onData = stream.onData.bind(stream);
      stream.onData = (data) => {
        onPiece(Buffer.from(data.subarray()));
        onData(data);
      };
      next(negotiated, connection);
    },
    ...getMiddleware(protocol),
  ];
}
