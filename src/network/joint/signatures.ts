import { peerIdFromString } from '@libp2p/peer-id';
import { parseIdentity } from '../membership/index.ts';
import { type Agreement, agreementDigest } from './agreement.ts';

/** The prefix keeps the signature from being valid for a charter or any other message. */
const signedBytes = (digest: string): Uint8Array => new TextEncoder().encode(`murmuration/agreement/1\0${digest}`);

/**
 * Signs an agreement with an authority key, and returns the signature in hex. Ask `maySign` first.
 * @throws MalformedKeyError
 */
export async function signAgreement(agreement: Agreement, authorityKey: Uint8Array): Promise<string> {
  const signature = await parseIdentity(authorityKey).privateKey.sign(signedBytes(agreementDigest(agreement)));
  return Buffer.from(signature).toString('hex');
}

/** Whether an authority has signed the agreement with this digest. */
export type SignatureCheck = (digest: string, authority: string, signature: string) => Promise<boolean>;

export const isSignatureOf: SignatureCheck = async (digest, authority, signature) => {
  try {
    const key = peerIdFromString(authority).publicKey;
    return key?.type === 'Ed25519' && (await key.verify(signedBytes(digest), Buffer.from(signature, 'hex')));
  } catch {
    return false; // not a key, or a signature of the wrong length
  }
};
