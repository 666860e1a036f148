import { z } from 'zod';
import { cut } from '../../lib/base/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import { MAX_OWNERS, peerIdText } from '../membership/index.ts';
import {
  type Agreement,
  agreementBytes,
  agreementSchema,
  type Card,
  canonicalJson,
  cardSchema,
  type SignedAgreement,
} from './agreement.ts';

/** Size of a list of agreements as text. It fits into a ConfigMap, and into the spec of a Network. */
export const MAX_AGREEMENTS_BYTES = 512 * 1024;
/** What is left of that for the entries of the list. */
export const MAX_ENTRIES_BYTES = MAX_AGREEMENTS_BYTES - 64;
const MAX_CARD_BYTES = 16 * 1024;
/** An authority and its signature as JSON, and the JSON around an agreement. */
const SIGNATURE_BYTES = 186;
const FRAME_BYTES = 32;

const signatures = z
  .record(peerIdText, z.string().regex(/^[0-9a-f]{128}$/, 'is not a signature of 128 hex digits'))
  .refine((all) => Object.keys(all).length <= 2 * MAX_OWNERS, 'has too many signatures');
const entry = z.strictObject({ agreement: agreementSchema, signatures });
/** A file of agreements can have further fields. Pass its entries to `checkEntries`. */
export const agreementsFileSchema = z.object({ agreements: z.array(z.unknown()).max(2048) });

/**
 * Reads a file of agreements; an empty text has none. Signatures are not checked: `mergeAgreements` does that.
 * @throws MalformedError
 */
export function decodeAgreements(text: string): SignedAgreement[] {
  const what = 'a file of agreements';
  if (text.trim() === '') return [];
  return checkEntries(decodeJson(text, agreementsFileSchema, what, MAX_AGREEMENTS_BYTES).agreements);
}

/** @throws MalformedError */
export const checkEntries = (entries: readonly unknown[]): SignedAgreement[] =>
  entries.map((one) => checked(one, entry, 'an agreement'));

/**
 * Writes agreements as JSON, one in each line. Equal lists give equal texts.
 * @throws MalformedError if the text is too long, which that of a merged list never is
 */
export function encodeAgreements(list: readonly SignedAgreement[]): string {
  const lines = list.map(({ agreement, signatures }) => canonicalJson({ agreement, signatures }));
  const text = `{"agreements":[\n${lines.join(',\n')}\n]}\n`;
  assertFits(text, 'a file of agreements', MAX_AGREEMENTS_BYTES);
  return text;
}

/** The room that an agreement takes in a file, once everybody has signed it who can. */
export function roomFor(agreement: Agreement, predecessor: Agreement | undefined): number {
  const signers = new Set([...agreement.owners, ...(predecessor?.owners ?? [])].map(({ authority }) => authority));
  return agreementBytes(agreement) + signers.size * SIGNATURE_BYTES + FRAME_BYTES;
}

/** Checks an agreement that was made here. @throws MalformedError */
export const checkAgreement = (agreement: unknown): Agreement => checked(agreement, agreementSchema, 'an agreement');

/** @throws MalformedError */
export const decodeCard = (text: string): Card => decodeJson(text, cardSchema, 'a card', MAX_CARD_BYTES);

/** Reads a file of another owner. The message quotes nothing that is not safe to print. @throws MalformedError */
export const decodeJson = <T>(text: string, schema: z.ZodType<T>, what: string, maxBytes: number): T =>
  checked(jsonOf(text, what, maxBytes), schema, what);

function assertFits(text: string, what: string, maxBytes: number): void {
  const bytes = Buffer.byteLength(text);
  if (bytes > maxBytes) throw new MalformedError(what, `${bytes} bytes, at most ${maxBytes} are allowed`);
}

function jsonOf(text: string, what: string, maxBytes: number): unknown {
  assertFits(text, what, maxBytes);
  try {
    return JSON.parse(text);
  } catch {
    // The parser's message quotes the text.
    throw new MalformedError(what, 'it is not JSON');
  }
}

function checked<T>(value: unknown, schema: z.ZodType<T>, what: string): T {
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  const where = issue?.path.length ? `${issue.path.map(String).join('.')}: ` : '';
  throw new MalformedError(what, printable(`${where}${issue?.message}`.slice(0, 300)));
}

/** Text of another owner for a terminal or a log: control characters, and those that reorder or hide text, are shown as escapes. */
export const printable = (text: string): string =>
  text.replace(/[\p{C}\p{Zl}\p{Zp}]/gu, (character) => `\\u{${character.codePointAt(0)?.toString(16)}}`);

/** Text of a stranger, such as from a chain, safe to print and of limited length. */
export const shown = (text: string, width = 200): string => cut(printable(text.slice(0, width + 1)), width);
