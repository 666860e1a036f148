/** What a member keeps on its volume besides weights. Format version 1. */
import { z } from 'zod';
import { decodeChecked, encode, unlessMalformed } from '../../../../../lib/codec/index.ts';
import { MAX_NOTE_BYTES } from '../../../../../network/membership/index.ts';
import { amount, digest, digestsOf, stateSchema } from '../rules/state.ts';
import { NO_CIRCLE } from './group.ts';
import { type Origin, originSchema, proofSchema } from './notes.ts';

const recordSchema = z.object({
  v: z.literal(1),
  /** The digest of spec, data and tensors. The state outlasts a change of the group, but not of the run. */
  run: digest,
  group: digest,
  /** See GroupName. */
  circle: digest.exactOptional(),
  state: stateSchema,
  /** Until round 0 is decided: the decision that the state is from. */
  origin: originSchema.exactOptional(),
  /** The commits of the state. Absent before round 0 is decided. */
  decided: proofSchema.omit({ state: true }).exactOptional(),
  promises: z
    .object({
      turn: amount,
      wish: amount,
      prepared: proofSchema.omit({ votes: true }).exactOptional(),
      lock: proofSchema.exactOptional(),
    })
    .exactOptional(),
  /** The weights of the state are the own first ones, which have never been settled. */
  isOwn: z.literal(true).exactOptional(),
  /** See MaskedRound.rows. */
  rows: amount.exactOptional(),
  /** See newcomer.ts, and with masks MaskedRound.isSure. */
  isSure: z.boolean(),
});
export type StoredRecord = Omit<z.output<typeof recordSchema>, 'v'>;
export type MemberRecord = Omit<StoredRecord, 'run' | 'group' | 'circle'>;

/** What proves the state of a record to a later group. */
export const originOf = ({ run, circle = NO_CIRCLE, state, decided, origin }: StoredRecord): Origin | undefined =>
  decided === undefined ? origin : { ...decided, state, run, circle };

export const encodeRecord = (record: StoredRecord): Uint8Array => encode({ ...record, v: 1 });

/** Undefined if it is damaged. */
export const decodeRecord = (bytes: Uint8Array): StoredRecord | undefined =>
  unlessMalformed(() => decodeChecked(bytes, recordSchema, { what: 'a record of rounds', maxBytes: MAX_NOTE_BYTES }));

/** The weights that must be on the volume before the record is. */
export const digestsInRecord = ({ state, promises }: MemberRecord): readonly string[] => [
  ...new Set([state, promises?.prepared?.state, promises?.lock?.state].flatMap(digestsOf)),
];
