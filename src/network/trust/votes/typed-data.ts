import { keccak_256 } from '@noble/hashes/sha3.js';
import { uncompressedKey } from '../signer/stake-key.ts';

/**
 * Hashes of typed data (EIP-712), so that wallets can show and contracts can check what stake keys sign. A struct is hashed as its type followed
 * by one word of 32 bytes for each field.
 */

export const keccak = (...parts: readonly Uint8Array[]): Uint8Array => keccak_256(Buffer.concat(parts));

/** The word of a `string`. */
export const stringWord = (text: string): Uint8Array => keccak_256(Buffer.from(text, 'utf8'));

/** The word of a `uint64`. @param value integer >= 0 */
export function uintWord(value: number): Uint8Array {
  const word = Buffer.alloc(32);
  word.writeBigUInt64BE(BigInt(value), 24);
  return word;
}

/** The word of a `bytes32`. @param hex 64 hex digits */
export const bytesWord = (hex: string): Uint8Array => Buffer.from(hex, 'hex');

/**
 * Ethereum address of a stake key, 20 bytes. A contract gets it from a signature.
 * @param publicKey compressed, hex
 * @throws Error when it is not a point of the curve
 */
export const addressOf = (publicKey: string): Uint8Array =>
  keccak_256(Buffer.from(uncompressedKey(publicKey), 'hex')).subarray(12);
