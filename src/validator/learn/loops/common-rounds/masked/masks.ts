/**
 * Pairwise masks (Bonawitz and others 2017, "Practical Secure Aggregation for Privacy-Preserving Machine Learning"). Each pair of members
 * expands a shared secret to random numbers, which one adds to its vector and the other subtracts. So they cancel only in the sum of all.
 */
import {
  createCipheriv,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
} from 'node:crypto';
import { free } from '../../../../../lib/base/index.ts';
import { type Ring, wordsOf } from './rings.ts';

export const KEY_BYTES = 32;
const BLOCK_BYTES = 16;
/** A stream is made in pieces that fit into the cache of a core. */
const PIECE_WORDS = 16 * 1024;

/** The turn cannot have a result. The message is a sentence for the log. */
export class TurnError extends Error {
  override readonly name = 'TurnError';
}

export interface Partner {
  /** Its peer id. */
  readonly author: string;
  readonly name: string;
  /** Its public key of this turn. */
  readonly key: Uint8Array;
}

/** Adds the own masks to the words from this byte of a vector on. The offset must be a multiple of 16. */
export type Mask = (words: Int32Array, offset: number) => void;

/** @param sum counts the sums of a turn from 0 @param earlier the SHA-256 of the totals of those before it */
export type Masks = (sum: number, earlier: Uint8Array, ring: Ring) => Mask;

/** An X25519 key for one turn. It exists only in this object. */
export class TurnKey {
  readonly publicKey: Uint8Array;
  #privateKey: KeyObject | undefined;

  constructor(privateKey = generateKeyPairSync('x25519').privateKey) {
    this.#privateKey = privateKey;
    this.publicKey = Buffer.from(createPublicKey(privateKey).export({ format: 'jwk' }).x ?? '', 'base64url');
  }

  /**
   * Uses the key up. Members that differ in the view, or in earlier totals, get masks that do not cancel.
   * @param view the digest of all notes of the turn
   * @throws TurnError for a key that is no valid point
   */
  masksFor(view: Uint8Array, self: string, partners: readonly Partner[]): Masks {
    const privateKey = this.#privateKey;
    if (privateKey === undefined) throw new RangeError('A key serves only one turn.');
    this.#privateKey = undefined;
    const pairs = partners.map((partner) => ({
      secret: secretWith(partner, privateKey),
      sign: self < partner.author ? (1 as const) : (-1 as const),
      // Without the ids, a member could copy the public key of another, and so get a mask that cancels theirs.
      ids: [self, partner.author].sort().join('\n'),
    }));
    return (sum, earlier, ring) => {
      const streams = pairs.map(({ secret, sign, ids }) => {
        const info = Buffer.concat([Buffer.from(`murmuration secure sum 1\n${ids}\n${sum}\n`), earlier]);
        return { sign, key: new Uint8Array(hkdfSync('sha256', secret, view, info, KEY_BYTES)) };
      });
      return (words, offset) => {
        const zeros = new Uint8Array(4 * Math.min(PIECE_WORDS, words.length));
        const counter = Buffer.alloc(BLOCK_BYTES);
        counter.writeBigUInt64BE(BigInt(offset / BLOCK_BYTES), 8);
        const ciphers = streams.map(({ sign, key }) => ({ sign, cipher: createCipheriv('aes-256-ctr', key, counter) }));
        for (let at = 0; at < words.length; at += PIECE_WORDS) {
          const piece = words.subarray(at, at + PIECE_WORDS);
          for (const { sign, cipher } of ciphers) {
            const stream = cipher.update(zeros.subarray(0, piece.byteLength));
            ring(piece, wordsOf(stream), sign);
            if (stream.length === stream.buffer.byteLength) free(stream);
          }
        }
      };
    };
  }
}

function secretWith({ name, key }: Partner, privateKey: KeyObject): Uint8Array {
  try {
    const jwk = { kty: 'OKP', crv: 'X25519', x: Buffer.from(key).toString('base64url') };
    return diffieHellman({ privateKey, publicKey: createPublicKey({ key: jwk, format: 'jwk' }) });
  } catch (cause) {
    throw new TurnError(`${name} has sent a key that cannot be used.`, { cause });
  }
}
