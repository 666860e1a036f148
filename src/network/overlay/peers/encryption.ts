import { createCipheriv, createDecipheriv, createSecretKey, type KeyObject } from 'node:crypto';
import type { MessageStream } from '@libp2p/interface';
import { type ICryptoInterface, noise } from '@libp2p/noise';
import { defaultCrypto } from '@libp2p/noise/crypto';
import { Uint8ArrayList } from 'uint8arraylist';

const CIPHER = 'chacha20-poly1305';
const TAG_BYTES = 16;
/** For fewer bytes, the WebAssembly cipher of libp2p is faster than a call of OpenSSL. */
const MIN_OPENSSL_BYTES = 700;
/** Maximum number of bytes that are collected for one write to the socket. */
const MAX_COALESCED_BYTES = 256 * 1024;

type NoiseFactory = ReturnType<typeof noise>;

/**
 * The Noise encryption of libp2p with less CPU time for each byte: a key is imported once instead of once for each frame, OpenSSL encrypts
 * large frames, and data that is sent in one turn of the event loop goes to the socket in one write.
 *
 * CPU time of both ends over Yamux on loopback, against the stock package: 7.1 instead of 9.2 ms per MB, and 0.18 instead of 0.27 ms for a
 * message of 300 bytes with its reply (0.32 instead of 0.62 ms for 4 kB). Measure again when the package is upgraded.
 */
export function encryption(): NoiseFactory {
  const create = noise({ crypto });
  return (components) => {
    const encrypter = create(components);
    const { secureInbound, secureOutbound } = encrypter;
    encrypter.secureInbound = (connection, options) =>
      secureInbound.call(encrypter, coalesceWrites(connection), options);
    encrypter.secureOutbound = (connection, options) =>
      secureOutbound.call(encrypter, coalesceWrites(connection), options);
    return encrypter;
  };
}

const keys = new WeakMap<Uint8Array, KeyObject>();

/** Imports a key once. libp2p uses the same array as long as the connection is open. */
function keyOf(bytes: Uint8Array): KeyObject {
  const known = keys.get(bytes);
  if (known !== undefined) return known;
  const key = createSecretKey(bytes);
  keys.set(bytes, key);
  return key;
}

/** RFC 8439, as Noise uses it. */
const crypto: ICryptoInterface = {
  ...defaultCrypto,
  chaCha20Poly1305Encrypt(plaintext, nonce, ad, k) {
    if (plaintext.byteLength < MIN_OPENSSL_BYTES) return defaultCrypto.chaCha20Poly1305Encrypt(plaintext, nonce, ad, k);
    const cipher = createCipheriv(CIPHER, keyOf(k), nonce, { authTagLength: TAG_BYTES });
    cipher.setAAD(ad, { plaintextLength: plaintext.byteLength });
    // This is a stream cipher, so `final` returns no further bytes.
    const text = cipher.update(plaintext.subarray());
    cipher.final();
    return new Uint8ArrayList(text, cipher.getAuthTag());
  },
  /** @param dst the ciphertext without its tag, which libp2p has copied into one piece already */
  chaCha20Poly1305Decrypt(ciphertext, nonce, ad, k, dst) {
    const length = ciphertext.byteLength - TAG_BYTES;
    if (length < MIN_OPENSSL_BYTES) return defaultCrypto.chaCha20Poly1305Decrypt(ciphertext, nonce, ad, k, dst);
    const decipher = createDecipheriv(CIPHER, keyOf(k), nonce, { authTagLength: TAG_BYTES });
    decipher.setAAD(ad, { plaintextLength: length });
    decipher.setAuthTag(ciphertext.subarray(length));
    const text = decipher.update(dst?.byteLength === length ? dst : ciphertext.subarray(0, length));
    decipher.final();
    return text;
  },
};

/** Changes a stream so that data sent in one turn of the event loop is written at once. Returns the same stream. */
function coalesceWrites<T extends MessageStream>(stream: T): T {
  const send = stream.send.bind(stream);
  const close = stream.close.bind(stream);
  let pending = new Uint8ArrayList();
  let hasRoom = true;
  const flush = (): void => {
    if (pending.byteLength === 0) return;
    const bytes = pending.subarray();
    pending = new Uint8ArrayList();
    try {
      hasRoom = send(bytes);
    } catch {
      // The connection was closed meanwhile, so the data is lost like everything in transit.
    }
  };
  stream.addEventListener('drain', () => {
    hasRoom = true;
  });
  stream.send = (data) => {
    if (stream.status !== 'open') return send(data);
    if (pending.byteLength === 0) queueMicrotask(flush);
    pending.append(data);
    if (pending.byteLength >= MAX_COALESCED_BYTES) flush();
    return hasRoom;
  };
  stream.close = (options) => {
    flush();
    return close(options);
  };
  return stream;
}
