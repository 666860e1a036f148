import { keccak_256 } from '@noble/hashes/sha3.js';
import { addressOf, consentDigest, publicKeyOf } from '../../network/trust/index.ts';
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

/** The `model` of an attestation. */
export const modelDigest = (uid: string): Hex => toHex(text(uid));

/** What a stake key signs to consent to its deposit: `Stakes.depositDigest`. */
export const depositDigest = consentDigest;
