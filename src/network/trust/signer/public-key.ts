import { ECDH } from 'node:crypto';

/**
 * Turns a secp256k1 public key, as a user gives it, into the one spelling that is stored and signed: compressed, 66 lower-case hex digits.
 * Accepts hex in either case, with or without `0x` and leading zeros:
 * - compressed or uncompressed (`04`) as in SEC 1;
 * - the two coordinates alone, as Web3Signer lists them;
 * - in a DER octet string, as PKCS #11 devices show `CKA_EC_POINT`.
 * @returns undefined for anything else, also for coordinates that are not on the curve
 */
export function canonicalPublicKey(text: string): string | undefined {
  const [, digits] = /^(?:0x)?([0-9a-f]{65,134})$/.exec(text.trim().toLowerCase()) ?? [];
  if (digits === undefined) return undefined;
  const point = asPoint(digits.length % 2 === 0 ? digits : `0${digits}`);
  if (!/^0[234]/.test(point)) return undefined;
  try {
    return String(ECDH.convertKey(point, 'secp256k1', 'hex', 'hex', 'compressed'));
  } catch {
    return undefined; // not a point of the curve
  }
}

/** The length tells the forms apart: coordinates can begin with any byte, also with 02, 03 or 04. */
function asPoint(hex: string): string {
  if (hex.length === 134 && hex.startsWith('0441')) return hex.slice(4);
  return hex.length > 66 && hex.length <= 128 ? `04${hex.padStart(128, '0')}` : hex;
}
