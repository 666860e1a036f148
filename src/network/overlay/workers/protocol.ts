/** What a worker and its host say to each other. Setups, tasks and results are bytes here: the module `learning` reads them. */

import { createHash } from 'node:crypto';
import { yamux } from '@libp2p/yamux';
import { z } from 'zod';
import { BaseVersion, PretrainedPin } from '../../../api/index.ts';
import { bytesUpTo, encode } from '../../../lib/codec/index.ts';
import { BLOCK_PROTOCOL, MAX_BASE_CHUNK_BYTES } from '../../chunks/index.ts';
import {
  count,
  type Identity,
  identitySignature,
  nameText,
  signAsIdentity,
  verifyAsIdentity,
} from '../../membership/index.ts';
import { bytesCodec, cborCodec, declareProtocol, MAX_FRAME_BYTES, only, type Protocol } from '../../protocol/index.ts';

const second = 1000;
const mib = 1024 * 1024;

/**
 * The `code` of a refusal.
 * - `not-invited`: the charter does not name the worker. Its invitation is revoked, or has not arrived yet
 * - `expired`, `dropped`: final for this invitation
 * - `duplicate`: another session is connected with this invitation
 * - `release`: the host runs another release, which the message names
 * - `not-host`: this validator takes no workers for the Model, but another one may
 */
export type WorkerRefusal = 'not-invited' | 'expired' | 'dropped' | 'duplicate' | 'release' | 'not-host';

/** A frame has less than 256 MiB. */
export const MAX_WORK_BYTES = 255 * mib;
const SMALL_MESSAGE = { what: 'a message between a worker and its host', maxBytes: 1024 } as const;
/** Both ends send pings, and close a connection on which nothing has arrived for this long. */
export const WORKER_SILENCE_MS = 40 * second;
export const JOIN_TIMEOUT_MS = 10 * second;
/** Long, since silence ends a transfer earlier. */
const TRANSFER_TIMEOUT_MS = 1800 * second;
export const STREAM_WINDOW_BYTES = 2 * mib;

/** Streams are often new. With the default window of 256 KiB, a task would take several round trips. */
export const workerMuxer = (maxInboundStreams: number): ReturnType<typeof yamux> =>
  yamux({
    maxInboundStreams,
    keepAliveInterval: WORKER_SILENCE_MS / 4,
    streamOptions: {
      initialStreamWindowSize: STREAM_WINDOW_BYTES,
      maxStreamWindowSize: STREAM_WINDOW_BYTES,
      maxReadBufferLength: STREAM_WINDOW_BYTES,
    },
  });

const digest = z.string().regex(/^[0-9a-f]{64}$/);
const work = bytesUpTo(MAX_WORK_BYTES);

const joinRequest = z.object({
  release: z.string().regex(/^[\w.+-]{1,64}$/),
  /** Random for each process. It tells a worker that comes back from a copy of its invitation. */
  session: z.string().regex(/^[\w-]{1,64}$/),
});
export type JoinRequest = z.output<typeof joinRequest>;

/** The names of the validator and the Model. */
const joinReply = z.object({ host: nameText, model: nameText });
export type JoinReply = z.output<typeof joinReply>;

/** Names the setup that the worker has loaded. */
const taskRequest = z.object({ setup: digest.exactOptional() });
export type TaskRequest = z.output<typeof taskRequest>;

const assignment = z.discriminatedUnion('kind', [
  /** To be loaded before the next request, which names `digest`. The time for that does not count. */
  z.object({
    kind: z.literal('setup'),
    digest,
    bytes: work,
    base: z.object({ cid: BaseVersion.shape.cid, pin: PretrainedPin }).exactOptional(),
    release: joinRequest.shape.release.exactOptional(),
  }),
  /** A result is of no use after `timeoutMs`. */
  z.object({ kind: z.literal('task'), id: count, start: work, batches: work, timeoutMs: count }),
  /** `busy`: the next round has not begun. `full`: all places are taken. `idle`: the Model is not being trained now. `unfunded`: no task could be paid. `paused`: after repeated rollbacks. */
  z.object({
    kind: z.literal('wait'),
    reason: z.enum(['busy', 'full', 'idle', 'unable', 'unfunded', 'paused', 'finished']),
    retryMs: count.max(600 * second),
  }),
]);
export type Assignment = z.output<typeof assignment>;

