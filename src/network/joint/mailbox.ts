import { z } from 'zod';
import { bytesUpTo, decodeChecked, encodeChecked } from '../../lib/codec/index.ts';
import { MAX_OWNERS } from '../membership/index.ts';

/**
 * Seats carry agreements between operators, without reading them: `{v, record}` in, `{v, records}` back. An operator sends its record to
 * its own seat and gets those of the other owners. A seat sends its operator's record to a foreign seat and gets that of the other operator.
 */
export const AGREEMENTS_PROTOCOL = '/murmuration/agreements/1.0.0';

const kib = 1024;
/** The limit of a file of agreements. */
const MAX_RECORD_BYTES = 512 * kib;
/** A reply has at most one record of each owner. */
export const MAX_MAIL_RECORDS = MAX_OWNERS;
export const MAX_MAIL_REQUEST_BYTES = MAX_RECORD_BYTES + kib;
export const MAIL_TIMEOUT_MS = 20_000;

const record = bytesUpTo(MAX_RECORD_BYTES);
const request = z.object({ v: z.literal(1), record });
const reply = z.object({ v: z.literal(1), records: z.array(record).max(MAX_MAIL_RECORDS) });
const requestLimit = { what: 'a record of agreements', maxBytes: MAX_MAIL_REQUEST_BYTES };
const replyLimit = { what: 'records of agreements', maxBytes: MAX_MAIL_RECORDS * MAX_MAIL_REQUEST_BYTES };

/** The record of a request; empty if the sender has none. @throws MalformedError */
export const decodeMail = (bytes: Uint8Array): Uint8Array => decodeChecked(bytes, request, requestLimit).record;

/** @throws MalformedError */
export const encodeMailReply = (records: readonly Uint8Array[]): Uint8Array =>
  encodeChecked({ v: 1, records }, reply, replyLimit);

/** The part of an overlay that sends requests. */
export interface MailCarrier {
  request(
    peer: string,
    protocol: string,
    bytes: Uint8Array,
    options: { readonly timeoutMs: number; readonly maxReplyBytes: number; readonly signal?: AbortSignal },
  ): Promise<Uint8Array>;
}

/**
 * Sends a record to a seat, and returns the records of its reply.
 * @throws RequestError, MalformedError
 */
export async function exchangeMail(
  overlay: MailCarrier,
  seat: string,
  sent: Uint8Array,
  {
    maxRecords = MAX_MAIL_RECORDS,
    signal,
  }: { readonly maxRecords?: number; readonly signal?: AbortSignal | undefined },
): Promise<readonly Uint8Array[]> {
  const bytes = encodeChecked({ v: 1, record: sent }, request, requestLimit);
  const options = { timeoutMs: MAIL_TIMEOUT_MS, maxReplyBytes: maxRecords * MAX_MAIL_REQUEST_BYTES };
  const answer = await overlay.request(seat, AGREEMENTS_PROTOCOL, bytes, { ...options, ...(signal && { signal }) });
  return decodeChecked(answer, reply, replyLimit).records.slice(0, maxRecords);
}

/**
 * Gives the operator's record to one of its seats, and returns what that seat has got from other owners. Nothing in these texts is checked.
 * Seats keep their mail in memory and do not share it, so call this for each seat whose `Report.mail` has changed, and for all after a
 * change of the record.
 * @throws RequestError, MalformedError
 */
export async function exchangeAgreements(
  overlay: MailCarrier,
  seatPeerId: string,
  text: string,
  signal?: AbortSignal,
): Promise<string[]> {
  const records = await exchangeMail(overlay, seatPeerId, new TextEncoder().encode(text), { signal });
  return records.map((bytes) => new TextDecoder().decode(bytes));
}
