import { peerIdFromString } from '@libp2p/peer-id';
import { z } from 'zod';
import { parseIdentity } from './identity.ts';

const statementSchema = z.object({
  v: z.literal(1),
  /** The peer id that signs the statement, and its successor. */
  from: z.string().max(128),
  to: z.string().max(128),
  signature: z.string().regex(/^[0-9a-f]{128}$/),
});

const signedText = (from: string, to: string): Uint8Array =>
  new TextEncoder().encode(`murmuration identity rotation\n${from}\n${to}\n`);

/** The statement by which the owner of an identity names its successor. @param key the old key, as in a Secret */
export async function announceIdentity(key: Uint8Array, to: string): Promise<string> {
  const { privateKey, peerId: from } = parseIdentity(key);
  const signature = Buffer.from(await privateKey.sign(signedText(from, to))).toString('hex');
  return JSON.stringify({ v: 1, from, to, signature });
}

/** The peer id that has named `to` as its successor; undefined if the text is not a valid statement about `to`. */
export async function identityAnnouncedBy(text: string, to: string): Promise<string | undefined> {
  try {
    const { from, signature, ...rest } = statementSchema.parse(JSON.parse(text));
    const { publicKey } = peerIdFromString(from);
    if (rest.to !== to || publicKey?.type !== 'Ed25519') return undefined;
    const isSigned = await publicKey.verify(signedText(from, to), Buffer.from(signature, 'hex'));
    return isSigned ? from : undefined;
  } catch {
    return undefined; // not a statement
  }
}
