import { type Facts, whoSays } from './facts.ts';
import type { PayRules, Sheet } from './sheet.ts';

/**
 * The rules of pay for the statement of a period. They follow from the sheets, so voters with the same sheets agree on them.
 *
 * Version 2 begins when a quorum knows it. From then on a missing sheet counts for it. Otherwise a minority could bring back version 1
 * whenever another voter is away, which is when lying pays there. It ends only if so many have rolled back that the rest is no quorum.
 */
export function rulesOf(facts: Pick<Facts, 'electorate' | 'sheets'>): PayRules {
  const { electorate } = facts;
  const knows = ({ rules }: Sheet): boolean => (rules?.newest ?? 1) >= 2;
  const hasBegun = electorate.hasHonest(whoSays(facts, ({ rules }) => (rules?.inForce ?? 1) >= 2));
  if (!hasBegun) return electorate.isQuorum(whoSays(facts, knows)) ? 2 : 1;
  return 3 * electorate.weightOf(whoSays(facts, (sheet) => !knows(sheet))) < electorate.total ? 2 : 1;
}
