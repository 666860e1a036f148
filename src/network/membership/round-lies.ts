/** What a seat may never sign in common rounds. Each proof can be checked without further data. See ADR 160. */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import { MAX_ROUND_VOTERS } from '../../api/index.ts';
import { bytesUpTo, decodeChecked, encode, unlessMalformed } from '../../lib/codec/index.ts';
import { identitySignature, isSignatureOf } from './identity-signature.ts';
import { namedStakeKey } from './schemas.ts';

/** The largest note is a proposal with the starts of all voters. */
export const MAX_NOTE_BYTES = 2 * 1024 * 1024;
/** Two notes, or the slices of a stripe with its base and its sum. */
export const MAX_ROUND_LIE_BYTES = 8 * 1024 * 1024;

const digest = z.string().regex(/^[0-9a-f]{64}$/);
const digestOf = (value: unknown): string => createHash('sha256').update(encode(value)).digest('hex');

/** Three digests that tell a group from all others. */
export interface GroupName {
  /** Of the network and the Model. */
  readonly model: string;
  /** Of the spec, the data and the tensors. */
  readonly run: string;
  /** Of the voters, their quorum, the number of their agreement, and their stakes. */
  readonly circle: string;
}

/** What the name of a group is made of, as far as an outsider needs it to tell whose stake a note has put at risk. */
const groupFacts = z.strictObject({
  network: z.string().max(128),
  /** Of the Model. */
  uid: z.string().max(64),
  run: digest,
  /** Of the rest of the circle. */
  terms: digest,
  /** The seats that answer for their notes. */
  stakes: z.array(z.strictObject({ peerId: z.string().max(64), stakeKey: namedStakeKey })).max(MAX_ROUND_VOTERS),
});
export type GroupFacts = z.output<typeof groupFacts>;

export const nameOfGroup = ({ network, uid, run, terms, stakes }: GroupFacts): GroupName => ({
  model: digestOf([network, uid]),
  run,
  circle: digestOf([terms, stakes]),
});

export const idOfGroup = ({ model, run, circle }: GroupName): string => digestOf([model, run, circle]);

/** The bytes that are signed for a body. */
export const signedInGroup = (id: string, body: Uint8Array): Uint8Array =>
  Buffer.concat([Buffer.from(`murmuration common round 1\n${id}\n`), body]);

const seat = groupFacts.extend({ author: z.string().max(64) });
const signedNote = z.strictObject({ body: bytesUpTo(MAX_NOTE_BYTES), signature: identitySignature });

/** Two different notes of one kind for one turn. */
export const doubleNoteSchema = z.strictObject({
  v: z.literal(1),
  reason: z.literal('DoubleNote'),
  seat,
  notes: z.tuple([signedNote, signedNote]),
});

/** A slice of a sum that does not follow from the slices that its collector has signed with it. */
export const falseSumSchema = z.strictObject({
  v: z.literal(1),
  reason: z.literal('FalseSum'),
  seat,
  sum: z.strictObject({
    base: bytesUpTo(MAX_ROUND_LIE_BYTES),
    terms: z.array(z.strictObject({ factor: z.number(), slice: bytesUpTo(MAX_ROUND_LIE_BYTES) })).max(MAX_ROUND_VOTERS),
    result: bytesUpTo(MAX_ROUND_LIE_BYTES),
    signature: identitySignature,
  }),
});

export type RoundLie = z.output<typeof doubleNoteSchema | typeof falseSumSchema>;
/** Slices of float32. The result is to be the base, plus each factor times the difference of its slice from the base. */
export type SliceSum = Omit<z.output<typeof falseSumSchema>['sum'], 'signature'>;

/** Round 0 has no `after`. A group can form again, and its members then bring other starts. */
const inTurn = z.object({
  kind: z.enum(['offer', 'masked', 'proposal', 'prepare', 'commit']),
  after: digest,
  turn: z.int().default(0),
});

/** A seat signs one note for each such text. Undefined for a note that it may sign anew. */
export function slotOf(note: unknown): string | undefined {
  const { data } = inTurn.safeParse(note);
  return data && `${data.kind} ${data.after} ${data.turn}`;
}

/** The body that a collector signs. No note has this kind. */
export function bodyOfSum({ base, terms, result }: SliceSum): Uint8Array {
  const hash = createHash('sha256');
  for (const slice of [base, ...terms.map((term) => term.slice), result]) hash.update(slice);
  return encode({ kind: 'sum', factors: terms.map(({ factor }) => factor), slices: hash.digest('hex') });
}

/** Empty for a peer that answers for nothing. */
export const stakeKeyOf = ({ seat: { stakes, author } }: RoundLie): string =>
  stakes.find(({ peerId }) => peerId === author)?.stakeKey ?? '';

export function isSignedBySeat(lie: RoundLie): boolean {
  const { author, stakes } = lie.seat;
  const id = idOfGroup(nameOfGroup(lie.seat));
  const signed = lie.reason === 'DoubleNote' ? lie.notes : [{ ...lie.sum, body: bodyOfSum(lie.sum) }];
  return (
    stakes.some(({ peerId }) => peerId === author) &&
    signed.every(({ body, signature }) => isSignatureOf(author, signedInGroup(id, body), signature))
  );
}

/** Whether no honest seat would have signed it. */
export function isLie(lie: RoundLie): boolean {
  if (lie.reason === 'FalseSum') return isFalse(lie.sum);
  const limits = { what: 'a note', maxBytes: MAX_NOTE_BYTES };
  const [a, b] = lie.notes.map(({ body }) => slotOf(unlessMalformed(() => decodeChecked(body, inTurn, limits))));
  return a !== undefined && a === b && Buffer.compare(lie.notes[0].body, lie.notes[1].body) !== 0;
}

/** The hash covers no lengths, so only equal ones cut its bytes as the collector did. Processors differ in the bits of NaN. */
function isFalse({ base, terms, result }: SliceSum): boolean {
  if (
    base.length % 4 !== 0 ||
    [result, ...terms.map(({ slice }) => slice)].some(({ length }) => length !== base.length)
  )
    return false;
  const viewOf = ({ buffer, byteOffset, length }: Uint8Array): DataView => new DataView(buffer, byteOffset, length);
  const [bases, results] = [viewOf(base), viewOf(result)];
  const changes = terms.map(({ factor, slice }) => ({ factor, view: viewOf(slice) }));
  for (let at = 0; at < base.length; at += 4) {
    const first = bases.getFloat32(at, true);
    const sum = changes.reduce((all, { factor, view }) => all + factor * (view.getFloat32(at, true) - first), first);
    if (!Number.isNaN(sum) && Math.fround(sum) !== results.getFloat32(at, true)) return true;
  }
  return false;
}
