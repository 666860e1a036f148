/** The request and the reply of LEARN_PROTOCOL. They are sent in every round, so the usual ones avoid the general encoder and decoder. */
import { z } from 'zod';
import { bytesUpTo, Hole, Template } from '../lib/codec/index.ts';
import { MAX_LEARN_BYTES } from '../ml/learning/index.ts';
import { count, uidText } from '../network/membership/index.ts';
import { type Codec, checkedCborCodec, versioned, type WithoutVersion } from '../network/protocol/index.ts';

/** The number of forms of requests that are remembered. A model has one, or a few if it is sent in parts. */
const MAX_FORMS = 64;

const learn = z.object({
  v: z.literal(1),
  model: uidText,
  frame: bytesUpTo(MAX_LEARN_BYTES),
  rows: count.exactOptional(),
  run: z.string().max(64).exactOptional(),
});
const learned = z.object({ v: z.literal(1), age: count });
type SentModel = WithoutVersion<z.output<typeof learn>>;

/** The general way, which takes every valid request. */
export const anyRequest = versioned(checkedCborCodec(learn, { what: 'a model', maxBytes: MAX_LEARN_BYTES }));
const anyReply = versioned(checkedCborCodec(learned, { what: 'an answer to a model', maxBytes: 256 }));

/** The last request with each frame, for as long as the frame is in use. */
const wrapped = new WeakMap<Uint8Array, Omit<SentModel, 'frame'> & { readonly bytes: Uint8Array }>();

/** A frame that goes to several neighbours is checked and copied only once. */
function wrapOnce(sent: SentModel): Uint8Array {
  const { frame, ...head } = sent;
  const last = wrapped.get(frame);
  const isSame = last?.model === head.model && last.run === head.run && last.rows === head.rows;
  if (isSame) return last.bytes;
  const bytes = anyRequest.encode(sent);
  wrapped.set(frame, { ...head, bytes });
  return bytes;
}

/** Requests that differ from a checked one only in the content of the frame and the number of rows. */
interface Form {
  readonly requestBytes: number;
  readonly frameBytes: number;
  readonly head: Pick<SentModel, 'model' | 'run'>;
  readonly template: Template;
}

/** The newest first. */
const forms: Form[] = [];

function unwrap(bytes: Uint8Array): SentModel {
  for (const { requestBytes, frameBytes, head, template } of forms) {
    const found = requestBytes === bytes.length ? template.match(bytes) : undefined;
    if (found === undefined) continue;
    const [at = 0] = found.offsets;
    if (!found.numbers.every(Number.isSafeInteger)) break;
    // The frame is moved to the training thread, for which it needs memory of its own.
    const frame = new Uint8Array(bytes.subarray(at, at + frameBytes));
    const [rows] = found.numbers;
    return { ...head, frame, ...(rows !== undefined && { rows }) };
  }
  const sent = anyRequest.decode(bytes);
  remember(sent, bytes);
  return sent;
}

function remember(sent: SentModel, bytes: Uint8Array): void {
  const { frame, model, run } = sent;
  const head = { model, ...(run !== undefined && { run }) };
  const holes = sent.rows !== undefined && { rows: new Hole('number') };
  const template = new Template({ v: 1, ...head, ...holes, frame: new Hole(frame.length) });
  // A later release may add fields, which the template lacks.
  if (template.match(bytes) === undefined) return;
  forms.unshift({ requestBytes: bytes.length, frameBytes: frame.length, head, template });
  forms.splice(MAX_FORMS);
}

export const LEARN_REQUEST: Codec<SentModel> = { maxBytes: MAX_LEARN_BYTES, encode: wrapOnce, decode: unwrap };

const replyTemplate = new Template({ v: 1, age: new Hole('number') });

export const LEARN_REPLY: Codec<{ age: number }> = {
  ...anyReply,
  encode: ({ age }) => (Number.isSafeInteger(age) && replyTemplate.write([age])?.bytes) || anyReply.encode({ age }),
};
