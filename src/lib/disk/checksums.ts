import { createCipheriv, createHmac, createSecretKey, hkdfSync, type KeyObject, randomBytes } from 'node:crypto';

export const CHECKSUM_BYTES = 16;
/** A nonce must not be used twice only if others see the tags, and these go nowhere but into the HMAC. */
const NONCE = new Uint8Array(12);

/** Derives a key that tells nothing about the secret. Unlike bytes, a KeyObject does not appear in a log. */
export const checksumKey = (secret: Uint8Array | KeyObject, purpose: string, bytes = 32): KeyObject =>
  createSecretKey(Buffer.from(hkdfSync('sha256', secret, '', `murmuration/checksums/1/${purpose}`, bytes)));

/**
 * Recognizes bytes that were checked before, 15 times as fast as SHA-256 on a CPU without instructions for it. The checksum is an HMAC
 * of a name and of the bytes' GMAC tag (NIST SP 800-38D). Without the secret, nobody can make one, or other bytes for one, or use it
 * for another name. So checksums may be stored beside the bytes. See ADR 30.
 */
export class Checksums {
  readonly #gmacKey: KeyObject;
  readonly #hmacKey: KeyObject;

  constructor(secret: Uint8Array | KeyObject = randomBytes(32)) {
    this.#gmacKey = checksumKey(secret, 'gmac', 16);
    this.#hmacKey = checksumKey(secret, 'hmac');
  }

  /** Begins a checksum, whose bytes can be added in pieces. */
  begin(name: Uint8Array | string): { add(bytes: Uint8Array): void; end(): Buffer } {
    const cipher = createCipheriv('aes-128-gcm', this.#gmacKey, NONCE);
    return {
      add: (bytes) => void cipher.setAAD(bytes),
      end: () => {
        cipher.final();
        const mac = createHmac('sha256', this.#hmacKey).update(cipher.getAuthTag()).update(name);
        return mac.digest().subarray(0, CHECKSUM_BYTES);
      },
    };
  }
}
