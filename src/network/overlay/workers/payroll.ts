/** How the operator tells a host what enlisted workers may earn, and learns what they have earned. See ADR 90. */
import { z } from 'zod';
import { amountText, chainAddressText, count, uidText } from '../../membership/index.ts';

export const PAYROLL_PROTOCOL = '/murmuration/payroll/1.0.0';
export const PAYROLL_MESSAGE = { what: 'the pay of workers', maxBytes: 256 * 1024 } as const;
export const PAYROLL_TIMEOUT_MS = 5_000;

/** An amount in the token's smallest unit, which is stored and sent as text. */
export const payAmount = z.codec(amountText, z.bigint(), { decode: BigInt, encode: String });

/** All that each worker has ever earned, by the key of its deposit. */
const totals = z.record(z.string().max(42), payAmount);

export const payrollRequest = z.object({
  contract: chainAddressText,
  /** As far as the operator has counted. Workers that are missing here earn nothing more. */
  totals,
  /** What workers of `models` may earn on this host beyond `totals`, in tasks that begin within `validMs`. */
  allowance: payAmount,
  models: z.array(uidText),
  validMs: count,
  price: payAmount,
});
export type PayrollRequest = z.output<typeof payrollRequest>;

export const payrollReply = z.object({
  /** Those that are higher than in the request. */
  totals,
  /** The pay of tasks that are being computed or checked. */
  reserved: payAmount,
  /** The deposits whose workers are connected. */
  present: z.array(chainAddressText),
});
export type PayrollReply = z.output<typeof payrollReply>;
