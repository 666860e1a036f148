import type { Address } from '../../market/chain/index.ts';
import type { Reporting } from './reporting.ts';

/** The version of the rules of pay that most of our validators with a deposit follow; undefined if none says. */
export function reportedRules(validators: readonly Reporting[], ours: ReadonlySet<Address>): number | undefined {
  const versions = validators
    .filter(({ key }) => ours.size === 0 || ours.has(key))
    // Release 0.3.0 reports statements, but no rules.
    .flatMap(({ report }) => report.payRules ?? (report.statement === undefined ? [] : 1))
    .sort((a, b) => b - a);
  return versions[Math.floor(versions.length / 2)];
}
