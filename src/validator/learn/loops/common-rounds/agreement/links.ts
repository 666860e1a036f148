/**
 * Carries the notes of one member to its peers.
 *
 * A new note is sent at once, and never again. Instead, members regularly tell each other which notes they have, and get the rest. That
 * repairs lost messages, restarts and missing connections alike.
 */
import { z } from 'zod';
import { MAX_ROUND_VOTERS } from '../../../../../api/index.ts';
import { backoffMs } from '../../../../../lib/base/index.ts';
import { MAX_NOTE_BYTES } from '../../../../../network/membership/index.ts';
import type { World } from '../../../../world.ts';
import { amount, type State } from '../rules/state.ts';
import { type Group, isFollower, voterOf } from './group.ts';
import {
  type Envelope,
  envelopeSchema,
  MAX_ATTACHED_BYTES,
  type Proof,
  peerText,
  proofSchema,
  type Signed,
  tagOf,
} from './notes.ts';

const MAX_NOTES = 256;
const MAX_TAGS = 2048;
const MAX_NOTES_BYTES = MAX_NOTE_BYTES + MAX_ATTACHED_BYTES;
export const MAX_LETTER_BYTES = MAX_NOTES_BYTES + 512 * 1024;
/** A seat takes at most 100 requests of another in a second. */
const SPACING_MS = 12;
/** A round that is not decided asks for what it lacks after this time, and then less often. */
const FIRST_SYNC_MS = 250;
const MAX_SYNC_MS = 2000;

/** Requests and replies have the same form. */
export const letterSchema = z.object({
  notes: z.array(envelopeSchema).max(MAX_NOTES),
  /** The voters to which the sender has no connection. It wants their notes passed on. */
  unreached: z.array(peerText).max(MAX_ROUND_VOTERS),
  /** Asks for the notes with other tags, and for a later decision. */
  has: z.object({ age: amount, round: amount, tags: z.array(z.string().max(20)).max(MAX_TAGS) }).exactOptional(),
  decision: proofSchema.exactOptional(),
});
export type Letter = z.output<typeof letterSchema>;

/** How far a member has come. */
export type Place = Omit<NonNullable<Letter['has']>, 'tags'>;

export const placeOf = (decision: Proof | undefined): Place => ({
  age: decision?.state.result.age ?? 0,
  round: decision?.state.round ?? 0,
});

/** The age comes first, since a group that forms again counts its rounds anew. */
export const isAfter = (a: Place, b: Place): boolean => a.age > b.age || (a.age === b.age && a.round > b.round);

/** The state that the author brings to round 0. */
export const startIn = (note: Signed): State | undefined => ('start' in note ? note.start : undefined);

export interface Transport {
  readonly isConnected: (peer: string) => boolean;
  /** Undefined if the peer is not in this group now. */
  readonly exchange: (peer: string, letter: Letter, signal: AbortSignal) => Promise<Letter | undefined>;
}

export interface LinksOptions extends Transport, Pick<World, 'sleep' | 'monotonic'> {
  readonly group: Group;
  readonly self: string;
  /** What this member has. */
  readonly notes: () => readonly Signed[];
  readonly decision: () => Proof | undefined;
  readonly onLetter: (peer: string, letter: Letter) => void;
  readonly signal: AbortSignal;
}

interface Link {
  readonly queue: Envelope[];
  unreached: readonly string[];
  isSending: boolean;
  isSyncing: boolean;
  syncs: number;
  syncAt: number;
}

export class Links {
  readonly #options: LinksOptions;
  readonly #links: ReadonlyMap<string, Link>;

  constructor(options: LinksOptions) {
    const { group, self } = options;
    const all = [...group.voters, ...group.followers].map(({ peerId }) => peerId);
    const peers = isFollower(group, self) ? group.ownSeats : all.filter((peer) => peer !== self);
    const idle = { unreached: [], isSending: false, isSyncing: false, syncs: 0, syncAt: 0 };
    this.#options = options;
    this.#links = new Map(peers.map((peer) => [peer, { ...idle, queue: [] }]));
  }

