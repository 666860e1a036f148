/** What members sign. Anybody can pass a note on, so members need no connection to each other. */

import { z } from 'zod';
import { MAX_LATE_ROUNDS, MAX_ROUND_VOTERS } from '../../../../../api/index.ts';
import { bytesUpTo, decodeChecked, encode, unlessMalformed } from '../../../../../lib/codec/index.ts';
import { MAX_TENSORS } from '../../../../../network/chunks/index.ts';
import { idOfGroup, MAX_NOTE_BYTES, signedInGroup, slotOf } from '../../../../../network/membership/index.ts';
import { noteVote, type SetVote, type SignedVote, verifyVote } from '../../../../../network/trust/index.ts';
import { MAX_SCALE } from '../rules/calibration.ts';
import { MAX_HARM } from '../rules/harm.ts';
import type { Start } from '../rules/opening.ts';
import { MAX_ROWS } from '../rules/parts.ts';
import { amount, digest, idOf, loss, stateSchema } from '../rules/state.ts';
import { TOTAL_NAMES, totalsSchema } from '../rules/test-totals.ts';
import { type Group, haveQuorum, isFollower, NO_CIRCLE, voterOf } from './group.ts';

/** Weights up to this size travel with their offer, which saves a round trip. */
export const MAX_ATTACHED_BYTES = 256 * 1024;

export const peerText = z.string().max(64);
const nonce = z.string().max(32);
const signer = z.object({ author: peerText, signature: bytesUpTo(64) });
const forEachVoter = <T extends z.ZodType>(item: T) => z.array(item).max(MAX_ROUND_VOTERS);

export const envelopeSchema = signer.extend({
  body: bytesUpTo(MAX_NOTE_BYTES),
  attached: bytesUpTo(MAX_ATTACHED_BYTES).exactOptional(),
  /** On a chain: the stake key's signature of the note as a vote. */
  staked: bytesUpTo(64).exactOptional(),
});
export type Envelope = z.output<typeof envelopeSchema>;

/** A state with the votes of a quorum in one turn. With prepare votes it is a lock, and with commit votes a decision. */
export const proofSchema = z.object({ state: stateSchema, turn: amount, votes: forEachVoter(signer) });
export type Proof = z.output<typeof proofSchema>;

/** A decision of an earlier group of the same Model, with the rest of the name of that group. It proves a start. */
export const originSchema = proofSchema.extend({ run: digest, circle: digest });
export type Origin = z.output<typeof originSchema>;

const inTurn = { round: amount, turn: amount };
/** The id of the state that the round goes on from. Round 0 has none. */
const after = digest.exactOptional();
const flag = z.literal(true).exactOptional();
/** For `spent`, see spent-steps.ts. */
const told = { rowsAge: amount.exactOptional(), spent: amount.exactOptional() };
/** What a member says with its work, besides its results. */
export type Told = Pick<Note<'offer'>, keyof typeof told>;

