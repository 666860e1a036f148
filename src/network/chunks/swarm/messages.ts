import { CID } from 'multiformats/cid';
import { MalformedError, plain } from '../../../lib/codec/index.ts';
import { type ChannelProtocol, MEMBERS_AND_SEATS } from '../../protocol/index.ts';
import { isBlockCid } from '../cid.ts';
import { MAX_BASE_CHUNK_BYTES, MAX_CHUNKS } from '../manifest.ts';

/** Before the bytes of a chunk: the kind of frame, the receiver's number for the version, and the chunk's index. */
const BLOCK_HEADER_BYTES = 9;

/** One long-lived direct channel for each pair of peers. Both say which versions they follow and which chunks they hold, and request chunks. */
export const CHUNKS_PROTOCOL: ChannelProtocol = {
  id: '/murmuration/chunks/1.0.0',
  callers: MEMBERS_AND_SEATS,
  maxFrameBytes: MAX_BASE_CHUNK_BYTES + BLOCK_HEADER_BYTES,
  frameTimeoutMs: 60_000,
  maxFramesPerSecond: 20_000,
  // Three times this must exceed a chunk.
  maxBufferedBytes: 3 * 1024 * 1024,
};

/** Maximum number of indexes in one message, and of messages in one frame. */
export const MAX_INDEXES = 1_024;
const MAX_MESSAGES = 64;
export const MAX_HOLDERS = 8;
const MAX_HOLDER_BYTES = 128;

const MESSAGES = 0;
const BLOCK = 1;

/**
 * Messages between peers. `n` is the number that the sender gave a version with `open`. In `no`, and in a frame with a chunk, it is the
 * receiver's number.
 * - `open`: I follow this version and hold these chunks (a super-seeding peer names only some). Sent again to replace the map.
 * - `shut`: I no longer follow it.
 * - `have`, `lost`: I hold these chunks now; I no longer hold them.
 * - `want`, `cancel`: send me these chunks; do not send them any more.
 * - `got`: these chunks arrived, you can send more.
 * - `no`: I do not send this chunk, for this reason; other peers that hold it may be named.
 */
export type Message =
  | {
      readonly k: 'open';
      readonly n: number;
      readonly version: CID;
      readonly length: number;
      readonly bits: Uint8Array;
    }
  | { readonly k: 'shut'; readonly n: number }
  | { readonly k: Marks; readonly n: number; readonly at: readonly number[] }
  | {
      readonly k: 'no';
      readonly n: number;
      readonly at: number;
      readonly why: RefusalReason;
      readonly holders?: readonly string[];
    };
type Marks = 'have' | 'lost' | 'want' | 'cancel' | 'got';
/** Why a chunk is not sent: too many requests, ask again later; this peer does not hold it; the receiver may not have it. */
export type RefusalReason = 'busy' | 'not-here' | 'not-allowed';

/** The index of each is its number on the wire. */
const kinds = ['open', 'shut', 'have', 'lost', 'want', 'cancel', 'got', 'no'] as const;
const reasons: readonly RefusalReason[] = ['busy', 'not-here', 'not-allowed'];

/** A chunk that was asked for. */
export interface BlockFrame {
  /** The receiver's number for the version. */
  readonly n: number;
  readonly index: number;
  readonly bytes: Uint8Array;
}

/**
 * Encodes messages as plain big-endian numbers: the kind (1 byte), n (4 bytes) and the fields in docs/reference/protocols.md. DAG-CBOR would be too
 * slow for them, because dozens of messages are sent for each chunk.
 */
export function encodeMessages(messages: readonly Message[]): readonly Uint8Array[] {
  const out = Buffer.allocUnsafe(1 + messages.reduce((sum, message) => sum + sizeOf(message), 0));
  let at = out.writeUInt8(MESSAGES);
  const bytes = (some: Uint8Array): void => {
    out.set(some, at);
    at += some.byteLength;
  };
  for (const message of messages) {
    at = out.writeUInt8(kinds.indexOf(message.k), at);
    at = out.writeUInt32BE(message.n, at);
    switch (message.k) {
      case 'shut':
        break;
      case 'open':
        at = out.writeUInt32BE(message.length, at);
        at = out.writeUInt8(message.version.bytes.byteLength, at);
        bytes(message.version.bytes);
        bytes(message.bits);
        break;
      case 'no': {
        at = out.writeUInt16BE(message.at, at);
        at = out.writeUInt8(reasons.indexOf(message.why), at);
        at = out.writeUInt8(message.holders?.length ?? 0, at);
        for (const holder of message.holders ?? []) {
          at = out.writeUInt8(Buffer.byteLength(holder), at);
          at += out.write(holder, at);
        }
        break;
      }
      default:
        at = out.writeUInt16BE(message.at.length, at);
        for (const index of message.at) at = out.writeUInt16BE(index, at);
    }
  }
  return [out];
}

function sizeOf(message: Message): number {
  switch (message.k) {
    case 'shut':
      return 5;
    case 'open':
      return 10 + message.version.bytes.byteLength + message.bits.byteLength;
    case 'no':
      return 9 + (message.holders ?? []).reduce((sum, holder) => sum + 1 + Buffer.byteLength(holder), 0);
    default:
      return 7 + 2 * message.at.length;
  }
}

