/** What an enlisted worker has earned by its own count, against what the chain shows as paid. Pure. */
import { z } from 'zod';

/** A host that crashes forgets its last tasks. So one part in so many of a period's pay may be missing. */
const TOLERATED_PARTS = 10n;

export const amountText = z
  .string()
  .regex(/^\d{1,78}$/)
  .transform((text) => BigInt(text));

export const jsonWithAmounts = (json: object): string =>
  `${JSON.stringify(json, (_, value) => (typeof value === 'bigint' ? `${value}` : value), 2)}\n`;

export const ledgerSchema = z.object({
  /** The total on the chain when it was last read. */
  paid: amountText,
  /** Pay that is no longer waited for. */
  writtenOff: amountText,
  /** The periods with unpaid work, oldest first. */
  open: z.array(z.object({ period: z.int(), earned: amountText, unpaid: amountText })).readonly(),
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

/** New pay settles the oldest work first. A surplus is no advance: it is for work that this ledger has not seen. */
export function withPaid(ledger: Ledger, paid: bigint): Ledger {
  if (paid === ledger.paid) return ledger;
  let rest = paid > ledger.paid ? paid - ledger.paid : 0n;
  const settle = (debt: bigint): bigint => {
    const part = rest < debt ? rest : debt;
    rest -= part;
    return debt - part;
  };
  const open = ledger.open.map((it) => ({ ...it, unpaid: settle(it.unpaid) })).filter(({ unpaid }) => unpaid > 0n);
  return { paid, open, writtenOff: settle(ledger.writtenOff) };
}

/** Gives up the small shortfalls of the periods before `end`, or all of them. */
export function writeOff(ledger: Ledger, end: number, which: 'small' | 'all'): Ledger {
  const lost = ledger.open.filter(
    ({ period, earned, unpaid }) => period < end && (which === 'all' || unpaid * TOLERATED_PARTS <= earned),
  );
  if (lost.length === 0) return ledger;
  const open = ledger.open.filter((it) => !lost.includes(it));
  return { ...ledger, open, writtenOff: ledger.writtenOff + sumOf(lost) };
}
