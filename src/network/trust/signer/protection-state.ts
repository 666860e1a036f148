import { createHash } from 'node:crypto';
import { z } from 'zod';
import { publicKeySchema, storedVersionSchema, versionFields } from '../schemas.ts';
import type { Intent } from './protection-errors.ts';
import { type SignedAges, union } from './signed-ages.ts';

/** Content of a state file. Release 0.1.0 reads it too and refuses further fields, so new data goes into the text of `owner`. */
const stateSchema = z.strictObject({
  v: z.literal(1),
  /** Who wrote it, see {@link Stamp}. */
  owner: z.string().max(64),
  /** The key that the store protects. */
  publicKey: publicKeySchema,
  /** What was signed for each model, see signed-ages.ts. Release 0.1.0 uses the latest age of each model. */
  signed: z.array(z.strictObject({ ...versionFields, version: storedVersionSchema })).max(100_000),
});
export type ProtectionState = z.infer<typeof stateSchema>;

/** The lines of a state file: the JSON and its SHA-256. */
export function encodeState(state: ProtectionState): Uint8Array {
  const line = JSON.stringify(state);
  return Buffer.from(`${line}\n${checksum(line)}\n`);
}

/** Returns the state in a file, `torn` when it is incomplete, or why it is damaged. */
export function readState(bytes: Uint8Array): ProtectionState | string {
  const text = Buffer.from(bytes).toString('utf8');
  const complete = /^([^\n]*)\n([0-9a-f]{64})\n$/.exec(text);
  if (complete === null || text.includes('\0')) return 'torn';
  const [, line = '', sum] = complete;
  if (checksum(line) !== sum) return 'its checksum is wrong';
  const parsed = stateSchema.safeParse(JSON.parse(line));
  return parsed.success ? parsed.data : (parsed.error.issues[0]?.message ?? 'its shape is wrong');
}

function checksum(line: string): string {
  return createHash('sha256').update(line).digest('hex');
}

/** When a state was written, and by whom. */
export interface Stamp {
  /** Identifies a record without gaps: it is kept when a signer continues the record of one that was shut down cleanly. */
  readonly record: string;
  /** Unix milliseconds. */
  readonly at: number;
  /** Written by a signer that has stopped, which signed nothing after it. */
  readonly stopped: boolean;
}

/** As text for `owner`: `<record> <unix ms> running|stopped`. */
export const stampText = ({ record, at, stopped }: Stamp): string =>
  `${record} ${at} ${stopped ? 'stopped' : 'running'}`;

/** undefined for a state that release 0.1.0 has written. */
export function readStamp(owner: string): Stamp | undefined {
  const [, record, at, state] = /^([0-9a-f-]{36}) (\d{1,16}) (running|stopped)$/.exec(owner) ?? [];
  return record === undefined ? undefined : { record, at: Number(at), stopped: state === 'stopped' };
}

/** A signer that starts later than this after the last one has stopped does not continue its record. */
const MAX_DOWNTIME_MS = 10 * 60_000;
/** Tolerated clock skew between two nodes. */
const MAX_CLOCK_SKEW_MS = 60_000;

/**
 * Whether a record can be continued: it ends with a recent clean shutdown. A volume that was restored from a snapshot ends with a running
 * signer, or with a stop that was long ago, so later votes may be missing in it.
 */
export const canContinue = (last: Stamp | undefined, now: number): last is Stamp =>
  last?.stopped === true && now - last.at <= MAX_DOWNTIME_MS && now - last.at >= -MAX_CLOCK_SKEW_MS;

/** Key of a model in the maps below. */
export const modelOf = ({ network, model }: Pick<Intent, 'network' | 'model'>): string =>
  JSON.stringify([network, model]);

/** The entries of a state file. */
export function entriesOf(signed: ReadonlyMap<string, SignedAges>): Intent[] {
  return [...signed].flatMap(([key, ages]) => {
    const [network, model] = JSON.parse(key) as [string, string];
    return ages.map(({ age, version }) => ({ network, model, age, version }));
  });
}

/** The votes of a store together with others, which may be of several models in any order. */
export function combined(
  signed: ReadonlyMap<string, SignedAges>,
  others: readonly Intent[],
): ReadonlyMap<string, SignedAges> {
  const next = new Map(signed);
  for (const [key, entries] of Map.groupBy(others, modelOf)) {
    const ages = entries.map(({ age, version }) => ({ age, version })).sort((a, b) => a.age - b.age);
    next.set(key, union(signed.get(key) ?? [], ages));
  }
  return next;
}
