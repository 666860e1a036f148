import { generateKeyPair, privateKeyFromProtobuf, privateKeyToProtobuf } from '@libp2p/crypto/keys';
import type { PrivateKey } from '@libp2p/interface';
import { peerIdFromPrivateKey, peerIdFromString } from '@libp2p/peer-id';

/** The private key of a peer, and its peer id. */
export interface Identity {
  readonly privateKey: PrivateKey;
  /** `12D3KooW...`; contains the ed25519 public key. */
  readonly peerId: string;
}

/** The bytes are not a valid identity key. The message never contains them. */
export class MalformedKeyError extends Error {
  override readonly name = 'MalformedKeyError';
  readonly reason: string;
  readonly fix: string;

  constructor(reason: string) {
    const fix =
      'restore the key from its backup, or remove the Secret (and the ValidatorNode that uses it) to get a new identity';
    super(`identity key cannot be used: ${reason}; ${fix}`);
    this.reason = reason;
    this.fix = fix;
  }
}

/**
 * Generates an ed25519 identity.
 * @returns `key`: the private key in libp2p's protobuf format (68 bytes), to be stored in a Secret; `peerId`: the peer id of the key
 */
export async function generateIdentity(): Promise<{ readonly key: Uint8Array; readonly peerId: string }> {
  const privateKey = await generateKeyPair('Ed25519');
  return { key: privateKeyToProtobuf(privateKey), peerId: peerIdFromPrivateKey(privateKey).toString() };
}

/**
 * Reads an identity key in libp2p's protobuf format.
 * @throws MalformedKeyError when the bytes are not such a key, or it is not an ed25519 key
 */
export function parseIdentity(key: Uint8Array): Identity {
  if (key.byteLength === 0) throw new MalformedKeyError('it is empty');
  if (key.byteLength > 128) {
    throw new MalformedKeyError(`it has ${key.byteLength} bytes, an ed25519 key in libp2p protobuf form has 68`);
  }
  let privateKey: PrivateKey;
  try {
    privateKey = privateKeyFromProtobuf(key);
  } catch {
    throw new MalformedKeyError('it is not a libp2p private key in protobuf form');
  }
  if (privateKey.type !== 'Ed25519') throw new MalformedKeyError(`it is a ${privateKey.type} key, not an Ed25519 key`);
  return { privateKey, peerId: peerIdFromPrivateKey(privateKey).toString() };
}

/**
 * The `identity` of a deposit: the 32 bytes of the ed25519 public key in a peer id, as hex.
 * @throws Error when it is not the peer id of such a key
 */
export function depositIdentity(peerId: string): `0x${string}` {
  const key = peerIdFromString(peerId).publicKey;
  if (key?.type !== 'Ed25519') throw new Error(`${peerId.slice(0, 80)} is not an ed25519 peer id`);
  return `0x${Buffer.from(key.raw).toString('hex')}`;
}