/** `computeMs` lets the host tell a slow computer from a slow link. */
const resultRequest = z.object({ id: count, bytes: work, computeMs: count, signature: identitySignature });
export type SignedResult = z.output<typeof resultRequest>;

/** `accepted`: it takes part in its round. `probation`: it is only replayed. */
const resultReply = z.object({ outcome: z.enum(['accepted', 'probation', 'late']) });
export type ResultOutcome = z.output<typeof resultReply>['outcome'];

const JOINED_WORKERS = only(['worker'], 'A worker must join first.');

/** The limits on concurrent requests are twice what a worker needs, since its next request can overtake the end of a stream. */
export const WORKER_PROTOCOLS = {
  /** Never change this one: it tells a worker of another release which one it needs. */
  join: declareProtocol({
    id: '/murmuration/worker/join/1.0.0',
    callers: only(['worker'], 'A worker joins only once.'),
    request: cborCodec(joinRequest, SMALL_MESSAGE),
    reply: cborCodec(joinReply, SMALL_MESSAGE),
    timeoutMs: JOIN_TIMEOUT_MS,
    maxConcurrentPerPeer: 2,
  }),
  /** The worker limits the reply to what its memory allows. */
  task: declareProtocol({
    id: '/murmuration/worker/task/1.0.0',
    callers: JOINED_WORKERS,
    request: cborCodec(taskRequest, SMALL_MESSAGE),
    reply: cborCodec(assignment, { what: 'a task', maxBytes: MAX_FRAME_BYTES }),
    timeoutMs: TRANSFER_TIMEOUT_MS,
    maxConcurrentPerPeer: 2,
  }),
  /** The host raises the limit of the request by the size of the result that it expects from this worker. */
  result: declareProtocol({
    id: '/murmuration/worker/result/1.0.0',
    callers: JOINED_WORKERS,
    request: {
      ...cborCodec(resultRequest, { what: 'a result', maxBytes: MAX_FRAME_BYTES }),
      maxBytes: SMALL_MESSAGE.maxBytes,
    },
    reply: cborCodec(resultReply, SMALL_MESSAGE),
    timeoutMs: TRANSFER_TIMEOUT_MS,
    maxConcurrentPerPeer: 2,
  }),
  chunk: declareProtocol({
    id: '/murmuration/worker/chunk/1.0.0',
    callers: JOINED_WORKERS,
    request: { ...BLOCK_PROTOCOL.request, maxBytes: SMALL_MESSAGE.maxBytes },
    reply: bytesCodec(MAX_BASE_CHUNK_BYTES),
    timeoutMs: TRANSFER_TIMEOUT_MS,
    maxConcurrentPerPeer: 8,
  }),
} as const;

/** Carries the requests `task` and `result` with their limits, one after the other. See work-stream.ts. */
export const WORK_STREAM_PROTOCOL: Protocol = { id: '/murmuration/worker/stream/1.0.0', callers: JOINED_WORKERS };

/** SHA-256 in hex. */
export const workDigest = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

/** All that a result depends on besides its task. */
export interface SetupParts {
  readonly bytes: Uint8Array;
  readonly base?: { readonly cid: string } | undefined;
  readonly release?: string | undefined;
}

/** It covers base and release, or a host could give a worker other ones than those with which validators replay its result. */
export const setupDigest = ({ bytes, base, release = '' }: SetupParts): string =>
  workDigest(encode({ bytes, base: base?.cid ?? '', release }));

/** What a worker signs: the peer id of its host, the number of the task, and four digests. */
export interface WorkStatement {
  readonly host: string;
  readonly id: number;
  readonly setup: string;
  readonly start: string;
  readonly batches: string;
  readonly result: string;
}

const DOMAIN = 'murmuration/work/1';

export const signWork = (statement: WorkStatement, worker: Identity): Uint8Array =>
  signAsIdentity(DOMAIN, encode(statement), worker);

export const verifyWork = (statement: WorkStatement, signature: Uint8Array, worker: string): boolean =>
  verifyAsIdentity(DOMAIN, encode(statement), signature, worker);
