/** What the owner owes its enlisted workers. Amounts are totals since a deposit was made, so counting or paying twice adds nothing. Pure. */
import { z } from 'zod';
import type { WorkerDeposit } from '../../../market/chain/index.ts';
import { chainAddressText, count } from '../../../network/membership/index.ts';
import { type PayrollReply, payAmount } from '../../../network/overlay/index.ts';

/** The ledger shares a ConfigMap with the journal of transactions, which strangers must not fill. */
export const MAX_ACCOUNTS = 1024;
/** For how many periods an account outlasts its worker. A host that was down may still have pay for it. */
const KEPT_PERIODS = { used: 14, unused: 1 } as const;

const account = z.object({
  earned: payAmount,
  /** What was earned in periods that have ended. */
  due: payAmount,
  /** The last period in which it was connected, or else that of its admission. */
  seenIn: count,
  /** Why it has lost its place, and the pay that was not due yet. */
  dropped: z.string().exactOptional(),
});
export type Account = Readonly<z.output<typeof account>>;

export const ledgerSchema = z.object({
  contract: chainAddressText,
  period: count,
  /** The highest of this period, since work may have been handed out under it. After hiring has ended, the rest of the last one. */
  budget: payAmount,
  /** By the key of the deposit. */
  accounts: z.record(z.string(), account),
});
export type Ledger = Readonly<z.output<typeof ledgerSchema>>;

export const least = (...amounts: readonly bigint[]): bigint => amounts.reduce((a, b) => (a < b ? a : b));
export const most = (...amounts: readonly bigint[]): bigint => amounts.reduce((a, b) => (a > b ? a : b));
export const sum = (amounts: readonly bigint[]): bigint => amounts.reduce((a, b) => a + b, 0n);

/** What was earned in the present period. */
export const spentOf = ({ accounts }: Ledger): bigint =>
  sum(Object.values(accounts).map(({ earned, due }) => earned - due));

/** What was earned, and is not paid in a finalized block. */
export const owedOf = ({ accounts }: Ledger, deposits: readonly WorkerDeposit[]): bigint =>
  sum(deposits.map(({ key, paid }) => most(0n, (accounts[key]?.earned ?? 0n) - paid)));

/** Opens accounts for new deposits, takes the pay of dropped workers, and closes the accounts of those that are paid and gone. */
export function withDeposits(
  ledger: Ledger,
  deposits: readonly WorkerDeposit[],
  whyDropped: (peerId: string) => string | undefined,
): Ledger {
  const accounts = new Map(Object.entries(ledger.accounts));
  for (const { key, peerId, state, paid, isProven } of deposits) {
    const known = accounts.get(key);
    if (known === undefined) {
      if (state === 'Active' && isProven && accounts.size < MAX_ACCOUNTS)
        accounts.set(key, { earned: 0n, due: 0n, seenIn: ledger.period });
      continue;
    }
    const dropped = known.dropped ?? whyDropped(peerId) ?? (state === 'Slashed' ? 'it has forged a result' : undefined);
    const kept = KEPT_PERIODS[known.earned > 0n || dropped !== undefined ? 'used' : 'unused'];
    if (state !== 'Active' && paid >= known.earned && ledger.period > known.seenIn + kept) accounts.delete(key);
    else if (dropped !== undefined) accounts.set(key, { ...known, earned: known.due, dropped });
  }
  return { ...ledger, accounts: Object.fromEntries(accounts) };
}

/** Counts what a host says, up to the budget. The host repeats the rest in the next period. */
export function withReply(
  ledger: Ledger,
  { totals, present }: PayrollReply,
  deposits: readonly WorkerDeposit[],
): Ledger {
  const accounts = { ...ledger.accounts };
  let left = most(0n, ledger.budget - spentOf(ledger));
  for (const { key, paid } of deposits) {
    const known = accounts[key];
    if (known === undefined || known.dropped !== undefined) continue;
    const total = most(known.earned, totals[key] ?? 0n);
    // A lost or restored ledger is behind the chain. It needs the host's word too: a total that an endpoint made up would be paid.
    const due = most(known.due, least(total, paid));
    const counted = most(known.earned, due);
    const added = least(total - counted, left);
    left -= added;
    accounts[key] = { earned: counted + added, due, seenIn: present.includes(key) ? ledger.period : known.seenIn };
  }
  return { ...ledger, accounts };
}

/** A worker that waits for room in the charter cannot connect, so it does not count as absent. */
export function withWaiting(ledger: Ledger, waiting: readonly WorkerDeposit[]): Ledger {
  const accounts = { ...ledger.accounts };
  for (const { key } of waiting) {
    const known = accounts[key];
    if (known !== undefined) accounts[key] = { ...known, seenIn: ledger.period };
  }
  return { ...ledger, accounts };
}

/**
 * When a period has ended, its pay is due. A period without a budget keeps the rest of the last one, for work that was handed out under it.
 * For example, hiring ends after 20 of 100 tokens, and a task for 10 is still being replayed. It is counted against the other 80.
 */
export function inPeriod(ledger: Ledger, period: number, budget: bigint): Ledger {
  if (period <= ledger.period) return { ...ledger, budget: most(ledger.budget, budget) };
  const accounts = Object.entries(ledger.accounts).map(([key, one]) => [key, { ...one, due: one.earned }] as const);
  const limit = budget > 0n ? budget : most(0n, ledger.budget - spentOf(ledger));
  return { ...ledger, period, budget: limit, accounts: Object.fromEntries(accounts) };
}
