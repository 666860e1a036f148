import { isTrue, SHARD_CONDITIONS, selectable, trains } from '../../api/index.ts';
import { cappedWeights } from '../../network/trust/index.ts';
import type { ModelShard } from '../kinds.ts';
import { isCertified, isWanted } from '../objects/shard.ts';
import { type ServingWorld, servingBlocker } from './serving-guard.ts';
import { keepsQuorumWithout, type Voter } from './votes.ts';
import type { DisruptionWorld } from './world.ts';

/**
 * Decides which validators may be stopped for an update. It remembers those that it has allowed, so that all disruptions of one plan are counted together.
 * @returns why a validator must not stop now; undefined if it may
 */
export function disruptionGuard(world: DisruptionWorld): (name: string) => string | undefined {
  let voters: readonly Voter[] | undefined;
  const stopping = new Set<string>();
  return (name) => {
    voters ??= world.electorate().voters;
    if (!keepsQuorumWithout(voters, name)) {
      const unrated = voters.map(({ factor: _, ...voter }) => voter);
      return keepsQuorumWithout(unrated, name)
        ? `without ${name}, at most half of the stake times factor of the network would be online`
        : `without ${name}, less than two thirds of the voting weight of the network would be online`;
    }
    const stalled = modelLosingQuorum(world, voters, name);
    if (stalled !== undefined) return `without ${name}, the trainers of Model ${stalled} would have no quorum`;
    const online = new Set(voters.filter((voter) => voter.online && voter.name !== name).map((voter) => voter.name));
    const shard = world.shards.find((one) => isCertified(one) && isLastCopy(one, name, online, world.spares));
    if (shard !== undefined) return `${name} has the only complete copy of ${shard.metadata.name} that is online`;
    const serving = servingBlocker(world, name, stopping);
    if (serving !== undefined) return serving;
    stopping.add(name);
    voters = voters.map((voter) => (voter.name === name ? { ...voter, online: false } : voter));
    return undefined;
  };
}

/** The validators that a Model selects for training have a quorum of their own. */
const modelLosingQuorum = (
  { models, networkMembers }: ServingWorld,
  voters: readonly Voter[],
  name: string,
): string | undefined =>
  models.find(({ spec }) => {
    if (spec.learning.validatorSelector === undefined) return false;
    const trainers = new Set(
      networkMembers().flatMap(({ node }) => (trains(selectable(node), spec) ? node.metadata.name : [])),
    );
    return !keepsQuorumWithout(cappedWeights(voters.filter((voter) => trainers.has(voter.name))), name);
  })?.metadata.name;

/**
 * Whether the validator has the only complete copy of the shard that is online. A shard of which the spec wants a single copy
 * does not count, nor one that no other validator could take: waiting would not help.
 */
function isLastCopy(
  { spec, status }: ModelShard,
  name: string,
  online: ReadonlySet<string>,
  spares: DisruptionWorld['spares'],
): boolean {
  if (spec.replicas < 2) return false;
  const { chunks = 0, stage } = status ?? {};
  const holders = (status?.holders ?? []).filter(({ node }) => stage?.loadedBy.includes(node) !== false);
  // While a new version is copied, few copies are complete, but FullyReplicated stays True.
  const isFull = isTrue({ status }, SHARD_CONDITIONS.FullyReplicated);
  const complete = holders.filter((holder) =>
    holder.state === 'Draining'
      ? holder.chunks >= chunks
      : holder.state === 'Verified' || (isFull && isWanted(holder) && holder.state !== 'Stale'),
  );
  if (!complete.some(({ node }) => node === name)) return false;
  return !complete.some(({ node }) => online.has(node)) && [...spares()].some((node) => node !== name);
}
