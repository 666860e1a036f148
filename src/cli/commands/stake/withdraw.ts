import { failed, usageError } from '../../../client/errors.ts';
import { duration } from '../../../client/numbers.ts';
import {
  type Address,
  type Chain,
  ChainError,
  type ChainView,
  formatAmount,
  lowerCase,
} from '../../../market/chain/index.ts';
import { timeText, tokens } from '../../chain/amounts.ts';
import { type ChainFlags, withChain } from '../../chain/connect.ts';
import { openBonds } from '../../chain/open-bonds.ts';
import { keyNamed, NOTICE_PERIODS, ownKeys } from '../../chain/stake-keys.ts';
import { type Review, transact } from '../../chain/transact.ts';
import { openWallet, type WalletFlags } from '../../chain/wallet.ts';
import { formerKeys, jobsToClose, type Withdrawal, withdrawalOf } from '../../chain/withdrawal.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';

export interface WithdrawFlags extends ChainFlags, WalletFlags {
  readonly all?: boolean;
}

/** Gives notice for the named validators or keys, and pays out all deposits that are free, all pay, and the bonds of former keys. */
export async function stakeWithdraw(names: readonly string[], flags: WithdrawFlags, io: Io): Promise<void> {
  if (flags.all === true && names.length > 0) throw usageError('--all takes no names.', 'Leave out one or the other.');
  const own = await ownKeys(flags, io);
  const named = names.map((name) => ({
    name,
    key: /^0x[0-9a-f]{40}$/i.test(name) ? lowerCase(name) : keyNamed(own, name).key,
  }));
  const nameOf = (key: Address): string => own.find((one) => one.key === key)?.name ?? key;
  await withChain(flags, io, async (connected) => {
    const wallet = await openWallet(flags, io);
    const replaced = await replacedAccounts(connected.chain, wallet.address, io);
    const read = () => connected.chain.view({ at: 'latest', accounts: [wallet.address, ...replaced] });
    let view = await read();
    for (const { name, key } of named) {
      const owner = view.keys.find((one) => one.key === key)?.deposit?.owner;
      if (owner === undefined) throw failed(`${name} has no deposit.`, 'See `murmur stake status`.');
      if (owner !== wallet.address) throw failed(`The deposit of ${name} belongs to ${owner}.`, 'Use that wallet.');
    }
    const former = formerKeys(view, wallet.address);
    const over = jobsToClose(view, former);
    if (over.length > 0) {
      const calls = over.map((job) => ({ do: 'close', job }) as const);
      const review: Review = {
        title: 'Close jobs that are over, to free their bonds',
        rows: [['jobs', over.join(', ')]],
      };
      await transact({ connected, wallet, flags }, { ...review, contract: 'jobs', calls }, io);
      view = await read();
    }
    const leaving = (flags.all === true ? view.keys : named).flatMap(({ key }) => key ?? []);
    const refused = await refusedAccounts(connected.chain, view, wallet.address, replaced);
    for (const account of refused)
      io.err.write(`! The token refuses the gas account ${account}. Its bonds stay credited to it.\n`);
    const withdrawal = withdrawalOf(view, wallet.address, leaving, refused, replaced);
    const { calls, total, returned } = withdrawal;
    const isDeposits = withdrawal.noticed.length + withdrawal.withdrawn.length > 0;
    const plan = { ...reviewOf(withdrawal, view, nameOf), contract: isDeposits ? 'stakes' : 'jobs', calls } as const;
    if (calls.length > 0) await transact({ connected, wallet, flags }, plan, io);
    const after = withdrawalOf(withdrawal.noticed.length > 0 ? await read() : view, wallet.address, []);
    const waiting = after.waiting.map(({ key, freeAt }) => ({ key, freeAt: timeText(freeAt) }));
    if (flags.output === 'json') {
      const withdrawn = withdrawal.withdrawn.map(({ key }) => key);
      const text = (amount: bigint): string => formatAmount(amount, view.token.decimals);
      return printJson(io.out, 'Withdrawn', { paid: text(total), returned: text(returned), withdrawn, waiting });
    }
    const lines = [
      total > 0n
        ? `Paid ${tokens(total, view.token)} to ${wallet.address}.`
        : `Nothing is due to ${wallet.address} now.`,
      ...withdrawal.returnedTo.map(({ to, amount }) => `Returned ${tokens(amount, view.token)} to ${to}.`),
      ...openBonds(view, former),
      ...waiting.map(
        ({ key, freeAt }) => `The deposit of ${nameOf(key)} is free at ${freeAt}. Run this command again then.`,
      ),
    ];
    io.out.write(`${lines.join('\n')}\n`);
  });
}

