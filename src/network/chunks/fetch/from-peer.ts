/** The only place where bytes that were asked of a peer by their hash are accepted. The swarm gives its chunks to the store, which checks them. */
import { type Clock, deadline, systemClock, toError, untilAborted } from '../../../lib/base/index.ts';
import { MalformedError } from '../../../lib/codec/index.ts';
import { matches } from '../cid.ts';
import { isOversize, type Misbehaviour } from '../network.ts';
import type { FetchSource, Sized, Wanted } from './source.ts';

/** A peer has sent the wanted bytes. */
export interface Verified {
  readonly kind: 'verified';
  readonly peer: string;
  readonly bytes: Uint8Array;
}

/**
 * A peer has not sent the wanted bytes. Whatever it sent instead is gone.
 * - `absent`: it says that it does not have them
 * - `unanswered`: it refused, was silent or could not be reached, or the caller gave up
 * - a {@link Misbehaviour}: it did what an honest peer never does
 */
export interface FetchFailure {
  readonly kind: 'absent' | 'unanswered' | Misbehaviour;
  readonly peer: string;
  readonly error: Error;
}

export interface FromPeerOptions {
  readonly signal?: AbortSignal | undefined;
  /**
   * When a request is given up, without blaming the peer. The source's own deadline should come first, because the overlay counts that one
   * against the peer. So the default is twice that time, and only matters if a source hangs.
   */
  readonly giveUpMs?: number | undefined;
  /** Called once if the peer has misbehaved. */
  readonly onMisbehaviour?: (peer: string, why: Misbehaviour, detail: string) => void;
  readonly clock?: Clock;
}

/** Ends a request whose answer has arrived, but is of no use. */
class UnusableAnswerError extends MalformedError {
  readonly outcome: FetchFailure['kind'];

  constructor(outcome: FetchFailure['kind'], what: string, why: string) {
    super(what, why);
    this.outcome = outcome;
  }
}

/**
 * Asks one peer once. Failures are returned and not thrown, since the usual answer to them is to ask another peer.
 *
 * Guarantees, whatever the source and the peer do
 * - Bytes are returned only if they have the wanted hash and size.
 * - Each request ends within `giveUpMs`, and at once when the signal is aborted.
 */
export async function fetchFromPeer<W extends Wanted>(
  source: FetchSource<W>,
  peer: string,
  wanted: W,
  options: FromPeerOptions = {},
): Promise<Verified | FetchFailure> {
  try {
    const bytes = source.hasParts
      ? await joinParts(source, peer, wanted, options)
      : await request(source, peer, wanted, 0, options);
    if (bytes === undefined) return { kind: 'absent', peer, error: new Error('it does not have the block') };
    if (!hasHash(wanted, bytes)) throw mismatch(source, wanted);
    return { kind: 'verified', peer, bytes };
  } catch (thrown) {
    const error = toError(thrown);
    const kind = options.signal?.aborted ? 'unanswered' : kindOf(error);
    if (isMisbehaviour(kind)) options.onMisbehaviour?.(peer, kind, error.message);
    return { kind, peer, error };
  }
}

/** For a caller that has only one peer to ask. @throws MalformedError if the bytes are wrong, or the error of the source */
export function bytesOrThrow(attempt: Verified | FetchFailure): Uint8Array {
  if (attempt.kind !== 'verified') throw attempt.error;
  return attempt.bytes;
}

export function isMisbehaviour(kind: (Verified | FetchFailure)['kind']): kind is Misbehaviour {
  return kind === 'wrong-bytes' || kind === 'malformed' || kind === 'oversize';
}

/**
 * The parts of a file from an offset on, with their deadlines and sizes checked, but not their hash. It is for files that do not fit into
 * memory. The caller must check the whole file before it is used, as `downloadFiles` does.
 * @throws MalformedError if a part is missing or has another size, or the error of the source
 */
export async function* unverifiedParts<W extends Sized>(
  source: FetchSource<W>,
  peer: string,
  wanted: W,
  from: number,
  options: FromPeerOptions,
): AsyncGenerator<Uint8Array> {
  for (let offset = from; offset < (wanted.bytes ?? 0); offset += source.maxBytes) {
    const part = await request(source, peer, wanted, offset, options);
    if (part === undefined) throw new UnusableAnswerError('absent', source.what, `it ends after ${offset} bytes`);
    yield part;
  }
}

async function joinParts<W extends Wanted>(
  source: FetchSource<W>,
  peer: string,
  wanted: W,
  options: FromPeerOptions,
): Promise<Uint8Array> {
  const whole = new Uint8Array(wanted.bytes ?? 0);
  let offset = 0;
  for await (const part of unverifiedParts(source, peer, wanted, 0, options)) {
    whole.set(part, offset);
    offset += part.byteLength;
  }
  return whole;
}

/** One request, with its deadline and its size limit. */
async function request<W extends Sized>(
  source: FetchSource<W>,
  peer: string,
  wanted: W,
  offset: number,
  { signal, clock = systemClock, giveUpMs = 2 * source.timeoutMs }: FromPeerOptions,
): Promise<Uint8Array | undefined> {
  signal?.throwIfAborted();
  const leftBytes = (wanted.bytes ?? source.maxBytes) - offset;
  const maxBytes = source.hasParts ? Math.min(source.maxBytes, leftBytes) : leftBytes;
  const limit = deadline(clock, [signal], giveUpMs);
  try {
    const answer = source.request(peer, wanted, {
      offset,
      maxBytes,
      timeoutMs: source.timeoutMs,
      signal: limit.signal,
    });
    const bytes = await untilAborted(answer, limit.signal);
    if (bytes === undefined) return undefined;
    if (wanted.bytes !== undefined && bytes.byteLength !== maxBytes) throw mismatch(source, wanted);
    if (bytes.byteLength > maxBytes)
      throw new UnusableAnswerError('oversize', source.what, `it has more than ${maxBytes} bytes`);
    return bytes;
  } finally {
    limit.done();
  }
}

function hasHash(wanted: Wanted, bytes: Uint8Array): boolean {
  if (wanted.bytes !== undefined && bytes.byteLength !== wanted.bytes) return false;
  return 'cid' in wanted ? matches(wanted.cid, bytes) : wanted.idOf(bytes) === wanted.id;
}

function mismatch({ what }: { readonly what: string }, wanted: Sized): Error {
  return new UnusableAnswerError('wrong-bytes', what, `it does not match its ${'cid' in wanted ? 'CID' : 'id'}`);
}

function kindOf(error: Error): FetchFailure['kind'] {
  if (error instanceof UnusableAnswerError) return error.outcome;
  if (error instanceof MalformedError) return 'malformed';
  return isOversize(error) ? 'oversize' : 'unanswered';
}
