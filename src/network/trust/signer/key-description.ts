import { z } from 'zod';
import { isRecord } from '../../../lib/base/index.ts';
import { canonicalPublicKey } from './public-key.ts';
import { MalformedKeyError } from './stake-key.ts';

const pem = z.string().max(64 * 1024);
const name = z.string().min(1).max(256);
const publicKeySchema = z
  .string()
  .transform(canonicalPublicKey)
  .pipe(z.string('must be a secp256k1 public key in hex, compressed or not; an address is not enough'));

const web3SignerSchema = z.strictObject({
  /** Address of a Web3Signer, such as `https://signer.example:9000`. */
  web3signer: z.url({ protocol: /^https?$/ }),
  /** The stake key to use, which the Web3Signer has loaded. */
  publicKey: publicKeySchema,
  /** Certificates, as PEM text: of the authority that the server is checked against, and of this client with its private key. */
  ca: pem.optional(),
  cert: pem.optional(),
  key: pem.optional(),
});
export type Web3SignerDescription = z.infer<typeof web3SignerSchema>;

const pkcs11Schema = z.strictObject({
  pkcs11: z.strictObject({
    /** Absolute path of the device's library. */
    module: name.regex(/^\//, 'must be an absolute path'),
    /** Labels of the token and of the private key on it. */
    token: name,
    key: name,
    pin: name,
  }),
  publicKey: publicKeySchema,
});
export type Pkcs11Description = z.infer<typeof pkcs11Schema>;

/** The JSON content of a key file whose private key is in a remote signer. */
export type KeyDescription = Web3SignerDescription | Pkcs11Description;

/** Parses the description of a remote key. Returns undefined for bytes that are not a JSON object. @throws MalformedKeyError */
export function parseKeyDescription(bytes: Uint8Array, where: string): KeyDescription | undefined {
  if (bytes.byteLength === 32) return undefined; // a private key: one in 256 begins with the byte of a brace
  const text = Buffer.from(bytes).toString('utf8').trim();
  if (!text.startsWith('{')) return undefined;
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    throw new MalformedKeyError(where, 'it begins like JSON, but is not valid');
  }
  const isPkcs11 = isRecord(json) && 'pkcs11' in json;
  const parsed = (isPkcs11 ? pkcs11Schema : web3SignerSchema).safeParse(json);
  if (parsed.success) return parsed.data;
  const issue = parsed.error.issues[0];
  const what = isPkcs11 ? 'key on a PKCS #11 device' : 'Web3Signer';
  throw new MalformedKeyError(
    where,
    `the description of a ${what} is wrong: ${issue?.path.join('.')}: ${issue?.message}`,
  );
}
