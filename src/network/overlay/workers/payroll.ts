/** How the operator tells a host what enlisted workers may earn, and learns what they have earned. See ADR 90. */

import { z } from 'zod';
import { encode } from '../../../lib/codec/index.ts';
import { amountText, chainAddressText, count, uidText } from '../../membership/index.ts';
import { type Codec, cborCodec, declareProtocol, only } from '../../protocol/index.ts';

/** An amount in the token's smallest unit, which is stored and sent as text. */
export const payAmount = z.codec(amountText, z.bigint(), { decode: BigInt, encode: String });

/** All that each worker has ever earned, by the key of its deposit. */
const totals = z.record(z.string().max(42), payAmount);

const payrollRequest = z.object({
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

const payrollReply = z.object({
  /** Those that are higher than in the request. */
  totals,
  /** The pay of tasks that are being computed or checked. */
  reserved: payAmount,
  /** The deposits whose workers are connected. */
  present: z.array(chainAddressText),
});
export type PayrollReply = z.output<typeof payrollReply>;

/** The schemas also turn amounts into text when a message is encoded. */
function payrollCodec<Schema extends z.ZodType>(schema: Schema): Codec<z.output<Schema>> {
  const codec = cborCodec(schema, { what: 'the pay of workers', maxBytes: 256 * 1024 });
  return { ...codec, encode: (message) => encode(schema.encode(message)) };
}

export const PAYROLL_PROTOCOL = declareProtocol({
  id: '/murmuration/payroll/1.0.0',
  callers: only(['operator'], 'only the operator may set the pay of workers'),
  request: payrollCodec(payrollRequest),
  reply: payrollCodec(payrollReply),
  timeoutMs: 5_000,
  maxConcurrentPerPeer: 2,
});
