import { z } from 'zod';
import { bytesUpTo } from '../../lib/codec/index.ts';
import {
  ask,
  cborCodec,
  declareProtocol,
  mapCodec,
  NO_REQUEST,
  only,
  type Requester,
  versioned,
} from '../../network/protocol/index.ts';
import type { CertifiedStatement } from '../chain/index.ts';
import { STATEMENT_PERIODS } from '../chain/index.ts';
import { decodeCertified, encodeCertified, MAX_STATEMENT_BYTES } from './statement-schemas.ts';

const REPLY = { what: 'statements', maxBytes: STATEMENT_PERIODS * MAX_STATEMENT_BYTES + 1024 } as const;
const replySchema = z.object({
  v: z.literal(1),
  statements: z.array(bytesUpTo(MAX_STATEMENT_BYTES)).max(STATEMENT_PERIODS),
});

/** Asks a validator for its certified statements. The handler gives them oldest first, and the newest ones are sent. */
export const STATEMENTS_PROTOCOL = declareProtocol({
  id: '/murmuration/statements/1.0.0',
  callers: only(['validator', 'server', 'operator'], 'users may not ask for statements'),
  request: NO_REQUEST,
  reply: mapCodec(
    versioned(cborCodec(replySchema, REPLY)),
    (statements: readonly CertifiedStatement[]) => ({
      statements: statements.slice(-STATEMENT_PERIODS).map(encodeCertified),
    }),
    ({ statements }): readonly CertifiedStatement[] => statements.map(decodeCertified),
  ),
  timeoutMs: 20_000,
  maxConcurrentPerPeer: 2,
});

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
  const statements = await ask(overlay, peerId, STATEMENTS_PROTOCOL, undefined, { signal });
  return statements.toSorted((a, b) => a.statement.period - b.statement.period);
}
