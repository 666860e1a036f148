import { aborted } from '../../../lib/base/index.ts';
import { type Overlay, type ProtocolServer, serve, serveStreamed } from '../../../network/overlay/index.ts';
import type { Drain } from '../drain.ts';
import type { Answer, Call } from '../types.ts';
import { isCompletion } from './conversation.ts';
import { encodeEvents } from './events.ts';
import { CHECK_ANSWER_PROTOCOL, encodeReply, PREDICT_PROTOCOL, STREAM_PROTOCOL } from './messages.ts';

/** Answers the call of a peer. Undefined if this validator cannot answer. */
export type AnswerCall = (uid: string, call: Call, from: string) => Promise<Answer | undefined>;

/** Answers the calls that other validators forward. */
export function answerForwarded(
  overlay: ProtocolServer,
  answer: AnswerCall,
  drain: Pick<Drain, 'begin' | 'isDraining'>,
): void {
  serve(overlay, PREDICT_PROTOCOL, ({ uid, call }, from, signal) => {
    // Earlier releases send completions this way. Other calls need no draining, since another neighbour repeats them quickly.
    if (!isCompletion(call)) return answer(uid, { ...call, signal }, from);
    return drain.isDraining ? undefined : answer(uid, { ...call, signal }, from).finally(drain.begin());
  });
}

/** The same for calls that can take long. A validator that is stopped finishes those that are open, and takes no more. */
export function streamForwarded(
  overlay: Pick<Overlay, 'handleStreamed' | 'roleOf'>,
  answer: AnswerCall,
  drain: Pick<Drain, 'begin' | 'isDraining'>,
): void {
  serveStreamed(overlay, STREAM_PROTOCOL, async function* ({ uid, call }, from, signal) {
    if (drain.isDraining) return yield encodeReply(undefined);
    void aborted(signal).then(drain.begin());
    const given = await answer(uid, { ...call, signal }, from);
    yield encodeReply(given);
    if (given?.events !== undefined) yield* encodeEvents(given.events);
  });
}

/** Answers the checks of other owners' seats. */
export function answerChecks(overlay: ProtocolServer, answer: AnswerCall): void {
  serve(overlay, CHECK_ANSWER_PROTOCOL, ({ uid, call }, from, signal) => answer(uid, { ...call, signal }, from));
}
