import { aborted, type Clock, deadline, errorMessage, type Log, type Random } from '../../../lib/base/index.ts';
import { MalformedError } from '../../../lib/codec/index.ts';
import { type Receipt, type SignedReceipt, verifyReceipt } from '../../../network/audit/index.ts';
import type { CharterModel } from '../../../network/membership/index.ts';
import { type Overlay, RequestError } from '../../../network/overlay/index.ts';
import { ask, askStreamed } from '../../../network/protocol/index.ts';
import { checkedStream } from '../receipts/stream-receipt.ts';
import type { Answer, Call } from '../types.ts';
import { computesLong, isAboutTokens } from '../verbs.ts';
import { bindingOf, type Policy } from './binding.ts';
import { conversationOf, isCompletion } from './conversation.ts';
import { decodeEvents, followedBy, uncollected } from './events.ts';
import {
  ALL_BUSY,
  CHECK_ANSWER_PROTOCOL,
  decodeReply,
  MAX_CALLS_PER_PEER,
  PREDICT_PROTOCOL,
  PRETRAINED_ATTEMPT_MS,
  STREAM_PROTOCOL,
} from './messages.ts';
import { type Candidate, type Offer, rank } from './rank.ts';

/** After this time the next neighbour is asked, unless the call is long. It includes the time to load a version there. */
const ATTEMPT_MS = 5_000;
/** Neighbours that are asked for one call, one after another. */
const MAX_ATTEMPTS = 3;

/** A long call goes on while the neighbour is alive and the client waits. */
export const isLong = (model: CharterModel, { verb }: Call): boolean => computesLong(model) && verb !== 'status';

export interface ForwarderOptions {
  readonly overlay: Pick<Overlay, 'peerId' | 'request' | 'requestStreamed'>;
  /** Whether a peer is a seat of another owner. Default: none is. */
  readonly isForeign?: (peer: string) => boolean;
  /** Whether a peer knows the verbs for tokens. Earlier releases would take them for malformed. Default: all do. */
  readonly tokenizes?: (peer: string) => boolean;
  /** The connected validators. */
  readonly peers: () => readonly string[];
  /** What a peer has last reported about a model; undefined if no report of it has arrived yet. */
  readonly reportOf: (peer: string, uid: string) => Offer | undefined;
  /** The versions that this validator knows. */
  readonly store: Policy;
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

