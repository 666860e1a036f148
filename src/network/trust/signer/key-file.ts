import { consentDigest } from '../votes/consent.ts';
import { voteDigest } from '../votes/vote.ts';
import { parseKeyDescription } from './key-description.ts';
import { PinGuard, type PinSource } from './pin-guard.ts';
import { type Cryptoki, pkcs11Signer } from './pkcs11.ts';
import { parseStakeKey, publicKeyOf, StakeKey } from './stake-key.ts';
import type { VoteSigner } from './vote-signer.ts';
import { web3Signer } from './web3signer.ts';

/**
 * Opens a key file, which holds a private key, or the description of a Web3Signer or PKCS #11 device that has it.
 * @param where named in errors
 * @param source persists PIN refusals across restarts
 * @param load see {@link pkcs11Signer}
 * @throws MalformedKeyError
 */
export function openVoteSigner(
  bytes: Uint8Array,
  where: string,
  source?: PinSource,
  load?: () => Promise<Cryptoki>,
): VoteSigner {
  const description = parseKeyDescription(bytes, where);
  if (description !== undefined)
    return 'pkcs11' in description ? pkcs11Signer(description, new PinGuard(source), load) : web3Signer(description);
  const key = new StakeKey(parseStakeKey(bytes, where));
  return {
    publicKey: key.publicKey,
    formats: [1, 2],
    sign: async (vote) => key.sign(voteDigest(vote)),
    consent: async (consent) => key.sign(consentDigest(consent)),
  };
}

/** The public key of a key file. @throws MalformedKeyError */
export function stakePublicKey(bytes: Uint8Array, where: string): string {
  return parseKeyDescription(bytes, where)?.publicKey ?? publicKeyOf(parseStakeKey(bytes, where));
}