export function encodeBlock({ n, index: at, bytes }: BlockFrame): readonly Uint8Array[] {
  const header = Buffer.allocUnsafe(BLOCK_HEADER_BYTES);
  header.writeUInt8(BLOCK);
  header.writeUInt32BE(n, 1);
  header.writeUInt32BE(at, 5);
  return [header, bytes];
}

/** @throws MalformedError */
export function decodeFrame(
  frame: Uint8Array,
): { readonly messages: readonly Message[] } | { readonly block: BlockFrame } {
  const bytes = Buffer.from(frame.buffer, frame.byteOffset, frame.byteLength);
  if (bytes[0] === MESSAGES) return { messages: new Reader(bytes).messages() };
  if (bytes[0] !== BLOCK || bytes.byteLength < BLOCK_HEADER_BYTES)
    throw malformed(`unknown kind ${frame[0] ?? '(empty)'} with ${frame.byteLength} bytes`);
  return {
    block: { n: bytes.readUInt32BE(1), index: bytes.readUInt32BE(5), bytes: frame.subarray(BLOCK_HEADER_BYTES) },
  };
}

const malformed = (why: string, options?: ErrorOptions): MalformedError =>
  new MalformedError('a swarm frame', why, options);

/** Reads all messages of a frame. The last one must end where the frame ends. */
class Reader {
  readonly #bytes: Buffer;
  #at = 1;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  messages(): readonly Message[] {
    const messages: Message[] = [];
    while (this.#at < this.#bytes.byteLength) {
      if (messages.length === MAX_MESSAGES) throw malformed(`it has more than ${MAX_MESSAGES} messages`);
      messages.push(this.#message());
    }
    return messages;
  }

  #message(): Message {
    const k = kinds[this.#number(1)];
    const n = this.#number(4);
    switch (k) {
      case undefined:
        throw malformed('unknown message type');
      case 'shut':
        return { k, n };
      case 'open': {
        const length = this.#number(4);
        if (length > MAX_CHUNKS) throw malformed(`a version has ${length} chunks, at most ${MAX_CHUNKS} are allowed`);
        const version = this.#cid();
        // A Uint8Array, because `slice` of a Buffer shares memory and the map is changed later.
        return { k, n, length, version, bits: plain(this.#some(Math.ceil(length / 8))) };
      }
      case 'no': {
        const at = this.#number(2);
        const why = reasons[this.#number(1)];
        const count = this.#number(1);
        if (why === undefined || count > MAX_HOLDERS)
          throw malformed('a refusal has an unknown reason or too many holders');
        const holders = Array.from({ length: count }, () => this.#text());
        return { k, n, at, why, ...(count === 0 ? {} : { holders }) };
      }
      default: {
        const count = this.#number(2);
        if (count > MAX_INDEXES) throw malformed(`a message names ${count} chunks, at most ${MAX_INDEXES} are allowed`);
        const from = this.#take(2 * count);
        const at = new Array<number>(count);
        for (let i = 0; i < count; i++) at[i] = this.#bytes.readUInt16BE(from + 2 * i);
        return { k, n, at };
      }
    }
  }

  #cid(): CID {
    const bytes = this.#some(this.#number(1)).slice();
    try {
      const cid = CID.decode(new Uint8Array(bytes));
      if (isBlockCid(cid)) return cid;
    } catch (cause) {
      throw malformed('the name of a version is not a CID', { cause });
    }
    throw malformed('the CID of a version is not that of a block');
  }

  #text(): string {
    const length = this.#number(1);
    if (length > MAX_HOLDER_BYTES) throw malformed(`the name of a holder has more than ${MAX_HOLDER_BYTES} bytes`);
    return this.#some(length).toString('latin1');
  }

  #number(bytes: 1 | 2 | 4): number {
    return this.#bytes.readUIntBE(this.#take(bytes), bytes);
  }

  #some(length: number): Buffer {
    const from = this.#take(length);
    return this.#bytes.subarray(from, from + length);
  }

  /** Advances by a number of bytes. @returns where they begin */
  #take(length: number): number {
    const from = this.#at;
    this.#at += length;
    if (this.#at > this.#bytes.byteLength) throw malformed('it ends in the middle of a message');
    return from;
  }
}

/** One message instead of two that say the same about different chunks; undefined where that is not possible. */
export function join(a: Message, b: Message): Message | undefined {
  if (a.k === 'open' || a.k === 'shut' || a.k === 'no' || a.k !== b.k || a.n !== b.n) return undefined;
  return a.at.length + b.at.length > MAX_INDEXES ? undefined : { ...a, at: [...a.at, ...b.at] };
}

/** Splits indexes into lists that fit into one message each. */
export function* inMessages(indexes: readonly number[]): Generator<readonly number[]> {
  for (let from = 0; from < indexes.length; from += MAX_INDEXES) yield indexes.slice(from, from + MAX_INDEXES);
}

/** Splits messages into lists that fit into one frame each. */
export function* inFrames(messages: readonly Message[]): Generator<readonly Message[]> {
  for (let from = 0; from < messages.length; from += MAX_MESSAGES) yield messages.slice(from, from + MAX_MESSAGES);
}
