import type { Draft } from './facts.ts';

/** Nodes relay no transaction of more than 128 KiB. The rest is left for its envelope. */
export const MAX_CALL_BYTES = 127 * 1024;

const WORD_BYTES = 32;
/** The selector, offsets, lengths and digests. */
const FIXED_WORDS = 17;

/** The size of the call `Jobs.settle`, if so many keys sign. */
export function callBytes({ members, verdicts, reports, versions }: Draft, signers: number): number {
  const reported = reports.reduce(
    (sum, { work, pays, abandoned }) => sum + 9 + work.length + 2 * pays.length + abandoned.length,
    0,
  );
  const listed = 2 * signers + 2 * members.length + 3 * verdicts.length + 9 * versions.length;
  return WORD_BYTES * (FIXED_WORDS + listed + reported);
}
