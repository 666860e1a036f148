import type { CID } from 'multiformats/cid';
import { ask, type Requester, type RequestProtocol } from '../../protocol/index.ts';

export interface Sized {
  /** The exact size, if it is known. */
  readonly bytes?: number;
}

export interface WantedByCid extends Sized {
  readonly cid: CID;
}

/** Evidence, which is announced with a hash as its id. */
export interface WantedById extends Sized {
  readonly id: string;
  /** The hash function that ids are made with. */
  readonly idOf: (bytes: Uint8Array) => string;
}

/** Bytes that are known by their hash. */
export type Wanted = WantedByCid | WantedById;

/** What a source has to keep to in one request. */
export interface SourceRequest {
  /** Where the part begins. It is 0 unless the source has `partBytes`. */
  readonly offset: number;
  /** The source must stop reading an answer that is larger, apart from its own framing. */
  readonly maxBytes: number;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** The adapter for one protocol. It only carries bytes: the fetch chooses the peer, and checks what arrives. */
export interface FetchSource<W extends Sized> {
  /** Names the bytes in errors, for example `a chunk of the base`. */
  readonly what: string;
  /** The deadline of one request. */
  readonly timeoutMs: number;
  /** The size limit of an answer if the wanted size is not known. With `hasParts`, it is the size of a part. */
  readonly maxBytes: number;
  /** Whether the protocol sends parts of `maxBytes` by their offset. The size of what is wanted must be known then. */
  readonly hasParts?: boolean;
  /**
   * Returns undefined if the peer does not have the bytes.
   * @throws MalformedError if the answer cannot be decoded, an error of the kind `too-large`, or why there was no answer
   */
  request(peer: string, wanted: W, request: SourceRequest): Promise<Uint8Array | undefined>;
}

/** The source for a protocol whose request is a CID, and whose reply is that block. It has the limits of the protocol's declaration. */
export function blockSource<Reply extends Uint8Array | undefined>(
  network: Requester,
  protocol: RequestProtocol<CID, Reply>,
  what: string,
): FetchSource<WantedByCid> {
  return {
    what,
    timeoutMs: protocol.waitMs ?? protocol.timeoutMs,
    maxBytes: protocol.reply.maxBytes,
    request: (peer, { cid }, { timeoutMs, signal }) => ask(network, peer, protocol, cid, { timeoutMs, signal }),
  };
}
