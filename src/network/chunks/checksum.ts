import { createCipheriv, createHmac, createSecretKey, hkdfSync, type KeyObject, randomBytes } from 'node:crypto';
import type { CID } from 'multiformats/cid';

export const CHECKSUM_BYTES = 16;
/** For a smaller block, hashing it again costs too little to keep a checksum in memory. */
const MIN_BYTES = 16 * 1024;
/** A nonce must not be used twice only if others see the tags, and these go nowhere but into the HMAC. */
const NONCE = new Uint8Array(12);

const keyOf = (secret: Uint8Array, purpose: string, bytes: number): KeyObject =>
  createSecretKey(Buffer.from(hkdfSync('sha256', secret, '', `murmuration/checksums/1/${purpose}`, bytes)));

/**
 * Recognizes bytes that were checked against their CID before, 15 times as fast as SHA-256 on a CPU without instructions for it. The
 * checksum is an HMAC of the CID and of the bytes' GMAC tag (NIST SP 800-38D). Without the secret, nobody can make one, or other bytes
 * for one, or use it for another CID. So checksums may be stored beside the blocks. See ADR 30.
 */
export class Checksums {
  readonly #gmacKey: KeyObject;
  readonly #hmacKey: KeyObject;

  constructor(secret: Uint8Array = randomBytes(32)) {
    this.#gmacKey = keyOf(secret, 'gmac', 16);
    this.#hmacKey = keyOf(secret, 'hmac', 32);
  }

  /** The checksum, in Latin-1; undefined for a small block. */
  of(cid: CID, bytes: Uint8Array): string | undefined {
    if (bytes.byteLength < MIN_BYTES) return undefined;
    const cipher = createCipheriv('aes-128-gcm', this.#gmacKey, NONCE).setAAD(bytes);
    cipher.final();
    const mac = createHmac('sha256', this.#hmacKey).update(cipher.getAuthTag()).update(cid.bytes);
    return mac.digest().toString('latin1', 0, CHECKSUM_BYTES);
  }
}
