import { z } from 'zod';
import { MalformedError } from '../../../lib/codec/index.ts';
import { type SignedVote, storedVoteSchema } from '../votes/vote.ts';
import { checkedEvidence, type Evidence } from './evidence.ts';

/** Evidence as JSON: everything needed to verify it, and nothing that must be taken on trust. */
export interface EvidenceJson {
  readonly reason: 'DoubleVote';
  /** Signatures are in hex. */
  readonly votes: readonly { readonly vote: Evidence['a']['vote']; readonly signature: string }[];
}

const shownVoteSchema = z.strictObject({
  vote: z.unknown(),
  signature: z.string().regex(/^[0-9a-f]{128}$/, 'must be 128 hex digits'),
});
const shownSchema = z.object({ reason: z.literal('DoubleVote'), votes: z.tuple([shownVoteSchema, shownVoteSchema]) });

export const showEvidence = ({ a, b }: Evidence): EvidenceJson => ({
  reason: 'DoubleVote',
  votes: [a, b].map(({ vote, signature }) => ({ vote, signature: Buffer.from(signature).toString('hex') })),
});

/**
 * Reads the result of {@link showEvidence}, and verifies it.
 * @throws MalformedError if it is malformed or proves no double vote
 */
export function readEvidence(json: unknown): Evidence {
  const shown = shownSchema.safeParse(json);
  if (!shown.success) throw new MalformedError('evidence', issueText(shown.error));
  const [one, other] = shown.data.votes;
  return checkedEvidence(readVote(one, 0), readVote(other, 1));
}

function readVote({ vote, signature }: z.output<typeof shownVoteSchema>, nth: number): SignedVote {
  const signed = storedVoteSchema.safeParse({ vote, signature: new Uint8Array(Buffer.from(signature, 'hex')) });
  if (!signed.success) throw new MalformedError('evidence', `votes.${nth}.${issueText(signed.error)}`);
  return signed.data;
}

function issueText({ issues: [issue] }: z.ZodError): string {
  const where = issue?.path.map(String).join('.') || 'value';
  return `${where}: ${(issue?.message ?? 'does not match the schema').slice(0, 200)}`;
}