  /** Sends an own note to all, and that of another voter to those who cannot get it from its author. */
  spread(note: Signed, from?: string): void {
    for (const [peer, link] of this.#links) {
      const isWanted = from === undefined || (peer !== from && link.unreached.includes(note.author));
      if (!isWanted || !this.#mayGet(peer, note) || !this.#options.isConnected(peer)) continue;
      if (link.queue.length < MAX_NOTES) link.queue.push(note.envelope);
      if (!link.isSending) void this.#drain(peer, link);
    }
  }

  /** A round is decided. Followers count no votes, so they are told. */
  settled(decision: Proof): void {
    const { group, monotonic } = this.#options;
    for (const [peer, link] of this.#links) {
      [link.syncs, link.syncAt] = [0, monotonic() + FIRST_SYNC_MS];
      if (isFollower(group, peer)) void this.#send(peer, { decision });
    }
  }

  /** Call it several times a second. */
  sync(): void {
    const { notes, decision, monotonic, isConnected } = this.#options;
    for (const [peer, link] of this.#links) {
      if (link.isSyncing || monotonic() < link.syncAt || !isConnected(peer)) continue;
      link.isSyncing = true;
      link.syncAt = monotonic() + backoffMs(link.syncs++, FIRST_SYNC_MS, MAX_SYNC_MS);
      const shown = notes().filter(({ author }) => author === peer || !this.#isPrivate(author));
      const tags = shown.slice(0, MAX_TAGS).map(({ envelope }) => tagOf(envelope));
      void this.#send(peer, { has: { ...placeOf(decision()), tags } }).then(() => {
        link.isSyncing = false;
      });
    }
  }

  /** Undefined for a peer that this member does not deal with. */
  answer(peer: string, letter: Letter): Letter | undefined {
    if (!this.#take(peer, letter)) return undefined;
    const { has } = letter;
    if (has === undefined) return this.#letterOf({});
    const decision = this.#options.decision();
    const tags = new Set(has.tags);
    // For a later start, see Member.isSuperseded.
    const isOfUse = (note: Signed): boolean =>
      note.kind === 'presence' || note.round === has.round || (startIn(note)?.result.age ?? 0) > has.age;
    const lacking = this.#options
      .notes()
      .filter((note) => isOfUse(note) && this.#mayGet(peer, note) && !tags.has(tagOf(note.envelope)));
    // Small ones come first, so that nobody can crowd out the votes.
    const notes = takeFitting(lacking.map(({ envelope }) => envelope).sort((a, b) => sizeOf(a) - sizeOf(b)));
    return this.#letterOf({ notes, ...(decision && isAfter(placeOf(decision), has) && { decision }) });
  }

  /** Other owners learn nothing of followers. */
  #isPrivate(author: string): boolean {
    return author !== this.#options.self && voterOf(this.#options.group, author) === undefined;
  }

  #mayGet(peer: string, { kind, author }: Signed): boolean {
    if (this.#isPrivate(author) && author !== peer) return false;
    return kind === 'presence' || !isFollower(this.#options.group, peer);
  }

  async #drain(peer: string, link: Link): Promise<void> {
    const { sleep, signal } = this.#options;
    link.isSending = true;
    while (link.queue.length > 0 && !signal.aborted) {
      void this.#send(peer, { notes: takeFitting(link.queue) });
      await sleep(SPACING_MS, signal).catch(() => undefined);
    }
    link.isSending = false;
  }

  async #send(peer: string, content: Partial<Letter>): Promise<void> {
    const { exchange, isConnected, signal } = this.#options;
    if (!isConnected(peer)) return;
    // The next sync repairs a failure, and the status names a peer that stays silent.
    const reply = await exchange(peer, this.#letterOf(content), signal).catch(() => undefined);
    if (reply !== undefined) this.#take(peer, reply);
  }

  #take(peer: string, letter: Letter): boolean {
    const link = this.#links.get(peer);
    if (link === undefined || this.#options.signal.aborted) return false;
    link.unreached = letter.unreached;
    this.#options.onLetter(peer, letter);
    return true;
  }

  #letterOf(content: Partial<Letter>): Letter {
    const { group, self, isConnected } = this.#options;
    const unreached = group.voters.map(({ peerId }) => peerId).filter((peer) => peer !== self && !isConnected(peer));
    return { notes: [], unreached, ...content };
  }
}

const sizeOf = ({ body, attached }: Envelope): number => body.length + (attached?.length ?? 0);

/** Removes as many from the front of a queue as fit into a letter. */
function takeFitting(queue: Envelope[]): Envelope[] {
  let bytes = 0;
  const end = queue.findIndex((envelope, at) => {
    bytes += sizeOf(envelope);
    return at === MAX_NOTES || (at > 0 && bytes > MAX_NOTES_BYTES);
  });
  return queue.splice(0, end === -1 ? queue.length : end);
}
