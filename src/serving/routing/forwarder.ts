import { z } from 'zod';
import { type Receipt, signedReceiptSchema, verifyReceipt } from '../../audit/index.ts';
import { type Clock, deadline, errorMessage, isRecord, type Log, type Random } from '../../base/index.ts';
import { bytesUpTo, decodeChecked, encodeChecked, MalformedError } from '../../codec/index.ts';
import { type CharterModel, cidText, uidText } from '../../membership/index.ts';
import { type HandleOptions, type Overlay, Refusal, RequestError } from '../../overlay/index.ts';
import { errorAnswer } from '../answers.ts';
import type { Answer, Call } from '../types.ts';
import { VERBS } from '../verbs.ts';

/** A client's call that the sender cannot answer: see docs/reference/protocols.md. */
export const PREDICT_PROTOCOL = '/murmuration/predict/1.0.0';

/** The same messages, with which a seat checks the signed answers of another owner. */
export const CHECK_ANSWER_PROTOCOL = '/murmuration/check-answer/1.0.0';

const mib = 1024 * 1024;
/** Bodies of requests have at most 4 MiB. Answers can be larger. */
const MAX_MESSAGE_BYTES = 16 * mib;
/** After this time the next neighbour is asked. It includes the time to load a version there. */
const ATTEMPT_MS = 5_000;
/** The same for a pretrained model. A completion has to end within this time. */
export const PRETRAINED_ATTEMPT_MS = 55_000;
/** The overlay's deadline counts against the reputation of a peer. It is longer, so that clients cannot cause that with large requests. */
const PROTOCOL_TIMEOUT_MS = 60_000;
/** Neighbours that are asked for one call, one after another. */
const MAX_ATTEMPTS = 3;
const MAX_CALLS_PER_PEER = 64;
const BUSY = 'The validators that have this model have too many requests. Try again later, or add validators.';

const callSchema = z.object({
  v: z.literal(1),
  model: uidText,
  verb: z.enum(VERBS),
  version: z.string().max(128).optional(),
  // Any text, since a spec can pin something that is not a CID.
  cid: z.string().max(128).optional(),
  body: z.union([z.string(), bytesUpTo(MAX_MESSAGE_BYTES)]),
  needsReceipt: z.boolean().optional(),
});
const replySchema = z.object({
  v: z.literal(1),
  answer: z
    .object({
      status: z.literal([200, 400]),
      body: z.string().refine(isJsonObject, 'is not a JSON object'),
      served: z.union([cidText, z.literal('training')]),
      receipt: signedReceiptSchema.optional(),
    })
    .optional(),
  // Not a status of `answer`, which older validators would take for a malformed reply.
  busy: z.boolean().optional(),
});
const CALL = { what: 'a forwarded request', maxBytes: MAX_MESSAGE_BYTES };
const REPLY = { what: 'the answer to a forwarded request', maxBytes: MAX_MESSAGE_BYTES };

export interface ForwarderOptions {
  readonly overlay: Pick<Overlay, 'request'>;
  /** Whether a peer is a seat of another owner. Default: none is. */
  readonly isForeign?: (peer: string) => boolean;
  /** The connected validators. */
  readonly peers: () => readonly string[];
  /** What a peer has last reported about a model; undefined if no report of it has arrived yet. */
  readonly reportOf: (peer: string, uid: string) => { readonly serves?: string | undefined } | undefined;
  /** What the receipts of a peer must name to be evidence against it; undefined if it is not in the charter. */
  readonly signerOf: (peer: string) => Pick<Receipt, 'network' | 'stakeKey'> | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

/** Sends calls to neighbours that can answer them. */
export class Forwarder {
  readonly #options: ForwarderOptions;
  /** Open calls by peer. */
  readonly #open = new Map<string, number>();

  constructor(options: ForwarderOptions) {
    this.#options = options;
  }

  /** The first answer of a neighbour. If none gives one: status 429 if one has too many requests, and else undefined. */
  async forward(
    { uid }: Pick<CharterModel, 'uid'>,
    call: Call,
    signal: AbortSignal,
    attemptMs = ATTEMPT_MS,
  ): Promise<Answer | undefined> {
    let busy: Answer | undefined;
    for (const peer of this.#candidates(uid, call.cid)) {
      const answer = signal.aborted ? undefined : await this.ask(peer, uid, call, signal, attemptMs);
      if (answer?.status === 429) busy = answer;
      else if (answer !== undefined) return answer;
    }
    return busy;
  }

  /** The answer of one neighbour; undefined if it gives none, uses another version than the call's `cid`, or lacks a valid receipt. */
  async ask(
    peer: string,
    uid: string,
    call: Call,
    signal: AbortSignal,
    attemptMs: number,
  ): Promise<Answer | undefined> {
    const { verb, version, cid, needsReceipt } = call;
    // Decoding a text drops a byte order mark, and the receipt is for every byte.
    const body = needsReceipt && call.body.startsWith('\uFEFF') ? Buffer.from(call.body) : call.body;
    const fields = {
      ...(version === undefined ? {} : { version: version.slice(0, 128) }),
      ...(cid && { cid }),
      ...(needsReceipt && { needsReceipt }),
    };
    const bytes = encodeChecked({ v: 1, model: uid, verb, body, ...fields }, callSchema, CALL);
    const answer = await this.#send(peer, bytes, signal, attemptMs);
    if (answer === undefined || answer.status === 429) return answer;
    if (cid !== undefined && answer.served !== cid) return undefined;
    if (answer.status === 200 && this.#isSigned(peer, uid, call, answer)) return answer;
    // A validator of an earlier release ignores the wish for a receipt.
    return answer.status === 200 && needsReceipt === true ? undefined : { ...answer, receipt: undefined };
  }

  #isSigned(peer: string, uid: string, call: Call, { receipt: signed, served, body }: Answer): boolean {
    if (signed === undefined) return false;
    const { network, stakeKey, validator, model, version, verb } = signed.receipt;
    const signer = this.#options.signerOf(peer);
    return (
      validator === peer &&
      network === signer?.network &&
      stakeKey === signer.stakeKey &&
      model === uid &&
      version === served &&
      verb === call.verb &&
      verifyReceipt(signed, { input: call.body, output: body })
    );
  }

