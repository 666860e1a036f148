/**
 * Ethereum's encrypted key files: version 3 of the Web3 Secret Storage Definition, which geth, ethers and most wallets read and
 * write. https://ethereum.org/developers/docs/data-structures-and-encoding/web3-secret-storage
 */
import {
  createCipheriv,
  createDecipheriv,
  pbkdf2 as pbkdf2WithCallback,
  randomBytes,
  randomUUID,
  type ScryptOptions,
  scrypt as scryptWithCallback,
  timingSafeEqual,
} from 'node:crypto';
import { promisify } from 'node:util';
import { scryptAsync as slowScrypt } from '@noble/hashes/scrypt.js';
import { keccak_256 } from '@noble/hashes/sha3.js';
import { z } from 'zod';

const pbkdf2 = promisify(pbkdf2WithCallback);
const scrypt = promisify<string, Uint8Array, number, ScryptOptions, Buffer>(scryptWithCallback);

/** Why a key file cannot be opened. The message never contains the password or the key. */
export class KeystoreError extends Error {
  override readonly name = 'KeystoreError';
  readonly isWrongPassword: boolean;

  constructor(message: string, isWrongPassword = false) {
    super(message);
    this.isWrongPassword = isWrongPassword;
  }
}

const MIB = 1024 * 1024;
/** Maximum memory that a file may make scrypt use. geth's files need 256 MiB. */
const MAX_MEMORY_BYTES = 1024 * MIB;
const MAX_ROUNDS = 10_000_000;

const hex = z
  .string()
  .max(1024)
  .regex(/^(0x)?([0-9a-fA-F]{2})*$/)
  .transform((text) => Buffer.from(text.replace(/^0x/, ''), 'hex'));
const count = z.int().min(1);

const kdf = z.discriminatedUnion('kdf', [
  z.object({
    kdf: z.literal('scrypt'),
    kdfparams: z.object({ dklen: count, salt: hex, n: count, r: count, p: count }),
  }),
  z.object({
    kdf: z.literal('pbkdf2'),
    kdfparams: z.object({ dklen: count, salt: hex, c: count, prf: z.literal('hmac-sha256') }),
  }),
]);
const cryptoSchema = z
  .object({
    cipher: z.literal('aes-128-ctr'),
    cipherparams: z.object({ iv: hex }),
    ciphertext: hex,
    mac: hex,
  })
  .and(kdf);

/** `key` and `name` are not part of the definition, which allows further fields: they say what kind of key this is. */
const fileSchema = z.object({
  version: z.union([z.literal(3), z.literal('3')]),
  crypto: cryptoSchema,
  key: z.string().max(32).optional(),
});

export interface DecryptedKeystore {
  readonly secret: Uint8Array;
  /** The kind of key that murmur has written into the file. */
  readonly key: string | undefined;
}

/** Whether the text is a JSON object that could be a key file. */
export function looksLikeKeystore(text: string): boolean {
  return /^\s*\{/.test(text) && /"crypto"/i.test(text);
}

/** @throws KeystoreError for another format, and for a wrong password */
export async function decryptKeystore(text: string, password: string): Promise<DecryptedKeystore> {
  const { crypto, key } = parse(text);
  // ethers normalises passwords, geth takes the bytes as they are typed.
  for (const form of new Set([password, password.normalize('NFKC')])) {
    const derived = await derive(crypto, form);
    const mac = keccak_256(Buffer.concat([derived.subarray(16, 32), crypto.ciphertext]));
    if (crypto.mac.length !== mac.length || !timingSafeEqual(mac, crypto.mac)) continue;
    const cipher = createDecipheriv('aes-128-ctr', derived.subarray(0, 16), crypto.cipherparams.iv);
    return { secret: new Uint8Array(Buffer.concat([cipher.update(crypto.ciphertext), cipher.final()])), key };
  }
  throw new KeystoreError('the password is wrong, or the file is damaged', true);
}

function parse(text: string): z.output<typeof fileSchema> {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    throw new KeystoreError('it is not valid JSON');
  }
  // Early files of geth call the field Crypto.
  const whole = { ...(json as Record<string, unknown>) };
  const parsed = fileSchema.safeParse({ ...whole, crypto: whole.crypto ?? whole.Crypto });
  if (parsed.success) {
    const { cipherparams, kdfparams } = parsed.data.crypto;
    if (cipherparams.iv.length !== 16) throw new KeystoreError('crypto.cipherparams.iv must have 16 bytes');
    if (kdfparams.dklen < 32 || kdfparams.dklen > 64) throw new KeystoreError('crypto.kdfparams.dklen must be 32');
    return parsed.data;
  }
  if (whole.version !== 3 && whole.version !== '3') {
    throw new KeystoreError(
      `its version is ${JSON.stringify(whole.version) ?? 'missing'}, and only version 3 is supported`,
    );
  }
  const [issue] = parsed.error.issues;
  throw new KeystoreError(`its field ${issue?.path.join('.') || 'crypto'} is missing or has an unsupported value`);
}

