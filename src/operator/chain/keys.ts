import type { NetworkSpec } from '../../api/index.ts';
import { dropOldest } from '../../lib/base/index.ts';
import { type Address, addressOfKey, type ChainView, lowerCase, wantedLimits } from '../../market/chain/index.ts';
import type { Terms } from '../agreements/terms.ts';
import type { ValidatorNode } from '../kinds.ts';

/** An address takes a square root on the curve, and each reconcile needs those of all validators. */
const addresses = new Map<string, Address>();
const MAX_CACHED = 10_000;

/** The address of a stake key. */
export function keyAddress(stakeKey: string): Address {
  const address = addresses.get(stakeKey) ?? addressOfKey(stakeKey);
  addresses.set(stakeKey, address);
  dropOldest(addresses, MAX_CACHED);
  return address;
}

/** The stake keys of validators, in whatever state these are, with their stakes. */
const stakesOf = (nodes: readonly ValidatorNode[]) =>
  nodes.flatMap(({ spec, status }) => {
    const stakeKey = status?.stake?.publicKey;
    return stakeKey === undefined ? [] : [{ stakeKey, weight: spec.stake.amount }];
  });

/** The keys that should be admitted, with their limits. */
export const admittedKeys = (nodes: readonly ValidatorNode[], terms: Terms | undefined): ReadonlyMap<Address, number> =>
  new Map(wantedLimits(terms?.seats ?? stakesOf(nodes), keyAddress).map(({ key, limit }) => [key, limit]));

/** The keys with a deposit that are ours. Among several owners, these are those of our validators and of our withdrawal address. */
export function ourKeys(view: ChainView, spec: NetworkSpec, nodes: readonly ValidatorNode[]): ReadonlySet<Address> {
  const own = new Set(stakesOf(nodes).map(({ stakeKey }) => keyAddress(stakeKey)));
  const withdrawal = spec.chain?.withdrawalAddress && lowerCase(spec.chain.withdrawalAddress);
  return new Set(
    view.keys
      .filter(
        ({ key, deposit }) => deposit && (spec.owner === undefined || own.has(key) || deposit.owner === withdrawal),
      )
      .map(({ key }) => key),
  );
}
