/** The two kinds of keys of a validator, and their file formats. */
import { createPrivateKey, type KeyObject } from 'node:crypto';
import { generateKeyPairFromSeed, privateKeyToProtobuf } from '@libp2p/crypto/keys';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { failed, reasonOf, usageError } from '../../client/errors.ts';
import { decryptKeystore, encryptKeystore, KeystoreError, looksLikeKeystore } from '../../market/chain/index.ts';
import { parseIdentity } from '../../network/membership/index.ts';
import { addressOf as addressBytes, parseStakeKey, publicKeyOf } from '../../network/trust/index.ts';

export const keyKinds = ['stake', 'identity'] as const;
export type KeyKind = (typeof keyKinds)[number];
export type KeyFormat = 'keystore' | 'pem' | 'hex';

/** A key of a validator. */
export interface ValidatorKey {
  readonly kind: KeyKind;
  /** 32 bytes: the private key of a stake key, the seed of an identity key. */
  readonly secret: Uint8Array;
  /** The bytes in the Secret of a validator. */
  readonly stored: Uint8Array;
  /** Public stake key in hex, or peer id. */
  readonly name: string;
}

/** Reads a key as it is stored in a validator's Secret. @throws MalformedKeyError of the module that uses the key */
export function storedKey(kind: KeyKind, stored: Uint8Array, where: string): ValidatorKey {
  if (kind === 'stake') {
    const secret = parseStakeKey(stored, where);
    return { kind, secret, stored, name: publicKeyOf(secret) };
  }
  const { privateKey, peerId } = parseIdentity(stored);
  return { kind, secret: privateKey.raw.subarray(0, 32), stored, name: peerId };
}

/** @param secret 32 bytes */
async function keyOf(kind: KeyKind, secret: Uint8Array, where: string): Promise<ValidatorKey> {
  if (kind === 'stake') return storedKey(kind, secret, where);
  return storedKey(kind, privateKeyToProtobuf(await generateKeyPairFromSeed('Ed25519', secret)), where);
}

/** Ethereum address of a public stake key: 40 hex digits. */
export const addressOf = (publicKey: string): string => Buffer.from(addressBytes(publicKey)).toString('hex');

/** The text of a key file. @param password required for `keystore`; with it, `pem` is encrypted too */
export async function writeKey(key: ValidatorKey, format: KeyFormat, password: string | undefined): Promise<string> {
  if (format === 'hex') return `${Buffer.from(key.secret).toString('hex')}\n`;
  if (format === 'pem') {
    const encrypted = password === undefined ? {} : { cipher: 'aes-256-cbc', passphrase: password };
    return keyObject(key)
      .export({ type: 'pkcs8', format: 'pem', ...encrypted })
      .toString();
  }
  if (password === undefined) throw new TypeError('a keystore needs a password');
  const address = key.kind === 'stake' ? addressOf(key.name) : undefined;
  return encryptKeystore(key.secret, password, { key: key.kind, address });
}

function keyObject({ kind, secret }: ValidatorKey): KeyObject {
  const d = Buffer.from(secret).toString('base64url');
  if (kind === 'identity') {
    // RFC 8410: the fixed beginning of a PKCS #8 document with an Ed25519 seed.
    const der = Buffer.concat([Buffer.from('302e020100300506032b657004220420', 'hex'), secret]);
    return createPrivateKey({ key: der, format: 'der', type: 'pkcs8' });
  }
  const point = secp256k1.getPublicKey(secret, false);
  const coordinate = (from: number): string => Buffer.from(point.subarray(from, from + 32)).toString('base64url');
  const [x, y] = [coordinate(1), coordinate(33)] as const;
  return createPrivateKey({ key: { kty: 'EC', crv: 'secp256k1', d, x, y }, format: 'jwk' });
}

/** How a password is asked for when the file needs one. */
export type AskPassword = () => Promise<string>;

/**
 * Reads a key file in any of the formats, or as it is stored in a Secret.
 * @param kind what the user says it is. Default: what the file says, else a stake key
 * @throws CommandError that never contains the key
 */
