import { MalformedError } from '../../lib/codec/index.ts';
import { decodeCommitment, differingTerm, type SignedCommitment, verifyCommitment } from '../../network/audit/index.ts';
import type { Member } from '../../network/membership/index.ts';
import type { Mark } from './audit-book.ts';
import type { AuditedTask } from './audited-task.ts';

export interface AdmitOptions {
  /** Whose report has carried the commitment. */
  readonly sender: Pick<Member, 'peerId' | 'stakeKey'>;
  /** Whether it is a seat of another owner, who counts generations on its own. */
  readonly isForeign: boolean;
  /** See `wireName`. */
  readonly network: string;
  readonly task: Pick<AuditedTask, 'model' | 'terms'>;
  readonly mark: Mark | undefined;
}

/** A commitment with new claims, or why it has none that count. */
export type Admission =
  | { readonly is: 'new'; readonly signed: SignedCommitment; readonly first: number; readonly count: number }
  | { readonly is: 'repeated' }
  | { readonly is: 'invalid' | 'incomparable'; readonly why: string };

/** Checks a commitment against the charter, the own terms, and the claims that were counted before. The signature comes last, since it costs most. */
export function admit(bytes: Uint8Array, { sender, isForeign, network, task, mark }: AdmitOptions): Admission {
  let signed: SignedCommitment;
  try {
    signed = decodeCommitment(bytes);
  } catch (error) {
    if (error instanceof MalformedError) return { is: 'invalid', why: error.message };
    throw error;
  }
  const { commitment } = signed;
  if (commitment.validator !== sender.peerId || commitment.stakeKey !== sender.stakeKey)
    return { is: 'invalid', why: 'it names other keys than its sender has in the charter' };
  if (commitment.network !== network || commitment.model !== task.model.uid)
    return { is: 'invalid', why: 'it belongs to another network or model' };
  if (!isForeign && commitment.generation !== task.model.generation)
    return { is: 'incomparable', why: 'it belongs to another generation of the spec' };
  const term = differingTerm(commitment.terms, task.terms);
  if (term !== undefined) return { is: 'incomparable', why: `it was computed with other ${TERMS[term]}` };

  const first = Math.max(commitment.first, mark?.run === commitment.run ? mark.counter : 0);
  const count = commitment.first + commitment.count - first;
  if (count <= 0 || commitment.run < (mark?.run ?? 0)) return { is: 'repeated' };
  return verifyCommitment(signed) ? { is: 'new', signed, first, count } : { is: 'invalid', why: 'it is not signed' };
}

const TERMS = {
  arithmetic: 'arithmetic',
  spec: 'settings',
  base: 'pretrained weights',
  data: 'data',
  rows: 'prepared rows',
} as const;
