import { createCipheriv, createDecipheriv, createSecretKey, type KeyObject } from 'node:crypto';
import type { MessageStream } from '@libp2p/interface';
import { type ICryptoInterface, noise } from '@libp2p/noise';
import { defaultCrypto } from '@libp2p/noise/crypto';
import { Uint8ArrayList } from 'uint8arraylist';

const cipherName = 'chacha20-poly1305';
const tagBytes = 16;
/** For fewer bytes, the WebAssembly cipher of libp2p is faster than a call of OpenSSL. */
const smallBytes = 700;
/** Most bytes that are collected for one write to the socket. */
const MAX_GATHERED_BYTES = 256 * 1024;

type NoiseFactory = ReturnType<typeof noise>;

/**
 * The Noise encryption of libp2p with less CPU time for each byte: a key is imported once instead of once for each frame, OpenSSL encrypts
 * large frames, and data that is sent in one turn of the event loop goes to the socket in one write.
 */
export function encryption(): NoiseFactory {
  const create = noise({ crypto });
  return (components) => {
    const encrypter = create(components);
    const { secureInbound, secureOutbound } = encrypter;
    encrypter.secureInbound = (connection, options) => secureInbound.call(encrypter, gathering(connection), options);
    encrypter.secureOutbound = (connection, options) => secureOutbound.call(encrypter, gathering(connection), options);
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
    if (plaintext.byteLength < smallBytes) return defaultCrypto.chaCha20Poly1305Encrypt(plaintext, nonce, ad, k);
    const cipher = createCipheriv(cipherName, keyOf(k), nonce, { authTagLength: tagBytes });
    cipher.setAAD(ad, { plaintextLength: plaintext.byteLength });
    // This is a stream cipher, so `final` returns no further bytes.
    const text = cipher.update(plaintext.subarray());
    cipher.final();
    return new Uint8ArrayList(text, cipher.getAuthTag());
  },
  /** @param dst the ciphertext without its tag, which libp2p has copied into one piece already */
  chaCha20Poly1305Decrypt(ciphertext, nonce, ad, k, dst) {
    const length = ciphertext.byteLength - tagBytes;
    if (length < smallBytes) return defaultCrypto.chaCha20Poly1305Decrypt(ciphertext, nonce, ad, k, dst);
    const decipher = createDecipheriv(cipherName, keyOf(k), nonce, { authTagLength: tagBytes });
    decipher.setAAD(ad, { plaintextLength: length });
    decipher.setAuthTag(ciphertext.subarray(length));
    const text = decipher.update(dst?.byteLength === length ? dst : ciphertext.subarray(0, length));
    decipher.final();
    return text;
  },
};

/** Changes a stream so that data sent in one turn of the event loop is written at once. Returns the same stream. */
function gathering<T extends MessageStream>(stream: T): T {
  const send = stream.send.bind(stream);
  const close = stream.close.bind(stream);
  let gathered = new Uint8ArrayList();
  let hasRoom = true;
  const flush = (): void => {
    if (gathered.byteLength === 0) return;
    const bytes = gathered.subarray();
    gathered = new Uint8ArrayList();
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
    if (gathered.byteLength === 0) queueMicrotask(flush);
    gathered.append(data);
    if (gathered.byteLength >= MAX_GATHERED_BYTES) flush();
    return hasRoom;
  };
  stream.close = (options) => {
    flush();
    return close(options);
  };
  return stream;
}
