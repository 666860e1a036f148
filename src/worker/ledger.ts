/** What an enlisted worker has earned by its own count, against what the chain shows as paid. Pure. */
import { z } from 'zod';
import { payAmount } from '../network/overlay/index.ts';

/** A host that crashes forgets its last tasks. So one part in so many of the pay may be missing. */
const TOLERATED_PARTS = 10n;

export const jsonWithAmounts = (json: object): string =>
  `${JSON.stringify(json, (_, value) => (typeof value === 'bigint' ? `${value}` : value), 2)}\n`;

export const ledgerSchema = z.object({
  /** The total on the chain when it was last read. */
  paid: payAmount,
  /** Pay that is no longer waited for. */
  writtenOff: payAmount,
  /** Recent periods and those with unpaid work, oldest first. Earnings that have excused a shortfall are taken out of `earned`. */
  open: z.array(z.object({ period: z.int(), earned: payAmount, unpaid: payAmount })).readonly(),
});

/** Amounts are in the token's smallest unit. */
export type Ledger = Readonly<z.output<typeof ledgerSchema>>;

export const EMPTY_LEDGER: Ledger = { paid: 0n, writtenOff: 0n, open: [] };

const sumOf = (open: Ledger['open']): bigint => open.reduce((sum, { unpaid }) => sum + unpaid, 0n);

/** Includes paid work that was done with another cache. */
export const earnedOf = ({ paid, writtenOff, open }: Ledger): bigint => paid + writtenOff + sumOf(open);

export const unpaidBefore = ({ open }: Ledger, end: number): bigint => sumOf(open.filter(({ period }) => period < end));

export function withWork(ledger: Ledger, period: number, amount: bigint): Ledger {
  const { earned = 0n, unpaid = 0n } = ledger.open.find((it) => it.period === period) ?? {};
  const others = ledger.open.filter((it) => it.period !== period);
  const open = [...others, { period, earned: earned + amount, unpaid: unpaid + amount }];
  return { ...ledger, open: open.sort((a, b) => a.period - b.period) };
}

/** Returns a function that lowers amounts, by `total` in all. */
function deducting(total: bigint): (amount: bigint, floor?: bigint) => bigint {
  let rest = total;
  return (amount, floor = 0n) => {
    if (amount <= floor) return amount;
    const part = rest < amount - floor ? rest : amount - floor;
    rest -= part;
    return amount - part;
  };
}

/**
 * New pay settles the oldest work first, but tolerated shortfalls last: they would otherwise pile up in the newest period. A surplus is no
 * advance: it is for work that this ledger has not seen.
 */
export function withPaid(ledger: Ledger, paid: bigint): Ledger {
  if (paid === ledger.paid) return ledger;
  const settle = deducting(paid > ledger.paid ? paid - ledger.paid : 0n);
  const open = ledger.open
    .map((it) => ({ ...it, unpaid: settle(it.unpaid, it.earned / TOLERATED_PARTS) }))
    .map((it) => ({ ...it, unpaid: settle(it.unpaid) }));
  return { paid, open, writtenOff: settle(ledger.writtenOff) };
}

/**
 * Gives up the small shortfalls of the periods before `end`, or all of them.
 * @param window a shortfall is measured against the earnings of so many periods, up to its own
 */
export function writeOff(ledger: Ledger, end: number, which: 'small' | 'all', window: number): Ledger {
  let { open, writtenOff } = ledger;
  for (const { period, unpaid } of ledger.open.filter((it) => it.period < end && it.unpaid > 0n)) {
    const counts = (it: { readonly period: number }): boolean => it.period > period - window && it.period <= period;
    const earned = open.filter(counts).reduce((sum, it) => sum + it.earned, 0n);
    if (which === 'small' && unpaid * TOLERATED_PARTS > earned) continue;
    const useUp = deducting(unpaid * TOLERATED_PARTS);
    open = open.map((it) =>
      counts(it) ? { ...it, earned: useUp(it.earned), unpaid: it.period === period ? 0n : it.unpaid } : it,
    );
    writtenOff += unpaid;
  }
  open = open.filter(({ period, unpaid }) => unpaid > 0n || period > end - window);
  return writtenOff === ledger.writtenOff && open.length === ledger.open.length
    ? ledger
    : { ...ledger, open, writtenOff };
}
