import { createHash } from 'node:crypto';
import { z } from 'zod';
import { jsonIfValid } from '../../../lib/codec/index.ts';
import { publicKeySchema } from '../schemas.ts';
import { StakeKey, verifySignature } from './stake-key.ts';

const statementSchema = z.object({
  v: z.literal(1),
  /** The key that signs the statement, and its successor: public keys in hex. */
  from: publicKeySchema,
  to: publicKeySchema,
  signature: z.string().regex(/^[0-9a-f]{128}$/),
});

/** The statement by which the owner of a stake key names its successor. It is stored beside the new key. */
export type Rotation = z.output<typeof statementSchema>;

const digestOf = (from: string, to: string): Uint8Array =>
  createHash('sha256').update(`murmuration stake key rotation\n${from}\n${to}\n`).digest();

/** @param secret the old private key. @param to the new public key */
export function announceKey(secret: Uint8Array, to: string): string {
  const key = new StakeKey(secret);
  const signature = Buffer.from(key.sign(digestOf(key.publicKey, to))).toString('hex');
  return JSON.stringify({ v: 1, from: key.publicKey, to, signature } satisfies Rotation);
}

/** The key that has named `to` as its successor; undefined if the text is not a valid statement about `to`. */
export function announcedBy(text: string, to: string): string | undefined {
  const statement = jsonIfValid(text, statementSchema);
  if (statement?.to !== to) return undefined;
  const { from, signature } = statement;
  return verifySignature(digestOf(from, to), Buffer.from(signature, 'hex'), from) ? from : undefined;
}
