import { aborted } from '../../../lib/base/index.ts';
import { type HandleOptions, type Overlay, Refusal, refusingMalformed } from '../../../network/overlay/index.ts';
import type { Drain } from '../drain.ts';
import type { Answer, Call } from '../types.ts';
import { isCompletion } from './conversation.ts';
import { encodeEvents } from './events.ts';
import {
  CHECK_ANSWER_PROTOCOL,
  decodeCall,
  encodeReply,
  MAX_CALLS_PER_PEER,
  MAX_MESSAGE_BYTES,
  PREDICT_PROTOCOL,
  PROTOCOL_TIMEOUT_MS,
  STREAM_LIMITS,
  STREAM_PROTOCOL,
} from './messages.ts';

const mib = 1024 * 1024;

export interface AnswerForwardedOptions {
  readonly isValidator: (peer: string) => boolean;
  /** Undefined if this validator cannot answer. */
  readonly answer: (uid: string, call: Call, from: string) => Promise<Answer | undefined>;
}

/** Answers the calls that other validators forward. They have checked the API key. Users are members too, and are refused. */
export function answerForwarded(
  overlay: Pick<Overlay, 'handle'>,
  answering: AnswerForwardedOptions,
  drain: Pick<Drain, 'begin' | 'isDraining'>,
): void {
  const options = {
    maxRequestBytes: MAX_MESSAGE_BYTES,
    timeoutMs: PROTOCOL_TIMEOUT_MS,
    // A call that the sender has given up on may still be open here.
    maxConcurrentPerPeer: 2 * MAX_CALLS_PER_PEER,
    isFrequent: true,
  };
  // Earlier releases send completions this way. Other calls need no draining, since another neighbour repeats them quickly.
  const answer: AnswerForwardedOptions['answer'] = async (uid, call, from) => {
    if (!isCompletion(call)) return answering.answer(uid, call, from);
    return drain.isDraining ? undefined : answering.answer(uid, call, from).finally(drain.begin());
  };
  answerCalls(overlay, PREDICT_PROTOCOL, options, { ...answering, answer });
}

/** The same for calls that can take long. A validator that is stopped finishes those that are open, and takes no more. */
export function streamForwarded(
  overlay: Pick<Overlay, 'handleStreamed'>,
  answering: AnswerForwardedOptions,
  drain: Pick<Drain, 'begin' | 'isDraining'>,
): void {
  overlay.handleStreamed(STREAM_PROTOCOL, STREAM_LIMITS, async function* (request, from, signal) {
    const { uid, call } = await callIn(request, from, answering);
    if (drain.isDraining) return yield encodeReply(undefined);
    void aborted(signal).then(drain.begin());
    const given = await answering.answer(uid, { ...call, signal }, from);
    yield encodeReply(given);
    if (given?.events !== undefined) yield* encodeEvents(given.events);
  });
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
  answering: AnswerForwardedOptions,
): void {
  overlay.handle(protocol, options, async (request, from, signal) => {
    const { uid, call } = await callIn(request, from, answering);
    return encodeReply(await answering.answer(uid, { ...call, signal }, from));
  });
}

/** @throws Refusal */
function callIn(
  request: Uint8Array,
  from: string,
  { isValidator }: AnswerForwardedOptions,
): Promise<ReturnType<typeof decodeCall>> {
  if (!isValidator(from)) throw new Refusal('not-allowed', 'only validators may forward requests');
  return refusingMalformed(() => decodeCall(request));
}
