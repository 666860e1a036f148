/** Who holds the weight of a deployment, and which of them together make a quorum. Pure. */

import { compareNames } from '../../lib/base/index.ts';
import { type Address, addressOfKey, type ChainKey, type ChainView } from '../../market/chain/index.ts';
import { type Agreement, quorumOf, seatsOf } from '../../network/joint/index.ts';
import { quorumWeight } from '../../network/trust/index.ts';

/** The names of owners, by the addresses of their stake keys. */
export type OwnerNames = ReadonlyMap<Address, string>;

export const ownerNames = (agreement: Pick<Agreement, 'owners'> | undefined): OwnerNames =>
  new Map(agreement && seatsOf(agreement).map(({ stakeKey, owner }) => [addressOfKey(stakeKey), owner]));

/** Holders are a quorum if the sum of their powers is above the threshold. */
export interface Powers {
  readonly holders: readonly { readonly name: string; readonly power: number }[];
  readonly threshold: number;
}

const sum = (values: readonly number[]): number => values.reduce((all, one) => all + one, 0);

/**
 * Who can sign a statement, as `Stakes.accept` counts, if they deposit what they still may and the others do not.
 * A key that is in no agreement counts for the owner who uses its wallet, or else for that wallet.
 */
export function statementPowers({ keys, hasFixedDeposits }: ChainView, names: OwnerNames): Powers {
  const wallets = new Map(
    keys.filter(({ key }) => names.has(key)).map(({ key, deposit }) => [deposit?.owner, names.get(key)]),
  );
  const nameOf = ({ key, deposit }: ChainKey): string =>
    names.get(key) ?? (deposit === undefined ? key : (wallets.get(deposit.owner) ?? deposit.owner));
  const powerOf = ({ limit, deposit }: ChainKey): number => {
    if (hasFixedDeposits) return deposit === undefined || deposit.state === 'Active' ? 3 * limit : 0;
    // In 3 * signed > 2 * total, a new deposit adds to both sides.
    return deposit === undefined ? limit : 3 * deposit.weight;
  };
  return {
    holders: [...Map.groupBy(keys, nameOf)].map(([name, own]) => ({ name, power: sum(own.map(powerOf)) })),
    threshold: 2 * sum(keys.map(({ limit, deposit }) => (hasFixedDeposits ? limit : (deposit?.weight ?? 0)))),
  };
}

/** Who can put an agreement in force that no longer lists the others. */
export function agreementPowers(agreement: Pick<Agreement, 'owners'>): Powers {
  const holders = agreement.owners.map(({ owner, weight }) => ({ name: owner, power: weight }));
  const total = BigInt(sum(holders.map(({ power }) => power)));
  return { holders, threshold: Number(quorumWeight(total, quorumOf(agreement))) - 1 };
}

/** The fewest that are a quorum without one holder, such as `any 2 of a, b and c together`; undefined if all others are none. */
export function quorumWithout(excluded: string, { holders, threshold }: Powers): string | undefined {
  const others = holders
    .filter(({ name, power }) => name !== excluded && power > 0)
    .sort((a, b) => b.power - a.power || compareNames(a.name, b.name));
  const isQuorum = (some: typeof others): boolean => sum(some.map(({ power }) => power)) > threshold;
  const listed = (some: typeof others, type: Intl.ListFormatType = 'conjunction'): string =>
    new Intl.ListFormat('en-GB', { type }).format(some.map(({ name }) => name));
  const count = others.findIndex((_, at) => isQuorum(others.slice(0, at + 1))) + 1;
  if (count === 0) return undefined;
  if (count === others.length) return `${listed(others)} ${count === 1 ? 'alone' : 'together'}`;
  if (isQuorum(others.slice(-count)))
    return count === 1 ? `${listed(others, 'disjunction')} alone` : `any ${count} of ${listed(others)} together`;
  const fewest = `${listed(others.slice(0, count))} ${count === 1 ? 'alone' : 'together'}`;
  return isQuorum(others.toSpliced(count - 1, 1)) ? `for example ${fewest}` : fewest;
}
