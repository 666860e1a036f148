import type { Client } from 'undici';
import type { z } from 'zod';
import { errorMessage } from '../../../lib/base/index.ts';
import { type Vote, verifyVote } from '../votes/vote.ts';
import {
  historyReplySchema,
  identityReplySchema,
  MAX_REPLY_BYTES,
  refusalSchema,
  type SignerHistory,
  type SignerIdentity,
  type SignerRefusal,
  voteReplySchema,
} from './signer-api.ts';

/** The signer refused to sign; `code` says why. Retry later, except after `DoubleVote`. */
export class SignerRefusedError extends Error {
  override readonly name = 'SignerRefusedError';
  readonly code: SignerRefusal;

  constructor(code: SignerRefusal, message: string) {
    super(message);
    this.code = code;
  }
}

/** The signer did not answer, or its answer was not valid. It may be starting or stopped, or another program uses its socket. */
export class SignerUnavailableError extends Error {
  override readonly name = 'SignerUnavailableError';
  readonly code = 'SignerUnavailable';

  constructor(socket: string, why: string, options?: ErrorOptions) {
    super(`no valid answer from the signer at ${socket}: ${why}; see the log of the signer container`, options);
  }
}

export interface SignerClientOptions {
  /** Path of the Unix socket. */
  readonly socket: string;
  /** Deadline of one request. Default 5 s. */
  readonly timeoutMs?: number;
}

/** Requests signatures from the signer. It connects when needed. */
export class SignerClient {
  readonly #socket: string;
  readonly #timeoutMs: number;
  readonly #client: Promise<Client>;

  constructor({ socket, timeoutMs = 5_000 }: SignerClientOptions) {
    this.#socket = socket;
    this.#timeoutMs = timeoutMs;
    const limits = { connect: { timeout: timeoutMs }, headersTimeout: timeoutMs, bodyTimeout: timeoutMs };
    this.#client = import('undici').then(
      ({ Client }) => new Client('http://signer', { socketPath: socket, ...limits, maxResponseSize: MAX_REPLY_BYTES }),
    );
  }

  /** The stake public key, and which record of its votes the signer has. Throws SignerRefusedError (NotReady) or SignerUnavailableError. */
  describe(signal?: AbortSignal): Promise<SignerIdentity> {
    return this.#request('GET', '/v1/identity', undefined, identityReplySchema, signal);
  }

  /** The votes that the signer has recorded for its key. Throws as {@link SignerClient.describe}. */
  history(signal?: AbortSignal): Promise<SignerHistory> {
    return this.#request('GET', '/v1/history', undefined, historyReplySchema, signal);
  }

  /**
   * Requests the signature of a vote and verifies it.
   * @param unsureUpTo the key may have voted for the model up to this age without the signer knowing it
   * @throws SignerRefusedError, SignerUnavailableError
   */
  async sign(vote: Vote, unsureUpTo = 0, signal?: AbortSignal): Promise<Uint8Array> {
    const { network, model, age, version, voter } = vote;
    const set = vote.v === 2 ? { set: vote.set } : {};
    const body = { network, model, age, version, ...set, voter, unsureUpTo };
    const reply = await this.#request('POST', '/v1/votes', body, voteReplySchema, signal);
    const signature = new Uint8Array(Buffer.from(reply.signature, 'hex'));
    if (!verifyVote({ vote, signature }))
      throw new SignerUnavailableError(this.#socket, `the signature is not from the key ${vote.voter}`);
    return signature;
  }

  /** The key's signature of the deposit that the signer's charter describes. The caller verifies it. Throws as {@link SignerClient.sign}. */
  async consent(signal?: AbortSignal): Promise<Uint8Array> {
    const reply = await this.#request('POST', '/v1/consent', undefined, voteReplySchema, signal);
    return new Uint8Array(Buffer.from(reply.signature, 'hex'));
  }

  async close(): Promise<void> {
    await (await this.#client).destroy();
  }

  async #request<T>(
    method: 'GET' | 'POST',
    path: string,
    body: unknown,
    schema: z.ZodType<T>,
    signal: AbortSignal | undefined,
  ): Promise<T> {
    const client = await this.#client;
    const deadline = AbortSignal.timeout(this.#timeoutMs);
    let status: number;
    let json: unknown;
    try {
      const answer = await client.request({
        method,
        path,
        signal: signal === undefined ? deadline : AbortSignal.any([signal, deadline]),
        ...(body === undefined ? {} : { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }),
      });
      status = answer.statusCode;
      json = await answer.body.json();
    } catch (cause) {
      signal?.throwIfAborted();
      throw new SignerUnavailableError(this.#socket, errorMessage(cause), { cause });
    }
    if (status === 200) {
      const reply = schema.safeParse(json);
      if (reply.success) return reply.data;
    }
    const refusal = refusalSchema.safeParse(json);
    if (refusal.success) throw new SignerRefusedError(refusal.data.reason, refusal.data.message);
    throw new SignerUnavailableError(this.#socket, `${method} ${path} returned status ${status} with an unknown body`);
  }
}
