import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { AbortOptions } from '@libp2p/interface';
import { AbstractMultiaddrConnection, type AbstractMultiaddrConnectionInit, type SendResult } from '@libp2p/utils';
import type { Uint8ArrayList } from 'uint8arraylist';
import { createWebSocketStream, type WebSocket } from 'ws';

/** `ws` holds a whole message in memory before the gate sees any of it. Encrypted bytes cannot be compressed. */
export const WEBSOCKET_LIMITS = { maxPayload: 64 * 1024, perMessageDeflate: false } as const;
/** For HTTP headers, certificates, and a message that is not complete. */
const FREE_BYTES = 2 * WEBSOCKET_LIMITS.maxPayload;
/** A message of one byte takes 7, and 22 more in each of up to two layers of TLS. */
const MAX_BYTES_PER_CONTENT = 64;

/** A connection for libp2p. Its bytes travel on a socket as they are, or as WebSocket messages. */
export class Link extends AbstractMultiaddrConnection {
  /** The TCP connection, below any tunnel and TLS. */
  readonly socket: Socket;
  #carrier: Duplex;
  #maxWriteBytes = Number.POSITIVE_INFINITY;
  #contentBytes = 0;

  constructor(socket: Socket, init: AbstractMultiaddrConnectionInit) {
    super(init);
    this.socket = socket;
    this.#carrier = socket;
    socket.on('error', (error) => this.abort(error)).once('close', () => this.onTransportClosed());
  }

  /** Begins to read. @param carrier the socket, or a tunnel through it */
  carryOn(carrier: Duplex): void {
    this.#carrier = carrier;
    carrier
      .on('data', (bytes: Buffer) => {
        this.#contentBytes += bytes.byteLength;
        this.onData(bytes);
      })
      .on('drain', () => this.safeDispatchEvent('drain'))
      .on('error', (error) => this.abort(error))
      .once('end', () => {
        this.onTransportClosed();
        if (carrier !== this.socket) this.#destroy();
      })
      .resume();
  }

  /** Begins to read. @param below the socket that has the frames */
  carryOnMessages(webSocket: WebSocket, below: Duplex): void {
    this.#maxWriteBytes = WEBSOCKET_LIMITS.maxPayload;
    this.carryOn(createWebSocketStream(webSocket));
    // Control frames and empty frames never reach the limits of the gate and of buyers.
    below.on('data', () => {
      if (this.socket.bytesRead > FREE_BYTES + MAX_BYTES_PER_CONTENT * this.#contentBytes)
        this.abort(new Error('too many frames without content'));
    });
  }

  sendData(data: Uint8ArrayList): SendResult {
    let canSendMore = true;
    for (const bytes of data)
      for (let at = 0; at < bytes.byteLength; at += this.#maxWriteBytes)
        canSendMore = this.#carrier.write(bytes.subarray(at, at + this.#maxWriteBytes));
    return { sentBytes: data.byteLength, canSendMore };
  }

  async sendClose({ signal }: AbortOptions = {}): Promise<void> {
    const ended = Promise.withResolvers<unknown>();
    signal?.addEventListener('abort', ended.resolve, { once: true });
    this.#carrier.once('close', ended.resolve).end(ended.resolve);
    if (!this.#carrier.destroyed && signal?.aborted !== true) await ended.promise;
    this.#destroy();
  }

  sendReset(): void {
    const { socket } = this;
    if (this.#carrier === socket && !socket.destroyed && !socket.writableEnded) socket.resetAndDestroy();
    else this.#destroy();
  }

  sendPause(): void {
    this.#carrier.pause();
  }

  sendResume(): void {
    this.#carrier.resume();
  }

  #destroy(): void {
    this.#carrier.destroy();
    this.socket.destroy();
  }
}
