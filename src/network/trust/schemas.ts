import { CID } from 'multiformats/cid';
import { z } from 'zod';

/** secp256k1 public key, compressed, 66 lower-case hex digits. */
export const publicKeySchema = z
  .string()
  .regex(/^0[23][0-9a-f]{64}$/, 'must be a compressed secp256k1 public key in hex');
/** Compact signature r || s with low s, 64 bytes. */
export const signatureSchema = z.custom<Uint8Array>(
  (value) => value instanceof Uint8Array && value.byteLength === 64,
  'must be 64 bytes',
);
/** EIP-712 hash of a voting set, 64 lower-case hex digits. */
export const votingSetDigestSchema = z.string().regex(/^[0-9a-f]{64}$/, 'must be the digest of a voting set');
/** Text of a manifest's CID: version 1, dag-cbor, sha2-256, base32. */
export const versionSchema = z
  .string()
  .refine(
    (text) => canonicalVersion(text) === text,
    'must be the CID of a manifest, in lower case and without padding',
  );
/**
 * Reads any spelling of a manifest's CID as the canonical one. Release 0.2.0 accepted other spellings, so they can be in stored
 * files, and in certificates and evidence that honest validators pass on.
 */
export const storedVersionSchema = z
  .string()
  .overwrite((text) => canonicalVersion(text) ?? text)
  .pipe(versionSchema);
/** A name that is signed as UTF-8. A lone surrogate has the same bytes there as U+FFFD, so it is refused. */
export const nameSchema = z
  .string()
  .min(1)
  .max(128)
  .refine((text) => text.isWellFormed(), 'must be valid Unicode');
export const ageSchema = z.number().int().nonnegative();

/** Says which version of a model a vote or a certificate is for. */
export const versionFields = {
  network: nameSchema,
  /** uid of the Model. */
  model: nameSchema,
  /** The height: a multiple of the model's `everyAge`. */
  age: ageSchema,
  /** CID of the manifest, as text. */
  version: versionSchema,
} as const;

/** The canonical spelling of a manifest's CID; undefined if the text is not one. */
export function canonicalVersion(text: string): string | undefined {
  if (text.length > 128) return undefined;
  try {
    // A parsed CID remembers its text, and `toString` returns that. One that is decoded from bytes does not.
    const cid = CID.decode(CID.parse(text).bytes);
    const { code, size } = cid.multihash;
    return cid.version === 1 && cid.code === 0x71 && code === 0x12 && size === 32 ? cid.toString() : undefined;
  } catch {
    return undefined; // not a CID
  }
}
