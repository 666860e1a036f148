import { z } from 'zod';
import { bytesUpTo } from '../../lib/codec/index.ts';
import { MAX_OWNERS } from '../membership/index.ts';
import { ask, checkedCborCodec, declareProtocol, only, type Requester, versioned } from '../protocol/index.ts';

const kib = 1024;
/** The limit of a file of agreements. */
const MAX_RECORD_BYTES = 512 * kib;
/** A reply has at most one record of each owner. */
const MAX_MAIL_RECORDS = MAX_OWNERS;
const MAX_MAIL_REQUEST_BYTES = MAX_RECORD_BYTES + kib;

const record = bytesUpTo(MAX_RECORD_BYTES);
const request = z.object({ v: z.literal(1), record });
const reply = z.object({ v: z.literal(1), records: z.array(record).max(MAX_MAIL_RECORDS) });
const requestLimit = { what: 'a record of agreements', maxBytes: MAX_MAIL_REQUEST_BYTES };
const replyLimit = { what: 'records of agreements', maxBytes: MAX_MAIL_RECORDS * MAX_MAIL_REQUEST_BYTES };

/**
 * Seats carry agreements between operators, without reading them. An operator sends its record to its own seat and gets those of the other
 * owners. A seat sends its operator's record to a foreign seat and gets that of the other operator. A sender without a record sends no bytes.
 */
export const AGREEMENTS_PROTOCOL = declareProtocol({
  id: '/murmuration/agreements/1.0.0',
  callers: {
    ...only(['operator', 'seat'], 'only the operator and seats of other owners may send agreements'),
    isCheckedLast: true,
  },
  request: versioned(checkedCborCodec(request, requestLimit)),
  reply: versioned(checkedCborCodec(reply, replyLimit)),
  timeoutMs: 20_000,
  maxConcurrentPerPeer: 2,
});

/**
 * Sends a record to a seat, and returns the records of its reply.
 * @throws RequestError, MalformedError
 */
export async function exchangeMail(
  overlay: Requester,
  seat: string,
  sent: Uint8Array,
  {
    maxRecords = MAX_MAIL_RECORDS,
    signal,
  }: { readonly maxRecords?: number; readonly signal?: AbortSignal | undefined },
): Promise<readonly Uint8Array[]> {
  const options = { maxReplyBytes: maxRecords * MAX_MAIL_REQUEST_BYTES, signal };
  const { records } = await ask(overlay, seat, AGREEMENTS_PROTOCOL, { record: sent }, options);
  return records.slice(0, maxRecords);
}

/**
 * Gives the operator's record to one of its seats, and returns what that seat has got from other owners. Nothing in these texts is checked.
 * Seats keep their mail in memory and do not share it, so call this for each seat whose `Report.mail` has changed, and for all after a
 * change of the record.
 * @throws RequestError, MalformedError
 */
export async function exchangeAgreements(
  overlay: Requester,
  seatPeerId: string,
  text: string,
  signal?: AbortSignal,
): Promise<string[]> {
  const records = await exchangeMail(overlay, seatPeerId, new TextEncoder().encode(text), { signal });
  return records.map((bytes) => new TextDecoder().decode(bytes));
}