/** The earlier gas accounts of an owner's deposits. Bonds return to the account that has posted them, and no operator collects those. */
async function replacedAccounts(chain: Chain, owner: Address, io: Io): Promise<readonly Address[]> {
  const own = (await chain.view({ at: 'latest' })).keys.filter(({ deposit }) => deposit?.owner === owner);
  if (own.length === 0) return [];
  const { accounts, isComplete } = await chain.operatorsOf(own.map(({ key }) => key)).catch((error: unknown) => {
    // Deposits must not be locked in by an endpoint without logs.
    if (!(error instanceof ChainError)) throw error;
    return { accounts: [], isComplete: false };
  });
  // Each deposit has at least one such log.
  if (!isComplete || accounts.length === 0)
    io.err.write(
      '! This endpoint does not give all logs. If you have replaced a gas account, run this again with another --rpc.\n',
    );
  return accounts.filter((account) => !own.some(({ deposit }) => deposit?.operator === account));
}

/** The gas accounts whose payment would fail, and with it the whole plan. */
async function refusedAccounts(
  chain: Chain,
  view: ChainView,
  owner: Address,
  replaced: readonly Address[],
): Promise<Address[]> {
  const refused = new Set<Address>();
  for (const call of withdrawalOf(view, owner, [], [], replaced).calls) {
    if (call.do !== 'payOut' || call.account === owner) continue;
    await chain.simulate(call, owner).catch((error: unknown) => {
      if (!(error instanceof ChainError && error.reason === 'Reverted')) throw error;
      refused.add(call.account);
    });
  }
  return [...refused];
}

function reviewOf(withdrawal: Withdrawal, view: ChainView, nameOf: (key: Address) => string): Review {
  const { noticed, withdrawn, pay, returnedTo } = withdrawal;
  const { token, keys, periodSeconds } = view;
  const stays = keys.some(({ key, deposit }) => deposit?.state === 'Active' && !noticed.some((one) => one.key === key));
  return {
    title: noticed.length > 0 ? 'Give notice' : 'Withdraw',
    rows: [
      ...noticed.map(({ key, amount }) => ['notice', `${nameOf(key)}, with ${tokens(amount, token)}`] as const),
      ...withdrawn.map(({ key, amount, laterPenalty }) => {
        const burned = laterPenalty > 0n ? `, after a penalty of ${tokens(laterPenalty, token)}` : '';
        return ['deposit', `${tokens(amount - laterPenalty, token)} of ${nameOf(key)}${burned}`] as const;
      }),
      ...(pay > 0n ? [['owed', tokens(pay, token)] as const] : []),
      ...returnedTo.map(({ to, amount }) => ['bonds', `${tokens(amount, token)}, to ${to}`] as const),
    ],
    warnings:
      noticed.length === 0
        ? []
        : [
            'Notice cannot be taken back. The key loses its weight at once, and can never have another deposit.',
            `The deposit can still be slashed for ${duration(1000 * NOTICE_PERIODS * periodSeconds)}.`,
            ...openBonds(
              view,
              noticed.map(({ key }) => key),
            ),
            ...(stays
              ? []
              : [
                  'No deposit is left. After this period, the network signs no statement until it has a new deployment.',
                ]),
          ],
  };
}
