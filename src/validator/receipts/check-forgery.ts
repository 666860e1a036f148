import { isUtf8 } from 'node:buffer';
import type { ModelServer } from '../../ml/serving/index.ts';
import {
  bodyDigest,
  type Check,
  type ForgedAnswer,
  MAX_RECEIPT_INPUT_BYTES,
  repetitionOf,
  verifyReceipt,
} from '../../network/audit/index.ts';

/**
 * Computes the answer of a receipt again, twice, and compares the digests.
 *
 * It is an ordinary call for a receipt, with the limits of any request on size, rows and tokens, and with a deadline. Only versions that
 * this validator knows to be certified are loaded. Whatever it would not sign itself is undecided.
 */
export const forgeryCheck =
  (server: Pick<ModelServer, 'answerAlone'>): Check<ForgedAnswer> =>
  async ({ receipt: signed, input }, signal) => {
    if (input.byteLength > MAX_RECEIPT_INPUT_BYTES || !verifyReceipt(signed, { input })) return 'refuted';
    const { model, version: cid, verb, output } = signed.receipt;
    const repetition = repetitionOf(signed.receipt);
    if (repetition === undefined || !isUtf8(input)) return 'undecided';
    const body = Buffer.from(input).toString();
    const own = await server.answerAlone(model, { verb, cid, body, needsReceipt: true, ...repetition, signal });
    // The own receipt shows that both copies have answered this very question.
    const repeated = own?.receipt?.receipt;
    if (own === undefined || repeated?.version !== cid || repeated.input !== signed.receipt.input) return 'undecided';
    if (repeated.output !== bodyDigest(own.body)) return 'undecided';
    return repeated.output === output ? 'refuted' : 'proven';
  };
