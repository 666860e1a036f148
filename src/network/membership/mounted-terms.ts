import type { Logger } from 'pino';
import { oneAtATime, shortErrorMessage } from '../../lib/base/index.ts';
import { readIfThere, realDisk } from '../../lib/disk/index.ts';
import type { ChainCharter } from './chain-charter.ts';
import { type Charter, wireName } from './charter.ts';
import { depositIdentity } from './identity.ts';
import { decodeSignedCharter, openCharter } from './signed-charter.ts';

/** The part of a charter that a signer needs. */
export interface MountedTerms {
  /** The name in votes. */
  readonly network: string;
  readonly chain?: ChainCharter;
  readonly identityOf: (stakeKey: string) => `0x${string}` | undefined;
}

export interface MountedTermsOptions {
  /** The mounted charter. It need not exist yet. */
  readonly file: string;
  readonly authority: string;
  /** `namespace/network`. */
  readonly network: string;
  readonly log: Pick<Logger, 'warn'>;
}

/**
 * Returns a function that reads the mounted charter, and verifies it when it has changed. While the file is missing or not valid, the last
 * valid one counts. Before there is one, votes can carry only `namespace/network`.
 */
export function mountedTerms({ file, authority, network, log }: MountedTermsOptions): () => Promise<MountedTerms> {
  const inTurn = oneAtATime();
  let seen: Uint8Array | undefined;
  let terms: MountedTerms = { network, identityOf: () => undefined };
  return () =>
    inTurn(async () => {
      try {
        const bytes = await readIfThere(realDisk, file);
        if (bytes === undefined || (seen !== undefined && Buffer.compare(bytes, seen) === 0)) return terms;
        seen = bytes;
        terms = termsOf(await openCharter(decodeSignedCharter(bytes), { authority, network }));
      } catch (error) {
        log.warn(
          { file, reason: shortErrorMessage(error) },
          'the mounted charter cannot be used; keeping the last one',
        );
      }
      return terms;
    });
}

function termsOf(charter: Charter): MountedTerms {
  const { chain, members } = charter;
  return {
    network: wireName(charter),
    ...(chain && { chain }),
    identityOf: (stakeKey) => {
      const member = members.find((one) => one.stakeKey === stakeKey);
      return member && depositIdentity(member.peerId);
    },
  };
}
