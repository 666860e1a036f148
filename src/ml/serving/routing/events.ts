/** How the events of a stream cross the overlay. */

import { z } from 'zod';
import { errorMessage, isRecord } from '../../../lib/base/index.ts';
import { decodeChecked, encodeChecked, MalformedError } from '../../../lib/codec/index.ts';
import { RequestError } from '../../../network/overlay/index.ts';
import { BadInputError } from '../../data/index.ts';
import { BaseUnusableError, InferenceUnavailableError, OverloadedError } from '../../inference/index.ts';
import { refusalOf } from '../pretrained/pretrained-answer.ts';
import type { Answer } from '../types.ts';
import { ALL_BUSY, jsonObjectIn, MAX_MESSAGE_BYTES } from './messages.ts';

const MAX_ERROR_LENGTH = 1024;
const LOST = 'The validator that was answering has broken off. Send the request again.';

// An event is JSON, since DAG-CBOR would sort its keys, and a receipt signs their order.
const partSchema = z.union([
  z.object({ event: z.string() }),
  z.object({ error: z.string().max(MAX_ERROR_LENGTH), status: z.int() }),
  z.object({ done: z.literal(true) }),
]);
const PART = { what: 'an event of a forwarded stream', maxBytes: MAX_MESSAGE_BYTES };

/** A part for each event, and one for the end or the error. */
export async function* encodeEvents(events: NonNullable<Answer['events']>): AsyncIterable<Uint8Array> {
  const encoded = (part: z.input<typeof partSchema>): Uint8Array => encodeChecked(part, partSchema, PART);
  try {
    for await (const event of events) yield encoded({ event: JSON.stringify(event) });
    yield encoded({ done: true });
  } catch (error) {
    const status = error instanceof BadInputError ? 400 : error instanceof OverloadedError ? 429 : 503;
    yield encoded({ error: errorMessage(error).slice(0, MAX_ERROR_LENGTH), status });
  }
}

/** The reverse. @throws BadInputError, OverloadedError or InferenceUnavailableError, as a local stream does */
export async function* decodeEvents(parts: AsyncIterable<Uint8Array>): AsyncIterable<object> {
  try {
    for await (const bytes of parts) {
      const part = decodeChecked(bytes, partSchema, PART);
      if ('done' in part) return;
      if ('error' in part) throw errorOf(part.status, part.error);
      const event = jsonObjectIn(part.event);
      if (event === undefined) break;
      yield event;
    }
  } catch (error) {
    const isLost = error instanceof RequestError || error instanceof MalformedError;
    throw isLost ? new InferenceUnavailableError(LOST, { cause: error }) : error;
  }
  throw new InferenceUnavailableError(LOST);
}

function errorOf(status: number, message: string): Error {
  if (status === 400) return new BadInputError(message);
  return status === 429 ? new OverloadedError(message) : new InferenceUnavailableError(message);
}

/** A stream in one piece, as releases before 0.4.0 exchange it. Undefined if it fails. */
export async function collected({ events, ...answer }: Answer): Promise<Answer | undefined> {
  if (events === undefined) return answer;
  try {
    return { ...answer, body: JSON.stringify({ events: await Array.fromAsync(events) }) };
  } catch (error) {
    if (error instanceof BadInputError) return { ...answer, ...refusalOf(error) };
    if (error instanceof OverloadedError) return ALL_BUSY;
    if (error instanceof InferenceUnavailableError || error instanceof BaseUnusableError) return undefined;
    throw error;
  }
}

/** The reverse of `collected`. */
export function uncollected(answer: Answer): Answer {
  const events = jsonObjectIn(answer.body)?.events;
  return Array.isArray(events) ? { ...answer, events: events.filter(isRecord) } : answer;
}

/** Calls `end` when the events are over, fail or are given up, but not if nobody begins to read them. */
export async function* followedBy(events: NonNullable<Answer['events']>, end: () => void): AsyncIterable<object> {
  try {
    yield* events;
  } finally {
    end();
  }
}