  /** Peers that serve the version come first, then those that serve the model. A validator that has just started has no reports yet. */
  #candidates(uid: string, cid: string | undefined): readonly string[] {
    const { peers, reportOf, random } = this.#options;
    return peers()
      .flatMap((peer) => {
        const report = reportOf(peer, uid);
        if (report === undefined) return [{ peer, rank: 2 + random() }];
        return report.serves === undefined ? [] : [{ peer, rank: (report.serves === cid ? 0 : 1) + random() }];
      })
      .sort((a, b) => a.rank - b.rank)
      .slice(0, MAX_ATTEMPTS)
      .map(({ peer }) => peer);
  }

  async #send(peer: string, bytes: Uint8Array, signal: AbortSignal, attemptMs: number): Promise<Answer | undefined> {
    const { overlay, clock, log } = this.#options;
    const open = this.#open.get(peer) ?? 0;
    if (open >= MAX_CALLS_PER_PEER) return undefined;
    this.#open.set(peer, open + 1);
    const limit = deadline(clock, [signal], attemptMs);
    try {
      const options = {
        timeoutMs: PROTOCOL_TIMEOUT_MS,
        maxReplyBytes: MAX_MESSAGE_BYTES,
        signal: limit.signal,
        isCancellable: attemptMs > ATTEMPT_MS,
      };
      const protocol = this.#options.isForeign?.(peer) ? CHECK_ANSWER_PROTOCOL : PREDICT_PROTOCOL;
      const reply = decodeChecked(await overlay.request(peer, protocol, bytes, options), replySchema, REPLY);
      return reply.busy === true ? errorAnswer(429, BUSY) : reply.answer;
    } catch (error) {
      if (!(error instanceof RequestError || error instanceof MalformedError)) throw error;
      log.debug({ peer, reason: errorMessage(error) }, 'a neighbour did not answer a forwarded request');
      return undefined;
    } finally {
      limit.done();
      const left = (this.#open.get(peer) ?? 1) - 1;
      if (left > 0) this.#open.set(peer, left);
      else this.#open.delete(peer);
    }
  }
}

export interface AnswerForwardedOptions {
  readonly isValidator: (peer: string) => boolean;
  /** Undefined if this validator cannot answer. */
  readonly answer: (uid: string, call: Call, from: string) => Promise<Answer | undefined>;
}

/** Answers the calls that other validators forward. They have checked the API key. Users are members too, and are refused. */
export function answerForwarded(overlay: Pick<Overlay, 'handle'>, answering: AnswerForwardedOptions): void {
  const options = {
    maxRequestBytes: MAX_MESSAGE_BYTES,
    timeoutMs: PROTOCOL_TIMEOUT_MS,
    // A call that the sender has given up on may still be open here.
    maxConcurrentPerPeer: 2 * MAX_CALLS_PER_PEER,
    isFrequent: true,
  };
  answerCalls(overlay, PREDICT_PROTOCOL, options, answering);
}

/** Answers the checks of other owners' seats. */
export function answerChecks(overlay: Pick<Overlay, 'handle'>, answering: AnswerForwardedOptions): void {
  const options = { maxRequestBytes: 5 * mib, timeoutMs: PROTOCOL_TIMEOUT_MS, maxConcurrentPerPeer: 2, isJoint: true };
  answerCalls(overlay, CHECK_ANSWER_PROTOCOL, options, answering);
}

function answerCalls(
  overlay: Pick<Overlay, 'handle'>,
  protocol: string,
  options: HandleOptions,
  { isValidator, answer }: AnswerForwardedOptions,
): void {
  overlay.handle(protocol, options, async (request, from, signal) => {
    if (!isValidator(from)) throw new Refusal('not-allowed', 'only validators may forward requests');
    const { model, body: sent, ...call } = decodeCall(request);
    const body = typeof sent === 'string' ? sent : Buffer.from(sent).toString();
    const given = await answer(model, { ...call, body, signal }, from);
    if (given?.status === 429) return encodeChecked({ v: 1, busy: true }, replySchema, REPLY);
    const fits = given !== undefined && Buffer.byteLength(given.body) < MAX_MESSAGE_BYTES - 1024;
    // No refusal, which would count against the reputation of a validator that is only loading.
    return encodeChecked(fits ? { v: 1, answer: given } : { v: 1 }, replySchema, REPLY);
  });
}

function decodeCall(request: Uint8Array): z.output<typeof callSchema> {
  try {
    return decodeChecked(request, callSchema, CALL);
  } catch (error) {
    throw new Refusal('malformed', errorMessage(error));
  }
}

function isJsonObject(text: string): boolean {
  try {
    return isRecord(JSON.parse(text));
  } catch {
    return false;
  }
}
