import { z } from 'zod';
import { bytesUpTo, decodeChecked, encode } from '../../lib/codec/index.ts';
import type { CertifiedStatement } from '../chain/index.ts';
import { STATEMENT_PERIODS } from '../chain/index.ts';
import { decodeCertified, encodeCertified, MAX_STATEMENT_BYTES } from './statement-schemas.ts';

/** Asks a validator for its certified statements: nothing in, `{v, statements: [bytes]}` back. */
export const STATEMENTS_PROTOCOL = '/murmuration/statements/1.0.0';
export const STATEMENTS_TIMEOUT_MS = 20_000;

const REPLY = { what: 'statements', maxBytes: STATEMENT_PERIODS * MAX_STATEMENT_BYTES + 1024 } as const;
const replySchema = z.object({
  v: z.literal(1),
  statements: z.array(bytesUpTo(MAX_STATEMENT_BYTES)).max(STATEMENT_PERIODS),
});

/** The part of an overlay that sends requests. */
export interface Requester {
  request(
    peer: string,
    protocol: string,
    bytes: Uint8Array,
    options: { readonly timeoutMs: number; readonly maxReplyBytes: number; readonly signal?: AbortSignal },
  ): Promise<Uint8Array>;
}

/**
 * The newest certified statements of a validator, oldest first. Each repeats what the earlier ones say, unless those had arrived. The
 * signatures are not checked: the contract does that.
 * @throws RequestError, MalformedError
 */
export async function fetchStatements(
  overlay: Requester,
  peerId: string,
  signal?: AbortSignal,
): Promise<CertifiedStatement[]> {
  const limits = { timeoutMs: STATEMENTS_TIMEOUT_MS, maxReplyBytes: REPLY.maxBytes, ...(signal && { signal }) };
  const reply = await overlay.request(peerId, STATEMENTS_PROTOCOL, new Uint8Array(), limits);
  const statements = decodeChecked(reply, replySchema, REPLY).statements.map(decodeCertified);
  return statements.sort((a, b) => a.statement.period - b.statement.period);
}

/** The reply of {@link STATEMENTS_PROTOCOL}. @param statements oldest first */
export const encodeStatements = (statements: readonly CertifiedStatement[]): Uint8Array =>
  encode({ v: 1, statements: statements.slice(-STATEMENT_PERIODS).map(encodeCertified) });
