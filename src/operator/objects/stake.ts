/** What the status of a ValidatorNode says about its vote: the stake, the factor, and proof against its key. */
import type { ValidatorNodeStatus } from '../../api/index.ts';
import { FULL_FACTOR } from '../../lib/base/index.ts';
import { areTwoVersions } from '../../network/trust/index.ts';
import type { ValidatorNode } from '../kinds.ts';

/** The stake that a validator votes with: in a network with a chain, that of the charter, where deposits may count. */
export function stakeOf({ spec, status }: Pick<ValidatorNode, 'spec' | 'status'>): number {
  const { address, votingWeight } = status?.stake ?? {};
  if (address === undefined || votingWeight === undefined) return spec.stake.amount;
  return Math.round((Number(votingWeight) * FULL_FACTOR) / factorOf({ status }));
}

/** The factor in the status of a validator, in percent. */
export const factorOf = ({ status }: { readonly status?: ValidatorNodeStatus | undefined }): number =>
  Math.round(Number(status?.stake?.factor) * FULL_FACTOR) || FULL_FACTOR;

/** Whether there is proof against the stake key that a validator has now. */
export const isConvicted = ({ status }: Pick<ValidatorNode, 'status'>): boolean =>
  isProof(status?.evidence, status?.stake?.publicKey) ||
  (status?.conviction !== undefined && status.conviction.publicKey === status.stake?.publicKey);

/** Whether evidence in a status counts against a stake key. Release 0.2.0 also recorded two spellings of one version, which prove nothing. */
export function isProof(evidence: ValidatorNodeStatus['evidence'], publicKey: string | undefined): boolean {
  if (evidence === undefined || evidence.publicKey !== publicKey) return false;
  const [one = '', other = ''] = evidence.versions;
  return areTwoVersions(one, other);
}
