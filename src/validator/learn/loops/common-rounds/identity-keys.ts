import { createPrivateKey, createPublicKey, type KeyObject, sign, verify } from 'node:crypto';
import { peerIdFromString } from '@libp2p/peer-id';
import { parseIdentity } from '../../../../network/membership/index.ts';
import type { Keys } from './agreement/notes.ts';

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64url');
const jwkOf = (publicKey: Uint8Array) => ({ kty: 'OKP', crv: 'Ed25519', x: text(publicKey) });

/**
 * Notes are signed with the identity key, which needs neither the signer nor a disk. libp2p's own methods may be
 * asynchronous, and import the key anew in each call.
 */
export function identityKeys(identity: Uint8Array): Keys {
  const { privateKey, peerId } = parseIdentity(identity);
  const key = { ...jwkOf(privateKey.publicKey.raw), d: text(privateKey.raw.subarray(0, 32)) };
  const own = createPrivateKey({ key, format: 'jwk' });
  /** Only members of a charter are looked up. */
  const known = new Map<string, KeyObject | undefined>();
  return {
    self: peerId,
    sign: (bytes) => sign(null, bytes, own),
    verify(author, bytes, signature) {
      if (!known.has(author)) known.set(author, publicKeyOf(author));
      const publicKey = known.get(author);
      return publicKey !== undefined && verify(null, bytes, publicKey, signature);
    },
  };
}

function publicKeyOf(peerId: string): KeyObject | undefined {
  const { publicKey } = peerIdFromString(peerId);
  return publicKey?.type === 'Ed25519' ? createPublicKey({ key: jwkOf(publicKey.raw), format: 'jwk' }) : undefined;
}
