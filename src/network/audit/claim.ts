import { z } from 'zod';
import { cidText, count, digestText } from '../membership/index.ts';

/** What an update depends on, besides its start state. Only validators with equal terms can repeat each other's updates. Digests are in hex. */
export interface AuditTerms {
  /** Version of the exact arithmetic. */
  readonly arithmetic: number;
  readonly spec: string;
  /** Of the data file. */
  readonly data: string;
  /** Of the prepared rows, labels, scaling and split that feed steps. */
  readonly rows: string;
  /** CID of the pretrained base. */
  readonly base?: string;
}

/** A validator's statement that it has computed one update. Digests have 256 bits, in hex. */
export interface Claim {
  /** Number of the update in its run. It selects the rows. */
  readonly counter: number;
  /** Age of the weights before the update. */
  readonly age: number;
  readonly steps: number;
  readonly partition: { readonly index: number; readonly of: number };
  /** Of the weights and the optimizer's state before the update. */
  readonly start: string;
  readonly end: string;
  /** The message that was made of the result, and what is needed to encode it again. */
  readonly frame?: {
    readonly digest: string;
    readonly age: number;
    readonly part?: { readonly index: number; readonly of: number };
  };
}

const oneOfSeveral = z
  .strictObject({ index: count, of: count.max(65_536) })
  .refine(({ index, of }) => index < of, 'index is not below of');

// Strict, since a field that is dropped would change what was signed.
export const auditTermsSchema = z.strictObject({
  arithmetic: count,
  spec: digestText,
  data: digestText,
  rows: digestText,
  base: cidText.exactOptional(),
});

export const claimSchema = z.strictObject({
  counter: count,
  age: count,
  steps: count.min(1),
  partition: oneOfSeveral,
  start: digestText,
  end: digestText,
  frame: z.strictObject({ digest: digestText, age: count, part: oneOfSeveral.exactOptional() }).exactOptional(),
});

/** The first of the terms in which two validators differ; undefined if they can repeat each other's updates. */
export function differingTerm(a: AuditTerms, b: AuditTerms): keyof AuditTerms | undefined {
  return (['arithmetic', 'spec', 'base', 'data', 'rows'] as const).find((term) => a[term] !== b[term]);
}