export async function readKey(
  bytes: Uint8Array,
  where: string,
  kind: KeyKind | undefined,
  ask: AskPassword,
): Promise<ValidatorKey> {
  const text = bytes.byteLength <= 64 * 1024 ? Buffer.from(bytes).toString('utf8') : '';
  try {
    if (looksLikeKeystore(text)) {
      const { secret, key } = await decryptKeystore(text, await ask());
      const named = keyKinds.find((one) => one === key);
      const found = resolveKind(named, kind, where) ?? 'stake';
      const whole = fullLength(found, secret);
      if (whole === undefined) throw new KeystoreError(`its key has ${secret.byteLength} bytes instead of 32`);
      return await keyOf(found, whole, where);
    }
    if (text.includes('-----BEGIN')) return await fromPem(text, where, kind, ask);
    const fromHex = hexKey(kind ?? 'stake', text);
    if (fromHex !== undefined) return await keyOf(kind ?? 'stake', fromHex, where);
    return storedKey(kind ?? (bytes.byteLength === 32 ? 'stake' : 'identity'), bytes, where);
  } catch (error) {
    if (error instanceof KeystoreError) {
      throw failed(
        `The key file ${where} cannot be opened: ${error.message}.`,
        error.isWrongPassword
          ? 'Try again with the right password.'
          : 'Give a key file of version 3, as geth writes it.',
      );
    }
    if (error instanceof Error && 'reason' in error) {
      throw failed(
        `The file ${where} does not contain a valid key: ${String(error.reason)}.`,
        'Give an Ethereum keystore (version 3), a PEM file, 64 hex digits, or the key as in the Secret of a validator.',
      );
    }
    throw error;
  }
}

/** One random key in 2^40 is shorter than this without its leading zeros. A shorter value is something else. bytes */
const MIN_KEY_BYTES = 28;

/**
 * The 32 bytes of a key. A stake key is a number, so some programs drop its leading zeros, as early releases of geth did, and Java adds one for the
 * sign. The seed of an identity key is not a number, and must be complete.
 */
function fullLength(kind: KeyKind, secret: Uint8Array): Uint8Array | undefined {
  const { byteLength } = secret;
  if (byteLength === 32) return secret;
  if (kind !== 'stake') return undefined;
  if (byteLength === 33 && secret[0] === 0) return secret.subarray(1);
  if (byteLength < MIN_KEY_BYTES || byteLength > 32) return undefined;
  return Buffer.concat([Buffer.alloc(32 - byteLength), secret]);
}

function hexKey(kind: KeyKind, text: string): Uint8Array | undefined {
  const [, digits] = /^(?:0x)?([0-9a-f]+)$/i.exec(text.trim()) ?? [];
  if (digits === undefined) return undefined;
  if (digits.length % 2 === 0) return fullLength(kind, Buffer.from(digits, 'hex'));
  return kind === 'stake' ? fullLength(kind, Buffer.from(`0${digits}`, 'hex')) : undefined;
}

async function fromPem(
  text: string,
  where: string,
  kind: KeyKind | undefined,
  ask: AskPassword,
): Promise<ValidatorKey> {
  const passphrase = /ENCRYPTED/.test(text) ? await ask() : undefined;
  let key: KeyObject;
  try {
    key = createPrivateKey({ key: text, format: 'pem', ...(passphrase === undefined ? {} : { passphrase }) });
  } catch (error) {
    throw failed(
      `The PEM file ${where} cannot be opened: ${reasonOf(error)}.`,
      passphrase === undefined ? 'Give a file with a private key.' : 'Try again with the right password.',
    );
  }
  const { crv, d = '' } = key.export({ format: 'jwk' });
  const found = crv === 'secp256k1' ? 'stake' : crv === 'Ed25519' ? 'identity' : undefined;
  if (found === undefined) {
    throw failed(
      `The PEM file ${where} has a key of type ${crv ?? key.asymmetricKeyType}.`,
      'A stake key is a secp256k1 key, an identity key an Ed25519 key.',
    );
  }
  return keyOf(resolveKind(found, kind, where) ?? found, Buffer.from(d, 'base64url'), where);
}

function resolveKind(found: KeyKind | undefined, wanted: KeyKind | undefined, where: string): KeyKind | undefined {
  if (found === undefined || wanted === undefined || found === wanted) return found ?? wanted;
  const article = found === 'identity' ? 'an' : 'a';
  throw usageError(
    `The file ${where} has ${article} ${found} key, not the ${wanted} key that you asked for.`,
    `Use --key ${found}.`,
  );
}
