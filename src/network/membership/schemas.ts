import { multiaddr } from '@multiformats/multiaddr';
import { CID } from 'multiformats/cid';
import { z } from 'zod';
import { FULL_FACTOR, MIN_FACTOR } from '../../lib/base/index.ts';

/** Schemas that several messages share. */

/** Peer id of an ed25519 key, as text. It contains the public key. */
export const peerIdText = z.string().regex(/^12D3KooW[1-9A-HJ-NP-Za-km-z]{44}$/, 'is not an ed25519 peer id');

/** A non-negative safe integer. */
export const count = z.int().nonnegative();

export const uidText = z.string().min(1).max(64);

/** Most models that a charter can tell validators to keep. */
export const MAX_KEPT_MODELS = 256;

/** A Kubernetes name. */
export const nameText = z.string().min(1).max(253);

/** `namespace/network`. */
export const networkText = z
  .string()
  .regex(/^[a-z0-9.-]{1,253}\/[a-z0-9.-]{1,253}$/, 'is not of the form namespace/network');

/** The random name under which one process holds leases of `learning.privacy`. */
export const holderText = z.string().regex(/^[0-9a-f]{32}$/, 'is not 32 hex digits');

/** A SHA-256 digest in hex. */
export const digestText = z.string().regex(/^[0-9a-f]{64}$/, 'is not a digest of 64 hex digits');

/** The name of a network in votes and manifests: `namespace/network`, or the 64 hex digits of a joint network or a deployment. */
export const wireNameText = z.union([networkText, digestText]);

/** A compressed secp256k1 public key in hex. */
export const stakeKeyText = z.string().regex(/^0[23][0-9a-f]{64}$/, 'is not a compressed secp256k1 public key in hex');
/** The stake key that a signed statement names. It is empty for a member without one. */
export const namedStakeKey = stakeKeyText.or(z.literal(''));

/** The name of an owner of a joint network: a DNS label. */
export const ownerText = z
  .string()
  .regex(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/, 'is not a name of up to 63 lower-case letters, digits and hyphens');

/** Maximum number of owners of a joint network. */
export const MAX_OWNERS = 16;

/** A CID, read as its canonical spelling, so that equal CIDs are equal texts. `CID.parse` alone keeps the spelling. */
export const cidText = z
  .string()
  .max(128, { abort: true })
  .refine((text) => parses(() => CID.parse(text)), { error: 'is not a CID', abort: true })
  .overwrite((text) => CID.decode(CID.parse(text).bytes).toString());

export const addressText = z
  .string()
  .max(256)
  .refine((text) => parses(() => multiaddr(text)), 'is not a multiaddr');

function parses(f: () => unknown): boolean {
  try {
    f();
    return true;
  } catch {
    return false;
  }
}

/** The factor of a voter. */
export const factorPercent = z.int().min(MIN_FACTOR).max(FULL_FACTOR);