const noteSchema = z.discriminatedUnion('kind', [
  /** A sign of life. See presence.ts. */
  z.object({
    kind: z.literal('presence'),
    at: amount,
    round: amount,
    votedIn: amount.exactOptional(),
    /** These two are of what it has saved in that round. */
    wish: amount.exactOptional(),
    isLocked: flag,
    asks: nonce.exactOptional(),
    answers: forEachVoter(nonce),
    rowsAge: amount,
    isFailing: z.boolean(),
    /** With masks, from a seat for its followers. See MaskedRound. */
    attempt: nonce.exactOptional(),
  }),
  /** A Contribution. In round 0 it has only `start` and `origin`. After a restart, one with a later `at` follows. */
  z.object({
    kind: z.literal('offer'),
    round: amount,
    at: amount,
    after,
    /** Present if its author may have signed another in an earlier turn. */
    turn: amount.exactOptional(),
    start: stateSchema.exactOptional(),
    origin: originSchema.exactOptional(),
    /** With few bits, that of the packed change. */
    weights: digest.exactOptional(),
    rows: z.int().min(0).max(MAX_ROWS).exactOptional(),
    types: z.string().max(MAX_TENSORS).exactOptional(),
    late: z.int().min(1).max(MAX_LATE_ROUNDS).exactOptional(),
    losses: z
      .object({ result: loss, rival: loss, scale: z.number().positive().max(MAX_SCALE).exactOptional() })
      .exactOptional(),
    verdicts: forEachVoter(
      z.object({ name: z.string().max(253), harm: z.int().min(-MAX_HARM).max(MAX_HARM) }),
    ).exactOptional(),
    goesOn: flag,
    ...told,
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
  /** With masks, a seat signs this in place of an offer. `start`, `origin` and `after` are those of an offer, and the flags those of Declared. */
  z.object({
    kind: z.literal('masked'),
    ...inTurn,
    /** Its X25519 key of this turn. */
    key: bytesUpTo(32),
    /** The number of voters to which it has no connection. Those with the lowest are the collectors. */
    unreached: amount,
    /** No owner may be left out of this turn. See MaskedRound.isSure. */
    needsAll: flag,
    lock: proofSchema.exactOptional(),
    start: stateSchema.exactOptional(),
    origin: originSchema.exactOptional(),
    after,
    ...told,
    ...{ trains: flag, hasRows: flag, measures: flag, calibrates: flag },
    tests: z.array(z.enum(TOTAL_NAMES)).max(TOTAL_NAMES.length).exactOptional(),
  }),
  /** These four are explained in voting.ts. */
  z.object({ kind: z.literal('prepare'), ...inTurn, after, id: digest }),
  z.object({ kind: z.literal('commit'), ...inTurn, after, id: digest }),
  z.object({ kind: z.literal('wish'), ...inTurn, lock: proofSchema.exactOptional() }),
  z.object({
    kind: z.literal('proposal'),
    ...inTurn,
    after,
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
  /** With the stake key, for groups on a chain. Undefined if it is aborted, or if the key will never sign that. */
  signVote?(vote: SetVote, signal: AbortSignal): Promise<Uint8Array | undefined>;
}

/** Tells peers that a note is here already. */
export const tagOf = ({ author, signature }: Envelope): string =>
  `${author.slice(-8)}${Buffer.from(signature.subarray(0, 9)).toString('base64')}`;

export const voteFor = <Kind extends 'prepare' | 'commit'>(kind: Kind, { state, turn }: Omit<Proof, 'votes'>) => ({
  ...{ kind, round: state.round - 1, turn, id: idOf(state) },
  ...(state.after && { after: state.after }),
});

/** Signs and checks the notes of one group. */
export class Notary {
  readonly #group: Group;
  readonly #keys: Keys;

  constructor(group: Group, keys: Keys) {
    this.#group = group;
    this.#keys = keys;
  }

  sign(note: Note, attached?: Uint8Array): Signed {
    const [author, body] = [this.#keys.self, encode(note)];
    const signature = this.signatureOf(body);
    return { ...note, author, envelope: { author, body, signature, ...(attached && { attached }) } };
  }

  /** Adds the signature of the stake key, where the note needs one. Undefined if it has got none. */
  async withStake(note: Signed, signal: AbortSignal): Promise<Signed | undefined> {
    const vote = this.#voteOf(note);
    if (vote === undefined) return note;
    const staked = await this.#keys.signVote?.(vote, signal);
    return staked && { ...note, envelope: { ...note.envelope, staked } };
  }

  /** What the stake key has signed for a note. */
  stakeIn(note: Signed): SignedVote | undefined {
    const [vote, signature] = [this.#voteOf(note), note.envelope.staked];
    return vote && signature && { vote, signature };
  }

  signatureOf(body: Uint8Array): Uint8Array {
    return this.#keys.sign(signedInGroup(this.#group.id, body));
  }

  isSigned({ author, body, signature }: Envelope, group = this.#group.id): boolean {
    return this.#keys.verify(author, signedInGroup(group, body), signature);
  }

  /** Undefined unless it is a valid note that its author may sign. */
  open(envelope: Envelope): Signed | undefined {
    const { author, body } = envelope;
    const isVoter = voterOf(this.#group, author) !== undefined;
    if (!(isVoter || isFollower(this.#group, author)) || !this.isSigned(envelope)) return undefined;
    const note = unlessMalformed(() => decodeChecked(body, noteSchema, { what: 'a note', maxBytes: MAX_NOTE_BYTES }));
    // Proofs have only the signatures of votes. A vote with a further field would make them invalid.
    if (note === undefined || Buffer.compare(encode(note), body) !== 0) return undefined;
    if (!isVoter && note.kind !== 'offer' && note.kind !== 'presence') return undefined;
    const signed = { ...note, author, envelope };
    const [vote, signature = new Uint8Array()] = [this.#voteOf(signed), envelope.staked];
    return vote === undefined || verifyVote({ vote, signature }) ? signed : undefined;
  }

  proves(proof: Proof, kind: 'prepare' | 'commit'): boolean {
    return haveQuorum(this.#group, this.#hasVoted(proof, kind, this.#group.id));
  }

  /**
   * Whether a note has no lock, or one that a quorum has prepared in an earlier turn of its round.
   * @param after the id of the state that the round goes on from
   */
  provesLock({ lock, round, turn }: Pick<Note<'wish'>, 'lock' | 'round' | 'turn'>, after: string | undefined): boolean {
    if (lock === undefined) return true;
    const { state } = lock;
    return state.round === round + 1 && state.after === after && lock.turn < turn && this.proves(lock, 'prepare');
  }

  /** Its origin counts if more of the present members have committed it than are distrusted. Those who have left cannot vouch for it. */
  startIn(
    { name, start, origin }: Pick<Note<'offer'>, 'start' | 'origin'> & { name: string },
    distrusted: number,
  ): Start[] {
    if (start === undefined) return [];
    if (origin === undefined) return [{ name, state: start }];
    const { model, run, voters, storedId } = this.#group;
    const hasVoted = this.#hasVoted(
      origin,
      'commit',
      origin.circle === NO_CIRCLE ? storedId : idOfGroup({ ...origin, model }),
    );
    const signers = new Set(voters.flatMap((voter) => (hasVoted(voter.peerId) ? voter.name : [])));
    const decided = signers.size > distrusted ? { state: origin.state, isSameRun: origin.run === run } : undefined;
    return [{ name, state: start, decided }];
  }

  /** Undefined for a note that needs no signature of a stake key. */
  #voteOf(note: Signed): SetVote | undefined {
    const { id: group, facts, isOnChain } = this.#group;
    if (!isOnChain || facts === undefined) return undefined;
    const { author, envelope } = note;
    const [slot, voter] = [slotOf(note), facts.stakes.find(({ peerId }) => peerId === author)?.stakeKey];
    if (slot === undefined || voter === undefined) return undefined;
    const turn = ('turn' in note && note.turn) || 0;
    return noteVote({ ...facts, voter, group, subject: `${author} ${slot}`, turn, body: envelope.body });
  }

  #hasVoted(proof: Proof, kind: 'prepare' | 'commit', group: string): (peer: string) => boolean {
    const body = encode(voteFor(kind, proof) satisfies Note);
    return (peer) => {
      const vote = proof.votes.find(({ author }) => author === peer);
      return vote !== undefined && this.isSigned({ ...vote, body }, group);
    };
  }
}
