/** Decides what `murmur stake withdraw` sends. Pure. */
import {
  type Address,
  type Call,
  type ChainView,
  callId,
  type Deposit,
  type Holder,
} from '../../market/chain/index.ts';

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
  /** Bonds and fees that go to gas accounts. */
  readonly returned: bigint;
  /** The same by recipient. A gas account that was replaced is named, since nothing else shows it. */
  readonly returnedTo: readonly { readonly to: string; readonly amount: bigint }[];
  /** What the owner gets in all. */
  readonly total: bigint;
}

const sum = (amounts: readonly bigint[]): bigint => amounts.reduce((all, amount) => all + amount, 0n);

/**
 * Gives notice for the keys in `leaving`, and takes everything that is free.
 * @param refused gas accounts that cannot be paid
 * @param replaced earlier gas accounts of the owner's deposits
 */
export function withdrawalOf(
  view: ChainView,
  owner: Address,
  leaving: readonly Address[],
  refused: readonly Address[] = [],
  replaced: readonly Address[] = [],
): Withdrawal {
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
  // Those of active keys are left to their operator.
  const left = own.filter(({ state }) => state !== 'Active');
  const bonds = left.flatMap((one) => freeBonds(view, one));
  const accounts = [owner, ...replaced, ...left.map(({ operator }) => operator)];
  const credits = [
    ...view.owed.filter(({ account }) => accounts.includes(account)),
    ...bonds.flatMap((one) => one.credits),
  ];
  const owed = credits.filter(({ account }) => account === owner);
  const returned = credits.filter(({ account }) => account !== owner && !refused.includes(account));
  const returns = returned.map(({ contract, account }): Call => ({ do: 'payOut', contract, account }));
  const recipients = Map.groupBy(returned, ({ account }) =>
    own.some(({ operator }) => operator === account) ? 'the gas account' : `the former gas account ${account}`,
  );
  const payers = new Set<Holder>(owed.map(({ contract }) => contract));
  if (withdrawn.length > 0) payers.add('stakes');
  if (uncollected.length > 0) payers.add('jobs');
  const pay = sum([...owed, ...uncollected].map(({ amount }) => amount));
  return {
    calls: [
      ...noticed.map(({ key }): Call => ({ do: 'giveNotice', key })),
      ...withdrawn.map(({ key }): Call => ({ do: 'withdraw', key })),
      ...uncollected.map(({ job, key }): Call => ({ do: 'collect', job, key })),
      ...bonds.map(({ call }) => call),
      ...[...payers].map((contract): Call => ({ do: 'payOut', contract, account: owner })),
      // These come last, so that their failure keeps nothing from the owner.
      ...new Map(returns.map((call) => [callId(call), call])).values(),
    ],
    noticed,
    withdrawn,
    waiting: underNotice.filter(({ freeAt }) => freeAt > time),
    pay,
    returned: sum(returned.map(({ amount }) => amount)),
    returnedTo: [...recipients].map(([to, all]) => ({ to, amount: sum(all.map(({ amount }) => amount)) })),
    total: pay + sum(withdrawn.map(({ amount, laterPenalty }) => amount - laterPenalty)),
  };
}

/** The keys of an owner whose deposits are no longer active. */
export const formerKeys = ({ keys }: ChainView, owner: Address): Address[] =>
  keys.flatMap(({ key, deposit }) => (deposit?.owner === owner && deposit.state !== 'Active' ? key : []));

/** The jobs that must be closed before the bonds of these keys can return. */
export const jobsToClose = ({ jobs }: ChainView, keys: readonly Address[]): number[] =>
  jobs
    .filter(({ isOver, closedAt }) => isOver && closedAt === 0)
    .filter(({ bonds }) => bonds.some(({ key, state }) => state === 'Held' && keys.includes(key)))
    .map(({ id }) => id);

interface FreeBond {
  readonly call: Call;
  readonly credits: ChainView['owed'];
}

/** An operator takes bonds back only from the deployment that it uses. */
function freeBonds({ jobs, block }: ChainView, { key, owner }: Held): FreeBond[] {
  return jobs.flatMap(({ id: job, closedAt, bond, bonds, storage }) => {
    const free: FreeBond[] = [];
    const held = bonds.find((one) => one.key === key && one.state === 'Held');
    if (closedAt !== 0 && held !== undefined)
      free.push({
        call: { do: 'returnBond', job, key },
        credits: [{ contract: 'jobs', account: held.payer, amount: bond }],
      });
    const holding = storage?.holdings.find((one) => one.key === key);
    if (storage && holding?.state === 'Open' && holding.until <= block.time && holding.openChallenges === 0) {
      free.push({
        call: { do: 'finish', job, key },
        credits: [
          { contract: 'storage', account: owner, amount: storage.pay },
          { contract: 'storage', account: holding.payer, amount: holding.bond },
        ],
      });
    }
    return free;
  });
}
