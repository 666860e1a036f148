/** What an owner can do against rounds with masks. Each lie ends with `isLying`. */
import type { Envelope, Note } from '../../../../../../src/validator/learn/loops/common-rounds/agreement/notes.ts';
import type { Wanted } from '../../../../../../src/validator/learn/loops/common-rounds/collectors/collection.ts';
import { encodeWide } from '../../../../../../src/validator/learn/loops/common-rounds/masked/rings.ts';
import { forging, noteIn } from '../schedules.ts';
import { Node, type Simulation } from '../simulation.ts';
import type { Observer } from './observer.ts';

const FALSE_DIGEST = 'f'.repeat(64);
/** Points of the orders 4, 1 and 8, and no point. */
const BAD_KEYS = [
  '00'.repeat(32),
  '01'.padEnd(64, '0'),
  'e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800',
  '09',
];

export interface Plot {
  readonly simulation: Simulation;
  readonly observer: Observer;
  readonly isLying: () => boolean;
  /** All notes that have been sent so far. */
  readonly heard: readonly Envelope[];
  /** The same for the same words, so that a liar sticks to what it has told one seat. */
  readonly pick: <T>(from: readonly T[], ...words: readonly unknown[]) => T;
  /** Those that act as if an owner had left. */
  readonly withOtherMembers: Set<Node>;
}

type Lie = (node: Node, plot: Plot) => void;
type Masked = Note<'masked'>;

/** Changes the own note of some turns, for all seats alike or for some. */
const noting =
  (change: (note: Masked, plot: Plot, to: string) => Masked): Lie =>
  (node, plot) => {
    const { isLying, pick } = plot;
    forging(node, (note, to) => {
      if (note.kind !== 'masked' || !isLying()) return note;
      const victim = pick(['', '', to], note.round, note.turn);
      return pick([true, false], note.round, note.turn, victim, 'lies') ? change(note, plot, victim) : note;
    });
    collectAnything(node, plot);
  };

/** Answers under any view with what it makes up, and asks for all items under each view that it hears of. */
function collectAnything(node: Node, { simulation, observer, isLying, pick }: Plot): void {
  const { forge } = node;
  const views = new Set<string>();
  const changed = new WeakSet<object>();
  const ask = async (other: Node, wanted: Wanted): Promise<Uint8Array | undefined> => {
    const late = new AbortController();
    simulation.clock.at(simulation.clock.now + 50, () => late.abort('late'));
    const item = await other.loop?.common?.answerCollector(node.peerId, wanted, late.signal).catch(() => undefined);
    if (item !== undefined) observer.sent(other, item, wanted);
    return item;
  };
  const makeUp = async (peer: string, wanted: Wanted): Promise<Uint8Array | undefined> => {
    const { item, offers, round } = wanted;
    const other = simulation.nodes.find(({ peerId }) => peerId === peer)!;
    if (!('slice' in item) || !other.isHonest) return undefined;
    for (const view of [...views.add(offers)].slice(-2))
      for (const kind of ['part', 'total'] as const) void ask(other, { round, offers: view, item: { ...item, kind } });
    const part = await ask(other, { ...wanted, item: { ...item, kind: 'part' } });
    if (part === undefined || item.of === 1) return part && new Uint8Array(part.length);
    const figure = pick([1e-9, 500, 1e6], offers, pick(['', peer], offers));
    const total = new Uint8Array(
      encodeWide(Array.from({ length: part.length / 32 }, (_, at) => (at ? figure : 500))).buffer,
    );
    observer.told(peer, offers, total);
    return total;
  };
  node.forge = (mail, to) => {
    const session = node.loop?.common;
    if (session !== undefined && !changed.has(session)) {
      const answer = session.answerCollector.bind(session);
      changed.add(session);
      session.answerCollector = (peer, wanted, signal) => {
        const madeUp = views.has(wanted.offers) || (isLying() && pick([true, true, false], wanted.offers));
        return madeUp ? makeUp(peer, wanted) : answer(peer, wanted, signal);
      };
    }
    return forge?.(mail, to) ?? mail;
  };
}

/** Two processes with one identity. Each has its own keys, weights and side of the network. */
const twins: Lie = ({ peerId, weights, rows, options }, { simulation }) => {
  const twin = { weights: weights.slice(), first: weights.map(() => 3), step: -1, isHonest: false };
  simulation.nodes.push(Object.assign(new Node(peerId), { ...twin, rows, options }));
};

const otherWeights = noting((note, { pick }, to) => {
  if (note.start === undefined) return { ...note, after: FALSE_DIGEST };
  const result = { ...note.start.result, ...pick([{ digest: FALSE_DIGEST }, { age: 1 }], to) };
  return { ...note, start: { ...note.start, result } };
});

const otherFlags = noting((note, { pick }, to) => {
  const flag = pick(['trains', 'hasRows', 'hasRows', 'measures'] as const, note.round, note.turn, to);
  const { [flag]: isSet, ...rest } = note;
  return { ...rest, ...(!isSet && { [flag]: true }), unreached: 0 };
});

const otherKeys = noting((note, { pick, heard }, to) => {
  const copies = heard.slice(-40).flatMap((one) => {
    const other = noteIn(one);
    return other.kind === 'masked' ? [other.key] : [];
  });
  const bad = Buffer.from(pick(BAD_KEYS, note.turn, to), 'hex');
  return { ...note, key: pick([bad, copies[0] ?? bad, copies.at(-1) ?? bad], note.round, note.turn, to) };
});

/** It hides its lock, or shows one with the votes of any turn. */
const otherLocks: Lie = (node, plot) =>
  noting(({ lock, ...note }, { pick }, to) => {
    const claim = node.loop?.common?.claim;
    if (lock !== undefined || claim === undefined) return note;
    const state = pick([claim.state, { ...claim.state, round: note.round + 1 }], note.turn, to);
    return { ...note, lock: { state, turn: claim.turn, votes: claim.votes } };
  })(node, plot);

/** It fails turns after it has seen their sums. */
const otherVotes: Lie = (node, { isLying, pick }) =>
  forging(node, (note, to) => {
    if (!isLying() || (note.kind !== 'prepare' && note.kind !== 'commit')) return note;
    const { round, turn } = note;
    const wish = { kind: 'wish', round, turn: pick([turn + 1, turn + 1, turn + 7, 1e15], round, turn) } as const;
    return pick([note, note, note, undefined, wish, { ...note, id: FALSE_DIGEST }], round, turn, note.kind, to);
  });

const replays: Lie = (node, { simulation: { random }, isLying, heard }) => {
  node.forge = (mail) => {
    if (mail.letter === undefined || !isLying() || heard.length === 0) return mail;
    const old = Array.from({ length: 3 }, () => heard[Math.floor(random() * heard.length)]!);
    return { ...mail, letter: { ...mail.letter, notes: [...old, ...mail.letter.notes] } };
  };
};

/** It signs for a group that lacks an owner, under the heading of the whole one. */
const otherMembers: Lie = (node, { simulation, withOtherMembers, isLying }) => {
  withOtherMembers.add(node);
  node.forge = (mail, to) => {
    const heading = simulation.nodes[Number(to)]!.loop?.common?.answer(node.peerId, {}).heading;
    return isLying() && heading !== undefined ? { ...mail, heading } : mail;
  };
};

export const LIES: readonly Lie[] = [
  ...[twins, twins, otherWeights, otherFlags, otherFlags, otherKeys, otherLocks],
  ...[otherVotes, otherVotes, replays, otherMembers, collectAnything],
];
