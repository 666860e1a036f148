import { hkdfSync } from 'node:crypto';
import { Aes256Gcm, CipherSuite, DhkemX25519HkdfSha256, HkdfSha256 } from '@hpke/core';
import { peerIdFromString } from '@libp2p/peer-id';
import { parseIdentity } from '../../network/membership/index.ts';
import { UserError } from './errors.ts';
import type { Sealed, UserOffer } from './protocol.ts';

/** HPKE (RFC 9180), base mode: DHKEM(X25519, HKDF-SHA256), HKDF-SHA256, AES-256-GCM. */
const suite = new CipherSuite({ kem: new DhkemX25519HkdfSha256(), kdf: new HkdfSha256(), aead: new Aes256Gcm() });

const text = new TextEncoder();
const keyDomain = 'murmuration/seal-key/1\0';
const boxDomain = 'murmuration/user-data/1\0';

/** Who may open a box, and for which model. Opening it for anything else fails. */
export interface BoxFor {
  /** `namespace/network`. */
  readonly network: string;
  /** uid of the Model. */
  readonly model: string;
  /** Peer id of the validator. */
  readonly validator: string;
  /** Peer id of the user, so that nobody else can send the box as its own. */
  readonly user: string;
}

/** The validator's side: opens boxes, and has the public key that users seal them with. */
export interface Opener {
  readonly sealKey: Uint8Array;
  /** Signature of the identity key over network and seal key. */
  readonly signature: Uint8Array;
  /** @throws UserError `seal` */
  open(box: Sealed, from: BoxFor): Promise<Uint8Array>;
}

/**
 * Derives the seal key from the identity key. So boxes on the volume can be opened after a restart, but not by somebody who has
 * only the volume: the identity key is not on it.
 * @param identity private key in libp2p protobuf form
 * @throws MalformedKeyError
 */
export async function openerOf(identity: Uint8Array, network: string): Promise<Opener> {
  const { privateKey } = parseIdentity(identity);
  const secret = hkdfSync('sha256', privateKey.raw.subarray(0, 32), new Uint8Array(), text.encode(keyDomain), 32);
  const { privateKey: opens, publicKey } = await suite.kem.deriveKeyPair(secret);
  const sealKey = new Uint8Array(await suite.kem.serializePublicKey(publicKey));
  const signature = new Uint8Array(await privateKey.sign(signedBytes(network, sealKey)));
  return {
    sealKey,
    signature,
    open: async ({ enc, ct }, from) => {
      try {
        const parameters = { recipientKey: opens, enc: copyOf(enc), info: infoOf(from) };
        return new Uint8Array(await suite.open(parameters, copyOf(ct), text.encode(from.user)));
      } catch (cause) {
        throw new UserError(
          'seal',
          'The encrypted rows cannot be opened: they are for another validator, model or user, or were changed.',
          {
            cause,
          },
        );
      }
    },
  };
}

/**
 * Seals bytes so that the validator of the offer, and nobody else, can open them.
 * @throws UserError `offer` when the seal key is not signed by that validator
 */
export async function seal(
  bytes: Uint8Array,
  offer: Pick<UserOffer, 'sealKey' | 'signature'>,
  to: BoxFor,
): Promise<Sealed> {
  const signer = peerIdFromString(to.validator).publicKey;
  const isSigned = await signer?.verify(signedBytes(to.network, offer.sealKey), offer.signature);
  if (isSigned !== true)
    throw new UserError(
      'offer',
      `The seal key of ${to.validator} is not signed by that validator. Nothing was sent to it.`,
    );
  const recipientPublicKey = await suite.kem.deserializePublicKey(copyOf(offer.sealKey));
  const { enc, ct } = await suite.seal({ recipientPublicKey, info: infoOf(to) }, copyOf(bytes), text.encode(to.user));
  return { enc: new Uint8Array(enc), ct: new Uint8Array(ct) };
}

const infoOf = ({ network, model, validator }: BoxFor): Uint8Array<ArrayBuffer> =>
  text.encode(`${boxDomain}${network}\0${model}\0${validator}`);

const signedBytes = (network: string, sealKey: Uint8Array): Uint8Array =>
  Buffer.concat([text.encode(`${keyDomain}${network}\0`), sealKey]);

/** A copy in its own buffer, as WebCrypto needs it. */
const copyOf = (bytes: Uint8Array): Uint8Array<ArrayBuffer> => new Uint8Array(bytes);
