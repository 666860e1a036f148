/** What members sign. Anybody can pass a note on, so members need no connection to each other. */
import { z } from 'zod';
import { MAX_ROUND_VOTERS } from '../../../../../api/index.ts';
import { bytesUpTo, decodeChecked, encode, unlessMalformed } from '../../../../../lib/codec/index.ts';
import { MAX_SCALE } from '../rules/calibration.ts';
import { MAX_ROWS } from '../rules/parts.ts';
import { amount, digest, idOf, loss, stateSchema } from '../rules/state.ts';
import { TOTAL_NAMES, totalsSchema } from '../rules/test-totals.ts';
import { type Group, haveQuorum, isFollower, voterOf } from './group.ts';

/** The largest note is a proposal with the starts of all voters. */
export const MAX_NOTE_BYTES = 2 * 1024 * 1024;
/** Weights up to this size travel with their offer, which saves a round trip. */
export const MAX_ATTACHED_BYTES = 256 * 1024;

export const peerText = z.string().max(64);
const nonce = z.string().max(32);
const signer = z.object({ author: peerText, signature: bytesUpTo(64) });
const forEachVoter = <T extends z.ZodType>(item: T) => z.array(item).max(MAX_ROUND_VOTERS);

export const envelopeSchema = signer.extend({
  body: bytesUpTo(MAX_NOTE_BYTES),
  attached: bytesUpTo(MAX_ATTACHED_BYTES).exactOptional(),
});
export type Envelope = z.output<typeof envelopeSchema>;

/** A state with the votes of a quorum in one turn. With prepare votes it is a lock, and with commit votes a decision. */
export const proofSchema = z.object({ state: stateSchema, turn: amount, votes: forEachVoter(signer) });
export type Proof = z.output<typeof proofSchema>;

const inTurn = { round: amount, turn: amount };
const flag = z.literal(true).exactOptional();

const noteSchema = z.discriminatedUnion('kind', [
  /** A sign of life. See presence.ts. */
  z.object({
    kind: z.literal('presence'),
    at: amount,
    round: amount,
    votedIn: amount.exactOptional(),
    asks: nonce.exactOptional(),
    answers: forEachVoter(nonce),
    rowsAge: amount,
    isFailing: z.boolean(),
    /** With masks, from a seat for its followers. See MaskedRound. */
    attempt: nonce.exactOptional(),
  }),
  /** A Contribution. In round 0 it has only `start`. After a restart, one with a later `at` follows. */
  z.object({
    kind: z.literal('offer'),
    round: amount,
    at: amount,
    /** The id of the state that it goes on from. */
    after: digest.exactOptional(),
    start: stateSchema.exactOptional(),
    weights: digest.exactOptional(),
    rows: z.int().min(0).max(MAX_ROWS).exactOptional(),
    losses: z
      .object({ result: loss, rival: loss, scale: z.number().positive().max(MAX_SCALE).exactOptional() })
      .exactOptional(),
    rowsAge: amount.exactOptional(),
    recalls: flag,
    /** Present if the author can be a collector: the digest of its coin, and the length of its change. See collection.ts. */
    coin: digest.exactOptional(),
    changed: z.number().min(0).exactOptional(),
    /** For a follower: the seat that is to count it. */
    via: peerText.exactOptional(),
    /** For a follower with masks: the `attempt` of that seat, and the rest of its Contribution. */
    attempt: nonce.exactOptional(),
    isHarmed: flag,
    totals: totalsSchema.exactOptional(),
  }),
  /** With masks, a seat signs this in place of an offer. `start` and `after` are those of an offer, and the flags those of Declared. */
  z.object({
    kind: z.literal('masked'),
    ...inTurn,
    /** Its X25519 key of this turn. */
    key: bytesUpTo(32),
    /** The number of voters to which it has no connection. Those with the lowest are the collectors. */
    unreached: amount,
    lock: proofSchema.exactOptional(),
    start: stateSchema.exactOptional(),
    after: digest.exactOptional(),
    rowsAge: amount.exactOptional(),
    ...{ trains: flag, hasRows: flag, measures: flag, calibrates: flag, recalls: flag, isHarmed: flag },
    tests: z.array(z.enum(TOTAL_NAMES)).max(TOTAL_NAMES.length).exactOptional(),
  }),
  /** These four are explained in voting.ts. */
  z.object({ kind: z.literal('prepare'), ...inTurn, id: digest }),
  z.object({ kind: z.literal('commit'), ...inTurn, id: digest }),
  z.object({ kind: z.literal('wish'), ...inTurn }),
  z.object({
    kind: z.literal('proposal'),
    ...inTurn,
    offers: forEachVoter(envelopeSchema),
    lock: proofSchema.exactOptional(),
  }),
]);
export type Note<Kind = string> = Extract<z.output<typeof noteSchema>, { kind: Kind }>;

/** A note whose signature is checked. */
export type Signed<Kind = string> = Note<Kind> & { readonly author: string; readonly envelope: Envelope };

export interface Keys {
  readonly self: string;
  sign(bytes: Uint8Array): Uint8Array;
  verify(author: string, bytes: Uint8Array, signature: Uint8Array): boolean;
}

/** Tells peers that a note is here already. */
export const tagOf = ({ author, signature }: Envelope): string =>
  `${author.slice(-8)}${Buffer.from(signature.subarray(0, 9)).toString('base64')}`;

/** Signs and checks the notes of one group. */
export class Notary {
  readonly #group: Group;
  readonly #keys: Keys;
  readonly #prefix: Uint8Array;

  constructor(group: Group, keys: Keys) {
    this.#group = group;
    this.#keys = keys;
    this.#prefix = Buffer.from(`murmuration common round 1\n${group.id}\n`);
  }

  sign(note: Note, attached?: Uint8Array): Signed {
    const [author, body] = [this.#keys.self, encode(note)];
    const signature = this.#keys.sign(Buffer.concat([this.#prefix, body]));
    return { ...note, author, envelope: { author, body, signature, ...(attached && { attached }) } };
  }

  /** Undefined unless it is a valid note that its author may sign. */
  open(envelope: Envelope): Signed | undefined {
    const { author, body } = envelope;
    const isVoter = voterOf(this.#group, author) !== undefined;
    if (!(isVoter || isFollower(this.#group, author)) || !this.#isSigned(envelope)) return undefined;
    const note = unlessMalformed(() => decodeChecked(body, noteSchema, { what: 'a note', maxBytes: MAX_NOTE_BYTES }));
    // Proofs have only the signatures of votes. A vote with a further field would make them invalid.
    if (note === undefined || Buffer.compare(encode(note), body) !== 0) return undefined;
    return isVoter || note.kind === 'offer' || note.kind === 'presence' ? { ...note, author, envelope } : undefined;
  }

  proves({ state, turn, votes }: Proof, kind: 'prepare' | 'commit'): boolean {
    const body = encode({ kind, round: state.round - 1, turn, id: idOf(state) } satisfies Note);
    return haveQuorum(this.#group, (peer) => {
      const vote = votes.find(({ author }) => author === peer);
      return vote !== undefined && this.#isSigned({ ...vote, body });
    });
  }

  /** Whether a quorum has prepared a result of the round of a note, in an earlier turn. */
  provesLock(lock: Proof, { round, turn }: Pick<Note<'wish'>, 'round' | 'turn'>): boolean {
    return lock.state.round === round + 1 && lock.turn < turn && this.proves(lock, 'prepare');
  }

  #isSigned({ author, body, signature }: Envelope): boolean {
    return this.#keys.verify(author, Buffer.concat([this.#prefix, body]), signature);
  }
}
