import { z } from 'zod';
import { decodeChecked, encode } from '../../lib/codec/index.ts';
import {
  chainAddressText,
  count,
  identitySignature,
  MAX_CHARTER_JOBS,
  MAX_CHARTER_KEYS,
  stakeKeyText,
} from '../../network/membership/index.ts';
import type { Accounts, CertifiedStatement, Hex, Statement } from '../chain/index.ts';

/** In CBOR. What fits into a transaction is smaller. */
export const MAX_STATEMENT_BYTES = 512 * 1024;
/** The most periods that a job can have. */
export const MAX_PERIODS = 1000;

export const wordText = z.custom<Hex>(
  (text) => typeof text === 'string' && /^0x[0-9a-f]{64}$/.test(text),
  'is not 32 bytes of hex in lower case',
);
export const perKey = <T extends z.ZodType>(item: T) => z.array(item).max(MAX_CHARTER_KEYS).readonly();
/** Fits into a `uint128`. */
const amount = z
  .string()
  .regex(/^(0|[1-9][0-9]{0,37})$/, 'is not a whole amount')
  .transform(BigInt);

export const memberSchema = z.object({ key: chainAddressText, limit: count.max(2 ** 40 - 1) });

export const statementSchema: z.ZodType<Statement> = z.object({
  period: count,
  members: perKey(memberSchema),
  verdicts: perKey(
    z.object({ key: chainAddressText, offence: z.enum(['FalseClaim', 'ForgedAnswer']), evidence: wordText }),
  ),
  accounts: wordText,
});

export const accountsSchema: z.ZodType<Accounts> = z.object({
  reports: z
    .array(
      z.object({
        job: count,
        work: z.array(count).max(MAX_PERIODS + 16),
        pays: perKey(z.object({ key: chainAddressText, amount })),
        abandoned: perKey(chainAddressText),
        isDone: z.boolean(),
      }),
    )
    .max(MAX_CHARTER_JOBS),
  versions: z
    .array(
      z.object({
        job: count,
        model: wordText,
        height: count,
        version: wordText,
        parent: wordText,
        spec: wordText,
        data: wordText,
        pieceRoot: wordText,
        pieces: count.max(2 ** 32 - 1),
      }),
    )
    .max(MAX_CHARTER_JOBS),
});

const certifiedSchema: z.ZodType<CertifiedStatement> = z.object({
  statement: statementSchema,
  accounts: accountsSchema,
  votingSet: wordText,
  signatures: perKey(z.object({ stakeKey: stakeKeyText, signature: identitySignature })),
});

/** Amounts can exceed the integers of CBOR, so they are sent as text. */
export const accountsForWire = ({ reports, versions }: Accounts): unknown => ({
  reports: reports.map((report) => ({
    ...report,
    pays: report.pays.map(({ key, amount }) => ({ key, amount: amount.toString() })),
  })),
  versions,
});

export const encodeCertified = (certified: CertifiedStatement): Uint8Array =>
  encode({ ...certified, accounts: accountsForWire(certified.accounts) });

/** It does not check the signatures. @throws MalformedError */
export const decodeCertified = (bytes: Uint8Array): CertifiedStatement =>
  decodeChecked(bytes, certifiedSchema, { what: 'a statement', maxBytes: MAX_STATEMENT_BYTES });
