import { type SignedAge, UNKNOWN_VERSION } from './signed-ages.ts';

/** The vote that a signature is requested for. */
export interface Intent extends SignedAge {
  readonly network: string;
  readonly model: string;
}

/**
 * The vote was not signed, and never will be: the key has signed a different vote for this age or a later one, or may have done so.
 */
export class DoubleVoteError extends Error {
  override readonly name = 'DoubleVoteError';
  readonly code = 'DoubleVote';

  /** @param signed the contradicting vote; with an unknown version: the last age for which the key may have voted */
  constructor(intent: Intent, signed: SignedAge) {
    super(`refused to sign ${refusalOf(intent, signed)}; vote at a later age`);
  }
}

function refusalOf({ model, age, version }: Intent, signed: SignedAge): string {
  const at = `for model ${model} at age ${age}`;
  if (signed.version === UNKNOWN_VERSION)
    return `${at}: earlier votes of this key are unknown, and it may have voted up to age ${signed.age}`;
  if (age === signed.age) return `${version} ${at}: it has signed ${signed.version} for this age`;
  return `${at}: it has signed a vote for the later age ${signed.age}`;
}

/** The vote is too far from the last ones, or exceeds the limit on new models. Nothing was signed; the same vote may be possible later. */
export class TooFarError extends Error {
  override readonly name = 'TooFarError';
  readonly code = 'TooFar';
}

/** Another signer has opened this protection store after us, so we must not sign any more. */
export class ProtectionTakenError extends Error {
  override readonly name = 'ProtectionTakenError';
  readonly code = 'ProtectionTaken';

  constructor(dir: string) {
    super(
      `another signer uses the protection store ${dir} now, so this one has stopped signing; run only one signer for a key`,
    );
  }
}

/** The newest state is complete but its checksum is wrong. It was damaged after it was written, so the last votes are unknown. */
export class ProtectionCorruptError extends Error {
  override readonly name = 'ProtectionCorruptError';
  readonly code = 'ProtectionCorrupt';

  constructor(path: string, why: string) {
    super(
      `the slashing protection state ${path} is damaged (${why}); nothing is signed, because the last votes of this key are unknown; ` +
        `restore the file from a backup, or use a new stake key`,
    );
  }
}
