/** Checks that a network in which stakes differ has enough voters. Pure. */
import type { Facts } from './facts.ts';
import { type Finding, findingsOf } from './finding.ts';

/** With fewer voters, seven of them are a third, and can stop all versions. */
const MIN_VOTERS = 21;

export function checkStakes({ listed }: Facts): readonly Finding[] {
  if ('unknown' in listed) return [];
  const networks = new Map<string, number[]>();
  for (const { spec } of listed.value.nodes) {
    networks.set(spec.network, [...(networks.get(spec.network) ?? []), spec.stake.amount]);
  }
  const { warning } = findingsOf('stakes');
  // The default stake is 1.
  return [...networks]
    .filter(([, stakes]) => stakes.length < MIN_VOTERS && stakes.some((stake) => stake > 1))
    .map(([network, stakes]) =>
      warning(
        `Network ${network} has stakes, but only ${stakes.length} validators. A few of them can decide on its versions.`,
        `Have at least ${MIN_VOTERS} validators, of different owners if possible, before a stake is worth anything.`,
      ),
    );
}
