import type { Duplex } from 'node:stream';
import { shortErrorMessage, toError } from '../../../lib/base/index.ts';
import { plain } from '../../../lib/codec/index.ts';
import { requestDeadline } from '../requests/deadline.ts';
import type { ChannelEvents, ChannelOptions, Channels, Interaction, PeerLinks } from '../types.ts';
import { FrameWriter, lengthOf, type Outgoing } from './frame-writer.ts';
import { Incoming } from './incoming.ts';

export interface ChannelsOptions extends PeerLinks {
  readonly protocol: string;
  readonly options: ChannelOptions;
  readonly events: ChannelEvents;
  /** Opens a socket to a member, and connects to it first if needed. */
  readonly open: (peer: string, signal: AbortSignal) => Promise<Duplex>;
}

const second = 1000;
/** Deadline for opening a socket, connecting included. */
const OPEN_TIMEOUT_MS = 15 * second;
/** Maximum number of sockets to one peer: one that it opened, one that we opened, and one more while a lost socket is replaced. */
const MAX_SOCKETS_PER_PEER = 3;

/** The direct channels of one protocol, one for each peer. */
export class ChannelSet implements Channels {
  readonly #options: ChannelsOptions;
  readonly #channels = new Map<string, Channel>();

  constructor(options: ChannelsOptions) {
    this.#options = options;
  }

  send(peer: string, parts: readonly Uint8Array[], onWritten?: () => void): boolean {
    return this.#channel(peer).send({ parts, onWritten });
  }

  open(peer: string): void {
    this.#channel(peer).open();
  }

  isOpen(peer: string): boolean {
    return this.#channels.get(peer)?.isOpen === true;
  }

  close(peer: string, reason: Error): void {
    this.#channels.get(peer)?.close(reason);
  }

  stop(): void {
    for (const channel of this.#channels.values()) channel.close(new Error('the overlay is stopping'));
  }

  /** A member has opened a socket. */
  add(peer: string, socket: Duplex): void {
    this.#channel(peer).add(socket);
  }

  #channel(peer: string): Channel {
    const known = this.#channels.get(peer);
    if (known !== undefined) return known;
    const channel = new Channel(peer, this.#options, () => {
      if (this.#channels.get(peer) !== channel) return;
      this.#channels.delete(peer);
      this.#options.events.onClosed(peer);
    });
    this.#channels.set(peer, channel);
    return channel;
  }
}

interface Outlet {
  readonly socket: Duplex;
  readonly writer: FrameWriter;
}

/** Frames that wait for a socket. */
interface Waiting {
  readonly frames: Outgoing[];
  bytes: number;
}

/**
 * The direct channel to one peer. It has one socket, or two when both sides opened one at the same time; frames are sent over the oldest. When any socket
 * closes, the whole channel is closed, so that both sides know that frames may be lost.
 */
class Channel {
  readonly #peer: string;
  readonly #options: ChannelsOptions;
  readonly #ended: () => void;
  readonly #sockets: Outlet[] = [];
  /** Frames that wait for a socket; undefined when no socket is being opened. */
  #waiting: Waiting | undefined;
  /** `send` has returned false, so `onDrain` is due. */
  #isFull = false;
  #isClosed = false;

  constructor(peer: string, options: ChannelsOptions, ended: () => void) {
    this.#peer = peer;
    this.#options = options;
    this.#ended = ended;
  }

  get isOpen(): boolean {
    return this.#sockets.length > 0;
  }

  send(frame: Outgoing): boolean {
    const outlet = this.#sockets.find(({ socket }) => socket.writable);
    if (outlet !== undefined) return this.#write(outlet, frame);
    if (this.#sockets.length > 0) return false; // the socket is closing, and `onClosed` is called soon
    const waiting = this.#opening();
    waiting.frames.push(frame);
    waiting.bytes += lengthOf(frame.parts);
    return waiting.bytes < this.#options.options.maxBufferedBytes;
  }

  open(): void {
    if (this.#sockets.length === 0) this.#opening();
  }

  add(socket: Duplex): void {
    const { options, events, isMember, log } = this.#options;
    socket.on('error', (error) =>
      log.debug({ peer: this.#peer, reason: error.message }, 'socket error on a direct channel'),
    );
    if (this.#isClosed || !isMember(this.#peer) || this.#sockets.length >= MAX_SOCKETS_PER_PEER) {
      socket.destroy();
      return;
    }
    const outlet: Outlet = { socket, writer: new FrameWriter(socket, () => this.#onProgress(outlet)) };
    this.#sockets.push(outlet);
    const fail = (error: Error, event: Interaction): void => {
      log.debug({ peer: this.#peer, reason: error.message }, 'closing a channel because of an error');
      this.#options.onInteraction(this.#peer, event);
      this.close(error);
    };
    const onFrame = (frame: Uint8Array): boolean => {
      events.onFrame(this.#peer, frame);
      return !this.#isClosed;
    };
    const incoming = new Incoming(socket, { ...options, allocate: events.allocate }, onFrame, fail);
    socket.on('close', () => {
      incoming.release();
      this.close(new Error('the peer closed a socket'));
    });
    socket.on('data', (piece) => incoming.take(plain(piece)));
    this.#flush(outlet);
  }

  close(reason: Error): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#waiting = undefined;
    this.#options.log.debug(
      { peer: this.#peer, protocol: this.#options.protocol, reason: reason.message },
      'channel closed',
    );
    for (const { socket } of this.#sockets) socket.destroy();
    this.#ended();
  }

  #write(outlet: Outlet, frame: Outgoing): boolean {
    const { writer } = outlet;
    const maxBytes = this.#maxBytes(outlet);
    if (writer.bufferedBytes + lengthOf(frame.parts) > 4 * maxBytes) {
      this.close(new Error('the peer reads too slowly'));
      return false;
    }
    writer.write(frame);
    const hasRoom = writer.bufferedBytes < maxBytes;
    this.#isFull ||= !hasRoom;
    return hasRoom;
  }

  #maxBytes({ socket }: Outlet): number {
    return Math.max(this.#options.options.maxBufferedBytes, socket.writableHighWaterMark);
  }

  /** Reports room when half of the buffer is left, so that the next frames are ready before the socket is idle. */
  #onProgress(outlet: Outlet): void {
    if (!this.#isFull || this.#isClosed || outlet.writer.bufferedBytes > this.#maxBytes(outlet) / 2) return;
    this.#isFull = false;
    this.#options.events.onDrain(this.#peer);
  }

  #flush(outlet: Outlet): void {
    const waiting = this.#waiting;
    if (waiting === undefined) return;
    this.#waiting = undefined;
    let hasRoom = true;
    for (const frame of waiting.frames) if (!this.#isClosed) hasRoom = this.#write(outlet, frame);
    if (hasRoom && !this.#isClosed) this.#options.events.onDrain(this.#peer);
  }

  #opening(): Waiting {
    if (this.#waiting !== undefined) return this.#waiting;
    this.#waiting = { frames: [], bytes: 0 };
    void this.#open();
    return this.#waiting;
  }

  async #open(): Promise<void> {
    const { protocol, open, log } = this.#options;
    const limit = requestDeadline(OPEN_TIMEOUT_MS);
    try {
      this.add(await open(this.#peer, limit.signal));
    } catch (error) {
      log.debug({ peer: this.#peer, protocol, reason: shortErrorMessage(error) }, 'could not open a channel');
      // The peer may have opened one meanwhile.
      if (this.#sockets.length === 0) this.close(toError(error));
    } finally {
      limit.done();
    }
  }
}
