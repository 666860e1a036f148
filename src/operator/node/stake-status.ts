import type { ValidatorNodeStatus } from '../../api/index.ts';
import { FULL_FACTOR } from '../../lib/base/index.ts';
import type { ValidatorNode } from '../kinds.ts';
import { mustStop } from '../objects/stopped.ts';
import type { NodeWorld } from './world.ts';

type Stake = NonNullable<ValidatorNodeStatus['stake']>;

/** The factor and weight of a validator's vote. They stay while an operator that has restarted has not read the charter. */
export function voteStatus({ node, vote }: Pick<NodeWorld, 'node' | 'vote'>): Pick<Stake, 'factor' | 'votingWeight'> {
  if (vote !== undefined)
    return {
      factor: String(vote.factor / FULL_FACTOR),
      votingWeight: String((vote.weight * vote.factor) / FULL_FACTOR),
    };
  const { factor, votingWeight } = node.status?.stake ?? {};
  return factor === undefined || votingWeight === undefined || mustStop(node) ? {} : { factor, votingWeight };
}

/** The stake that a validator votes with: in a network with a chain, that of the charter, where deposits may count. */
export function stakeOf({ spec, status }: Pick<ValidatorNode, 'spec' | 'status'>): number {
  const { address, votingWeight } = status?.stake ?? {};
  if (address === undefined || votingWeight === undefined) return spec.stake.amount;
  return Math.round((Number(votingWeight) * FULL_FACTOR) / factorOf({ status }));
}

/** The factor in the status of a validator, in percent. */
export const factorOf = ({ status }: { readonly status?: ValidatorNodeStatus | undefined }): number =>
  Math.round(Number(status?.stake?.factor) * FULL_FACTOR) || FULL_FACTOR;
