/** Reads certificates of version 2 from the answers of validators. */
import { z } from 'zod';
import { stakeKeyText } from '../../network/membership/index.ts';
import {
  certificateOf,
  exactVotingSet,
  MAX_VOTERS,
  type SetCertificate,
  type SetVote,
  type SignedVote,
  signedVoteV2Schema,
  type VotingSet,
} from '../../network/trust/index.ts';

const signature = z
  .string()
  .regex(/^[0-9a-f]{128}$/)
  .transform((hex) => new Uint8Array(Buffer.from(hex, 'hex')));

/** The certificate and its voters, with keys and signatures in hex. */
export const setAnswerFields = {
  certificate: z.looseObject({
    v: z.literal(2),
    set: z.string().max(64),
    signatures: z
      .array(z.object({ voter: z.string(), signature }))
      .min(1)
      .max(MAX_VOTERS),
  }),
  votingSet: z.object({
    voters: z
      .array(z.object({ stakeKey: stakeKeyText, weight: z.int().min(1) }))
      .min(1)
      .max(MAX_VOTERS),
  }),
} as const;

type Shown = z.output<z.ZodObject<typeof setAnswerFields>>;

/** Replaces both by the certificate and the voting set. Signatures are not verified yet. */
export function readSetAnswer<T extends Shown>(
  { certificate: shown, votingSet, ...rest }: T,
  context: z.RefinementCtx,
): Omit<T, keyof Shown> & { readonly certificate: SetCertificate; readonly votingSet: VotingSet } {
  const set = votingSetFrom(votingSet.voters);
  const { signatures, ...vote } = shown;
  const votes = signatures.flatMap(({ voter, signature: bytes }): readonly SignedVote<SetVote>[] => {
    const { network, model, age, version, set: digest } = vote as Record<string, unknown>;
    const parsed = signedVoteV2Schema.safeParse({
      vote: { v: 2, network, model, age, version, set: digest, voter },
      signature: bytes,
    });
    return parsed.success ? [parsed.data] : [];
  });
  const certificate = set && votes.length === signatures.length ? certificateOf(votes, set) : undefined;
  if (set !== undefined && certificate !== undefined) return { ...rest, certificate, votingSet: set };
  context.addIssue({ code: 'custom', message: 'the certificate does not fit its voting set' });
  return z.NEVER;
}

function votingSetFrom(voters: Shown['votingSet']['voters']): VotingSet | undefined {
  try {
    return exactVotingSet(voters);
  } catch {
    return undefined; // a key is not a point of the curve
  }
}
