import { createHash } from 'node:crypto';
import { z } from 'zod';
import { bytesUpTo, decodeChecked, encode, MalformedError } from '../../lib/codec/index.ts';
import {
  count,
  type Identity,
  identitySignature,
  peerIdText,
  signAsIdentity,
  verifyAsIdentity,
} from '../../network/membership/index.ts';
import { sheetSchema } from './sheet.ts';
import {
  accountsForWire,
  accountsSchema,
  MAX_STATEMENT_BYTES,
  statementSchema,
  wordText,
} from './statement-schemas.ts';

/** The messages with which voters agree on a statement. They are signed by the identity of their author, so others can pass them on. */

const DOMAIN = 'murmuration/settlement/1';
/** A proposal must leave room for the signatures of its statement. */
export const MAX_MESSAGE_BYTES = MAX_STATEMENT_BYTES / 2;
export const MESSAGE_ID_BYTES = 8;
const LIMIT = { what: 'a message about a statement', maxBytes: MAX_MESSAGE_BYTES } as const;

const bodySchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('sheet'), sheet: sheetSchema }),
  z.object({ kind: z.literal('proposal'), turn: count, statement: statementSchema, accounts: accountsSchema }),
  z.object({ kind: z.enum(['approval', 'commit']), turn: count, version: wordText }),
  /** The signature is that of the stake key. */
  z.object({ kind: z.literal('vote'), version: wordText, signature: identitySignature }),
]);
const contentSchema = z.object({
  v: z.literal(1),
  network: z.string().max(128),
  period: count,
  author: peerIdText,
  body: bodySchema,
});
const envelopeSchema = z.object({ content: bytesUpTo(MAX_MESSAGE_BYTES), signature: identitySignature });

export type Body = Readonly<z.output<typeof bodySchema>>;
export type Message = Readonly<z.output<typeof contentSchema>>;

export function signMessage({ network, period, body }: Omit<Message, 'v' | 'author'>, identity: Identity): Uint8Array {
  const wire = body.kind === 'proposal' ? { ...body, accounts: accountsForWire(body.accounts) } : body;
  const content = encode({ v: 1, network, period, author: identity.peerId, body: wire });
  return encode({ content, signature: signAsIdentity(DOMAIN, content, identity) });
}

/** @throws MalformedError, also if the author has not signed it */
export function openMessage(bytes: Uint8Array): Message {
  const { content, signature } = decodeChecked(bytes, envelopeSchema, LIMIT);
  const message = decodeChecked(content, contentSchema, LIMIT);
  if (!verifyAsIdentity(DOMAIN, content, signature, message.author))
    throw new MalformedError(LIMIT.what, 'its author has not signed it');
  // Otherwise anybody could make a second message of it, and its author would seem to contradict itself.
  if (Buffer.compare(bytes, encode({ content, signature })) !== 0)
    throw new MalformedError(LIMIT.what, 'it has unknown fields');
  return message;
}

/** In hex. */
export const messageId = (bytes: Uint8Array): string =>
  createHash('sha256')
    .update(bytes)
    .digest('hex')
    .slice(0, 2 * MESSAGE_ID_BYTES);
