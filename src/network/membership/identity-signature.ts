import { createPrivateKey, createPublicKey, type KeyObject, sign, verify } from 'node:crypto';
import { peerIdFromString } from '@libp2p/peer-id';
import { z } from 'zod';
import { plain } from '../../lib/codec/index.ts';
import type { Identity } from './identity.ts';

/** An Ed25519 signature. */
export const identitySignature = z.custom<Uint8Array>(
  (value) => value instanceof Uint8Array && value.byteLength === 64,
  'must be 64 bytes',
);

const signedBytes = (domain: string, bytes: Uint8Array): Uint8Array =>
  Buffer.concat([Buffer.from(`${domain}\0`), bytes]);
const base64url = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64url');
const publicJwk = (raw: Uint8Array) => ({ kty: 'OKP', crv: 'Ed25519', x: base64url(raw) });
/** Importing a key takes as long as signing, which is done for every receipt. */
const importedKeys = new WeakMap<Identity['privateKey'], KeyObject>();

/**
 * Signs with the identity key.
 * @param domain such as `murmuration/commitment/1`. It keeps the signature from being valid for any other kind of message
 */
export function signAsIdentity(domain: string, bytes: Uint8Array, { privateKey }: Identity): Uint8Array {
  let key = importedKeys.get(privateKey);
  if (key === undefined) {
    // libp2p keeps the seed in the first half of the raw key.
    const jwk = { ...publicJwk(privateKey.publicKey.raw), d: base64url(privateKey.raw.subarray(0, 32)) };
    key = createPrivateKey({ key: jwk, format: 'jwk' });
    importedKeys.set(privateKey, key);
  }
  return plain(sign(null, signedBytes(domain, bytes), key));
}

/** Whether the peer has signed these bytes in this domain. It never throws. */
export const verifyAsIdentity = (domain: string, bytes: Uint8Array, signature: Uint8Array, peerId: string): boolean =>
  isSignatureOf(peerId, signedBytes(domain, bytes), signature);

/** The same for bytes that begin with their domain. */
export function isSignatureOf(peerId: string, signed: Uint8Array, signature: Uint8Array): boolean {
  try {
    const { publicKey } = peerIdFromString(peerId);
    if (publicKey?.type !== 'Ed25519') return false;
    const key = createPublicKey({ key: publicJwk(publicKey.raw), format: 'jwk' });
    return verify(null, signed, key, signature);
  } catch {
    return false; // not a peer id
  }
}