async function derive(crypto: z.output<typeof kdf>, password: string): Promise<Buffer> {
  if (crypto.kdf === 'pbkdf2') {
    const { c, dklen, salt } = crypto.kdfparams;
    if (c > MAX_ROUNDS) throw new KeystoreError(`it asks for ${c} rounds of pbkdf2, more than ${MAX_ROUNDS}`);
    return pbkdf2(password, salt, c, dklen, 'sha256');
  }
  const { n, r, p, dklen, salt } = crypto.kdfparams;
  const memory = 128 * r * (n + p);
  if (memory > MAX_MEMORY_BYTES || p > 64) throw new KeystoreError('it asks for more than 1 GiB of memory');
  if (n < 2 || !Number.isInteger(Math.log2(n))) throw new KeystoreError('crypto.kdfparams.n must be a power of two');
  // OpenSSL takes the limit on n from RFC 7914. Files with r = 1, as in the definition's own example, exceed it.
  if (n >= 2 ** (16 * r)) return Buffer.from(await slowScrypt(password, salt, { N: n, r, p, dkLen: dklen }));
  return scrypt(password, salt, dklen, { N: n, r, p, maxmem: memory + MIB });
}

export interface EncryptOptions {
  /** Kind of key, such as `stake`. */
  readonly key: string;
  /** Ethereum address of a secp256k1 key, 40 hex digits. */
  readonly address?: string | undefined;
  /** Cost of scrypt, a power of two. Default: that of geth, which takes about a second. */
  readonly cost?: number;
  readonly random?: (bytes: number) => Uint8Array;
}

/** Encrypts a key with scrypt and a password. */
export async function encryptKeystore(secret: Uint8Array, password: string, options: EncryptOptions): Promise<string> {
  const { key, address, cost: n = 2 ** 18, random = randomBytes } = options;
  const [salt, iv] = [random(32), random(16)];
  const kdfparams = { dklen: 32, n, r: 8, p: 1, salt: Buffer.from(salt) };
  const derived = await derive({ kdf: 'scrypt', kdfparams }, password.normalize('NFKC'));
  const cipher = createCipheriv('aes-128-ctr', derived.subarray(0, 16), iv);
  const ciphertext = Buffer.concat([cipher.update(secret), cipher.final()]);
  const file = {
    ...(address === undefined ? {} : { address }),
    key,
    id: randomUUID(),
    version: 3,
    crypto: {
      cipher: 'aes-128-ctr',
      cipherparams: { iv: Buffer.from(iv).toString('hex') },
      ciphertext: ciphertext.toString('hex'),
      kdf: 'scrypt',
      kdfparams: { ...kdfparams, salt: kdfparams.salt.toString('hex') },
      mac: Buffer.from(keccak_256(Buffer.concat([derived.subarray(16, 32), ciphertext]))).toString('hex'),
    },
  };
  return `${JSON.stringify(file, null, 2)}\n`;
}
