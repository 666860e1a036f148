import { keccak_256 } from '@noble/hashes/sha3.js';
import { addressOf, publicKeyOf } from '../trust/index.ts';
import type { Address, Hex } from './types.ts';

export const ZERO_ADDRESS: Address = `0x${'0'.repeat(40)}`;
export const ZERO_HASH: Hex = `0x${'0'.repeat(64)}`;

export const toHex = (bytes: Uint8Array): Hex => `0x${Buffer.from(bytes).toString('hex')}`;
export const fromHex = (hex: Hex): Uint8Array => new Uint8Array(Buffer.from(hex.slice(2), 'hex'));

/** The address of a stake key. @param stakeKey compressed, in hex @throws Error when it is not a point of the curve */
export const addressOfKey = (stakeKey: string): Address => toHex(addressOf(stakeKey));

/** The address of a private key. */
export const addressOfAccount = (secret: Uint8Array): Address => addressOfKey(publicKeyOf(secret));

const keccak = (...parts: readonly Uint8Array[]): Uint8Array => keccak_256(Buffer.concat(parts));
const text = (value: string): Uint8Array => keccak(Buffer.from(value));
const word = (value: Hex | number): Uint8Array => Buffer.from(BigInt(value).toString(16).padStart(64, '0'), 'hex');

/** The `model` of an attestation. */
export const modelDigest = (uid: string): Hex => toHex(text(uid));

/** What a stake key signs to consent to its deposit: `Stakes.depositDigest`. */
export function depositDigest(deposit: {
  readonly chainId: number;
  readonly stakes: Address;
  /** The Ed25519 public key of the validator. */
  readonly identity: Hex;
  readonly owner: Address;
}): Uint8Array {
  const domain = keccak(
    text('EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)'),
    text('Murmuration Stakes'),
    text('1'),
    word(deposit.chainId),
    word(deposit.stakes),
  );
  const struct = keccak(text('Deposit(bytes32 identity,address owner)'), word(deposit.identity), word(deposit.owner));
  return keccak(Uint8Array.of(0x19, 0x01), domain, struct);
}
