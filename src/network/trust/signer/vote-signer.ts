import type { Consent } from '../votes/consent.ts';
import type { Vote } from '../votes/vote.ts';

/** Signs votes with a stake key, wherever the key is. It has no slashing protection: the caller records each vote first. */
export interface VoteSigner {
  /** Compressed secp256k1 public key, hex. */
  readonly publicKey: string;
  /** The versions of votes that it can sign. */
  readonly formats: readonly Vote['v'][];
  /** Compact signature of the vote's digest, 64 bytes with low s. @throws RemoteSignerError */
  sign(vote: Vote): Promise<Uint8Array>;
  /** The same for the consent to a deposit. @throws RemoteSignerError */
  consent(consent: Consent): Promise<Uint8Array>;
  close?(): Promise<void>;
}

/** A remote signer did not sign. The vote is recorded and can be signed later. */
export class RemoteSignerError extends Error {
  override readonly name = 'RemoteSignerError';
  readonly code = 'KeyUnavailable';
}
