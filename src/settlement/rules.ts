import { type Facts, whoSays } from './facts.ts';
import type { PayRules } from './sheet.ts';

/**
 * The rules of pay for the statement of a period. They follow from the sheets, so voters with the same sheets agree on them.
 *
 * Version 2 begins when a quorum knows it. From then on a missing sheet counts for it. Otherwise a minority could bring back version 1
 * whenever another voter is away, which is when lying pays there. It ends only if so many have rolled back that the rest is no quorum.
 */
export function rulesOf(facts: Pick<Facts, 'electorate' | 'sheets'>): PayRules {
  const { electorate, sheets } = facts;
  const knowing = new Set(whoSays(facts, ({ rules }) => (rules?.newest ?? 1) >= 2));
  const hasBegun = electorate.hasHonest(whoSays(facts, ({ rules }) => (rules?.inForce ?? 1) >= 2));
  const able = electorate.keys.filter((key) => knowing.has(key) || (hasBegun && !sheets.has(key)));
  return electorate.isQuorum(able) ? 2 : 1;
}
