import { receiptHeaderOf, receiptInHeader, type SignedReceipt } from '../../../network/audit/index.ts';
import { InferenceUnavailableError } from '../../inference/index.ts';
import type { Answer } from '../types.ts';

/** The receipt of a stream is its last event. It signs the transcript: the JSON of the events before it, one on each line. */

type Events = NonNullable<Answer['events']>;

/** Bounds the memory for one stream. */
const MAX_TRANSCRIPT_LENGTH = 16 * 1024 * 1024;

function appended(transcript: string, event: object): string {
  if (transcript.length > MAX_TRANSCRIPT_LENGTH)
    throw new InferenceUnavailableError('The stream is too long for a receipt. Lower max_tokens or n.');
  return `${transcript}${JSON.stringify(event)}\n`;
}

/** Reads a stream to its end, and puts its transcript into the body. Other answers stay as they are. */
export async function transcribed({ events, ...answer }: Answer): Promise<Answer> {
  let { body } = answer;
  for await (const event of events ?? []) body = appended(body, event);
  return { ...answer, body };
}

/** Passes the chunks of a completion on, and adds one with the receipt. @throws what `sign` throws */
export async function* signedStream(
  events: Events,
  sign: (transcript: string) => Promise<SignedReceipt>,
): AsyncIterable<object> {
  let transcript = '';
  let last = {};
  for await (const event of events) {
    transcript = appended(transcript, event);
    last = event;
    yield event;
  }
  // Some clients add up the usage of all chunks.
  yield { ...last, choices: [], usage: undefined, receipt: JSON.parse(receiptHeaderOf(await sign(transcript))) };
}

/** Passes the stream of a neighbour on. @throws InferenceUnavailableError unless it ends with a receipt that `isSigned` accepts */
export async function* checkedStream(
  events: Events,
  isSigned: (receipt: SignedReceipt, transcript: string) => boolean,
): AsyncIterable<object> {
  let transcript = '';
  for await (const event of events) {
    if ('receipt' in event) {
      const receipt = receiptInHeader(JSON.stringify(event.receipt));
      if (receipt === undefined || !isSigned(receipt, transcript)) break;
      // Text in this event would not be signed.
      yield { ...event, choices: [] };
      return;
    }
    transcript = appended(transcript, event);
    yield event;
  }
  throw new InferenceUnavailableError('The validator that has answered gave no valid receipt. Try again.');
}