  /**
   * The first answer of a neighbour. If none gives one: status 429 if one has too many requests, and else undefined.
   * @param waiting ends the wait for an answer. A stream that has begun ends only with the signal of the call
   */
  forward(model: CharterModel, call: Call, waiting?: AbortSignal): Promise<Answer | undefined> {
    const able = this.#neighbours(model).filter(
      ({ peer }) => !isAboutTokens(call.verb) || this.#options.tokenizes?.(peer) !== false,
    );
    return this.#askInTurn(this.#ranked(able, model, call), model, call, waiting);
  }

  /** The same, with only those neighbours that serve the same version as this validator, at a lower cost. */
  async forwardIfCheaper(model: CharterModel, call: Call, own: Offer): Promise<Answer | undefined> {
    const alike = this.#neighbours(model).filter(({ serves, load }) => serves === own.serves && load !== undefined);
    if (alike.length === 0) return undefined;
    const self = { ...own, peer: this.#options.overlay.peerId };
    const ranked = this.#ranked([self, ...alike], model, call);
    return this.#askInTurn(ranked.slice(0, ranked.indexOf(self)), model, call);
  }

  /** The answer of one neighbour to a check. It is sent as the call of a client is, but has a deadline and cannot be a stream. */
  async ask(peer: string, model: CharterModel, call: Call, signal: AbortSignal): Promise<Answer | undefined> {
    const limit = deadline(this.#options.clock, [signal], PRETRAINED_ATTEMPT_MS);
    try {
      const answer = await this.#attempt(peer, model, { ...call, signal: limit.signal }, limit.signal);
      return answer?.events === undefined ? answer : undefined;
    } finally {
      limit.abort(new Error('the check is over'));
      limit.done();
    }
  }

  /** Those that serve the model, and those without a report: a validator that has just started has none yet. */
  #neighbours({ uid }: CharterModel): readonly Candidate[] {
    const { peers, reportOf } = this.#options;
    return peers().flatMap((peer): readonly Candidate[] => {
      const report = reportOf(peer, uid);
      if (report === undefined) return [{ peer }];
      const { serves, load } = report;
      // A report is seconds old, and a burst must not go to one validator meanwhile.
      const open = Math.max(load?.open ?? 0, this.#open.get(peer) ?? 0);
      return serves === undefined ? [] : [{ peer, serves, load: load && { ...load, open } }];
    });
  }

  #ranked(candidates: readonly Candidate[], model: CharterModel, call: Call): readonly Candidate[] {
    const { overlay, random } = this.#options;
    const reusesPrefix = isCompletion(call) && call.needsReceipt !== true && model.spec.serving?.prefixCache !== false;
    const conversation = reusesPrefix && candidates.length > 1 ? conversationOf(call) : undefined;
    return rank(candidates, { self: overlay.peerId, cid: call.cid, conversation, random });
  }

  async #askInTurn(
    ranked: readonly Candidate[],
    model: CharterModel,
    call: Call,
    waiting?: AbortSignal,
  ): Promise<Answer | undefined> {
    const free = ranked.filter(({ load }) => !(isCompletion(call) && load?.isFull));
    let busy = free.length < ranked.length ? ALL_BUSY : undefined;
    for (const { peer } of free.slice(0, MAX_ATTEMPTS)) {
      const limit = deadline(this.#options.clock, [waiting, call.signal], isLong(model, call) ? undefined : ATTEMPT_MS);
      const answer = await this.#attempt(peer, model, call, limit.signal).finally(limit.done);
      if (answer?.status === 429) busy = answer;
      else if (answer !== undefined) return answer;
    }
    return busy;
  }

  async #attempt(peer: string, model: CharterModel, asked: Call, waiting: AbortSignal): Promise<Answer | undefined> {
    const binding = bindingOf(model, asked, this.#options.reportOf(peer, model.uid), this.#options.store);
    if (waiting.aborted || binding === undefined) return undefined;
    const { call, refused } = binding;
    if ((this.#open.get(peer) ?? 0) >= MAX_CALLS_PER_PEER) return isLong(model, call) ? ALL_BUSY : undefined;
    const { signal, end } = this.#begin(peer, [call.signal, waiting]);
    try {
      const given = await this.#send(peer, model, call, signal);
      const isRefused = given?.served !== undefined && refused.includes(given.served);
      const answer = given === undefined || isRefused ? undefined : this.#checked(peer, model.uid, call, given);
      if (answer?.events !== undefined) return { ...answer, events: followedBy(answer.events, end) };
      end();
      return answer;
    } catch (error) {
      end();
      if (!(error instanceof RequestError || error instanceof MalformedError)) throw error;
      this.#options.log.debug({ peer, reason: errorMessage(error) }, 'a neighbour did not answer a forwarded request');
      return undefined;
    }
  }

  /** Counts a call as open until `end` or a parent aborts its signal. */
  #begin(peer: string, parents: readonly (AbortSignal | undefined)[]): { signal: AbortSignal; end: () => void } {
    const { signal, abort, done } = deadline(this.#options.clock, parents);
    this.#open.set(peer, (this.#open.get(peer) ?? 0) + 1);
    void aborted(signal).then(() => {
      done();
      const left = (this.#open.get(peer) ?? 1) - 1;
      if (left > 0) this.#open.set(peer, left);
      else this.#open.delete(peer);
    });
    return { signal, end: () => abort('the call is over') };
  }

  /** @throws RequestError, MalformedError */
  async #send(peer: string, model: CharterModel, call: Call, signal: AbortSignal): Promise<Answer | undefined> {
    const { overlay, isForeign, clock } = this.#options;
    const request = { uid: model.uid, call };
    const isCancellable = isLong(model, call);
    const protocol = isForeign?.(peer) ? CHECK_ANSWER_PROTOCOL : PREDICT_PROTOCOL;
    if (isCancellable && protocol === PREDICT_PROTOCOL) {
      try {
        const parts = askStreamed(overlay, peer, STREAM_PROTOCOL, request, signal);
        const first = await parts.next();
        return first.done ? undefined : decodeReply(first.value, isCompletion(call) ? decodeEvents(parts) : undefined);
      } catch (error) {
        // A validator of an earlier release is asked for the answer in one piece.
        if (!(error instanceof RequestError && error.code === 'unsupported')) throw error;
      }
    }
    const limit = deadline(clock, [signal], PRETRAINED_ATTEMPT_MS);
    const options = { signal: limit.signal, isCancellable };
    const answer = await ask(overlay, peer, protocol, request, options).finally(limit.done);
    return answer?.status === 200 && isCompletion(call) && call.needsReceipt !== true ? uncollected(answer) : answer;
  }

  /** Undefined if the answer is of another version than the call's `cid`, overlooks its mapping, or lacks a valid receipt. */
  #checked(peer: string, uid: string, call: Call, { receipt, ...answer }: Answer): Answer | undefined {
    if (answer.status === 429) return answer;
    if (call.isMapped === true && answer.ignoresMappings === true) return undefined;
    if (call.cid !== undefined && answer.served !== call.cid) return undefined;
    if (answer.status !== 200) return answer;
    const isSigned = (signed: SignedReceipt, output: string): boolean => {
      const { network, stakeKey, validator, model, version, verb } = signed.receipt;
      const signer = this.#options.signerOf(peer);
      return (
        validator === peer &&
        network === signer?.network &&
        stakeKey === signer.stakeKey &&
        model === uid &&
        version === answer.served &&
        verb === call.verb &&
        verifyReceipt(signed, { input: call.body, output })
      );
    };
    if (answer.events !== undefined)
      return call.needsReceipt === true ? { ...answer, events: checkedStream(answer.events, isSigned) } : answer;
    if (receipt !== undefined && isSigned(receipt, answer.body)) return { ...answer, receipt };
    // A validator of an earlier release ignores the wish for a receipt.
    return call.needsReceipt === true ? undefined : answer;
  }
}
