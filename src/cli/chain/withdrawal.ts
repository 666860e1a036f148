/** Decides what `murmur stake withdraw` sends. Pure. */
import type { Address, Call, ChainView, Deposit, Holder } from '../../chain/index.ts';

type Held = Deposit & { readonly key: Address };

export interface Withdrawal {
  readonly calls: readonly Call[];
  /** Deposits that get notice now, and those that are withdrawn. */
  readonly noticed: readonly Held[];
  readonly withdrawn: readonly Held[];
  /** Those that are under notice, and not free yet. */
  readonly waiting: readonly Held[];
  /** Pay and other credits, without the deposits. */
  readonly pay: bigint;
  /** What the owner gets in all. */
  readonly total: bigint;
}

const sum = (amounts: readonly bigint[]): bigint => amounts.reduce((all, amount) => all + amount, 0n);

/** Gives notice for the keys in `leaving`, and takes everything that is free. */
export function withdrawalOf(view: ChainView, owner: Address, leaving: readonly Address[]): Withdrawal {
  const { time } = view.block;
  const own = view.keys.flatMap(({ key, deposit }) => (deposit?.owner === owner ? { ...deposit, key } : []));
  const noticed = own.filter(({ key, state }) => state === 'Active' && leaving.includes(key));
  const underNotice = own.filter(({ state }) => state === 'Leaving' || state === 'Slashed');
  const withdrawn = underNotice.filter(({ freeAt }) => freeAt <= time);
  // The operator collects pay too, but it may be gone by now.
  const uncollected = view.jobs.flatMap(({ id, pays }) =>
    pays
      .filter(({ key, amount, collected }) => amount > collected && own.some((one) => one.key === key))
      .map(({ key, amount, collected }) => ({ job: id, key, amount: amount - collected })),
  );
  const owed = view.owed.filter(({ account }) => account === owner);
  const payers = new Set<Holder>(owed.map(({ contract }) => contract));
  if (withdrawn.length > 0) payers.add('stakes');
  if (uncollected.length > 0) payers.add('jobs');
  const pay = sum([...owed, ...uncollected].map(({ amount }) => amount));
  return {
    calls: [
      ...noticed.map(({ key }): Call => ({ do: 'giveNotice', key })),
      ...withdrawn.map(({ key }): Call => ({ do: 'withdraw', key })),
      ...uncollected.map(({ job, key }): Call => ({ do: 'collect', job, key })),
      ...[...payers].map((contract): Call => ({ do: 'payOut', contract, account: owner })),
    ],
    noticed,
    withdrawn,
    waiting: underNotice.filter(({ freeAt }) => freeAt > time),
    pay,
    total: pay + sum(withdrawn.map(({ amount, laterPenalty }) => amount - laterPenalty)),
  };
}
