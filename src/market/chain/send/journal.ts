import { z } from 'zod';
import { jsonIfValid } from '../../../lib/codec/index.ts';
import { addressSchema, hashSchema } from '../schemas.ts';

const amount = z
  .string()
  .regex(/^\d{1,78}$/)
  .transform((text) => BigInt(text));

const spending = z.object({ contract: z.enum(['stakes', 'jobs', 'storage']).or(addressSchema), amount });

/**
 * A nonce that is in use. The data of its call is not recorded, since a statement can be large. After a restart, the caller asks for the
 * call again, or the nonce is used up by an empty transaction.
 */
const entrySchema = z.object({
  /** Of the call; empty for a nonce that only has to be used up. */
  id: z.string().max(256),
  nonce: z.number().int().nonnegative(),
  /** Of its newest transactions. At most one of them can be mined. */
  hashes: z.array(hashSchema).max(16),
  gas: amount,
  maxFee: amount,
  tip: amount,
  /** When its fees were chosen: wall clock in ms, and the latest block. */
  sentAt: z.number(),
  sentIn: z.number(),
  spends: spending.optional(),
});
export type Entry = Readonly<z.infer<typeof entrySchema>>;

/** Release 0.3.0 takes a journal with an address in `spends` for damaged. So that is stored as `spendsAt`, which it ignores. */
const toStored = ({ spends, ...entry }: Entry): object => ({
  ...entry,
  [spends?.contract.startsWith('0x') ? 'spendsAt' : 'spends']: spends,
});
const storedSchema = entrySchema
  .extend({ spendsAt: spending.optional() })
  .transform(({ spendsAt, ...entry }): Entry => (spendsAt ? { ...entry, spends: spendsAt } : entry));

const journalSchema = z.object({ v: z.literal(1), of: z.string(), entries: z.array(storedSchema).max(1024) });

/** @param of names chain, deployment and account */
export const writeJournal = (of: string, entries: readonly Entry[]): string =>
  JSON.stringify({ v: 1, of, entries: entries.map(toStored) }, (_, value) =>
    typeof value === 'bigint' ? `${value}` : value,
  );

/** A journal that is damaged or belongs to another account counts as empty. That is safe, since each call is first tried on the chain. */
export function readJournal(of: string, text: string | undefined): readonly Entry[] {
  const journal = jsonIfValid(text, journalSchema);
  return journal?.of === of ? journal.entries : [];
}
