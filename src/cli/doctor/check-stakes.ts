/** Checks that a network in which stakes differ has enough voters, and that its versions do not depend on a few well-rated ones. Pure. */
import { isServer, type ValidatorNode } from '../../api/index.ts';
import type { Facts } from './facts.ts';
import { type Finding, findingsOf } from './finding.ts';

/** With fewer voters, seven of them are a third, and can stop all versions. */
const MIN_VOTERS = 21;

const { warning } = findingsOf('stakes');

export function checkStakes({ listed }: Facts): readonly Finding[] {
  if ('unknown' in listed) return [];
  const networks = Map.groupBy(
    listed.value.nodes.filter((node) => !isServer(node)),
    ({ spec }) => spec.network,
  );
  return [...networks].flatMap(([network, nodes]) => checkSize(network, nodes).concat(checkFactors(network, nodes)));
}

function checkSize(network: string, nodes: readonly ValidatorNode[]): readonly Finding[] {
  // The default stake is 1.
  if (nodes.length >= MIN_VOTERS || nodes.every(({ spec }) => spec.stake.amount <= 1)) return [];
  return [
    warning(
      `Network ${network} has stakes, but only ${nodes.length} validators. A few of them can decide on its versions.`,
      `Have at least ${MIN_VOTERS} validators, of different owners if possible, before a stake is worth anything.`,
    ),
  ];
}

/** Warns if factors let validators with at most a third of the stake stop all versions, which the quorum alone would not. */
function checkFactors(network: string, nodes: readonly ValidatorNode[]): readonly Finding[] {
  const voters = nodes
    .map(({ metadata: { name }, status }) => {
      const [weight, factor] = [Number(status?.stake?.votingWeight), Number(status?.stake?.factor)];
      // In percent, so that sums are exact.
      return { name, factor, weight: Math.round(100 * weight), stake: Math.round(weight / factor) };
    })
    .filter(({ weight }) => weight > 0)
    .sort((a, b) => b.factor - a.factor || b.weight - a.weight);
  const sum = (some: typeof voters, of: 'weight' | 'stake') => some.reduce((total, one) => total + one[of], 0);
  const [weight, stake] = [sum(voters, 'weight'), sum(voters, 'stake')];
  const blocking = voters.slice(
    0,
    voters.findIndex((_, at) => 2 * sum(voters.slice(0, at + 1), 'weight') >= weight) + 1,
  );
  if (blocking.length === 0 || 3 * sum(blocking, 'stake') > stake) return [];
  const names = blocking.slice(0, 3).map(({ name }) => name);
  const more = blocking.length > names.length ? ` and ${blocking.length - names.length} more` : '';
  return [
    warning(
      `Network ${network} certifies no version without ${names.join(', ')}${more}, since most others have bad reputations.`,
      'See their factors with murmur key list, and their ratings with kubectl describe vn. Repair or replace those with low factors.',
    ),
  ];
}
