/** A note of a common round as a vote of the stake key. Two notes for one turn are then a double vote, which the contracts slash. See ADR 160. */
import { createHash } from 'node:crypto';
import { CID } from 'multiformats/cid';
import { create as multihash } from 'multiformats/hashes/digest';
import type { SetVote } from './vote.ts';

const [DAG_CBOR, SHA_256] = [0x71, 0x12];
/** What follows the uid of the Model. */
const SUBJECT = /\/[\w-]{43}$/;

export interface NoteVoteOptions extends Pick<SetVote, 'network' | 'voter'> {
  /** Of the Model. */
  readonly uid: string;
  /** The id of the group, 64 hex digits. */
  readonly group: string;
  /** Within a group, an honest key signs one body for each subject and turn. */
  readonly subject: string;
  readonly turn: number;
  readonly body: Uint8Array;
}

/** The contracts ignore the voting set of a double vote, so the group is in the model too. */
export function noteVote({ network, voter, uid, group, subject, turn, body }: NoteVoteOptions): SetVote {
  const model = `${uid}/${createHash('sha256').update(`${group} ${subject}`).digest('base64url')}`;
  const version = CID.createV1(DAG_CBOR, multihash(SHA_256, createHash('sha256').update(body).digest())).toString();
  return { v: 2, network, model, age: turn, version, set: group, voter };
}

export const isNoteVote = ({ model }: Pick<SetVote, 'model'>): boolean => SUBJECT.test(model);

/** Follows the name of the Model where the votes for notes are shown. */
export const OF_ROUND = '/round';

/** The Model of any vote as it is shown, such as `digits`, or `digits/round` for a note. @param nameOf gets its uid */
export const shownModelOf = (vote: Pick<SetVote, 'model'>, nameOf: (uid: string) => string): string =>
  nameOf(vote.model.replace(SUBJECT, '')) + (isNoteVote(vote) ? OF_ROUND : '');
