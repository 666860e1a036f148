import type { ValidatorNodeStatus } from '../../api/index.ts';
import { FULL_FACTOR } from '../../lib/base/index.ts';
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
