/** Draws a run with faults from a seed. The faults end after a while, and the liars go on. */

import { z } from 'zod';
import { decodeChecked } from '../../../../../src/lib/codec/index.ts';
import {
  type Envelope,
  Notary,
  type Note,
} from '../../../../../src/validator/learn/loops/common-rounds/agreement/notes.ts';
import type { Mail } from '../../../../../src/validator/learn/loops/common-rounds/protocols.ts';
import { VolatileDisk } from '../../../network/chunks/volatile-disk.ts';
import { ABSENT_MS, keysOf, Node, SITES, Simulation } from './simulation.ts';

const FAULTS_MS = 12_000;
const FALSE_DIGEST = 'f'.repeat(64);

export const noteIn = ({ body }: Envelope): Note =>
  decodeChecked(body, z.unknown(), { what: 'a note', maxBytes: body.length }) as Note;

/** Lets a node replace the notes that it has signed itself. */
export function forging(node: Node, change: (note: Note, to: string) => Note | undefined): void {
  node.isHonest = false;
  node.forge = (mail, to): Mail => {
    if (mail.letter === undefined) return mail;
    const notary = new Notary({ id: mail.heading!.group } as never, keysOf(node.peerId));
    const notes = mail.letter.notes.flatMap((envelope) => {
      if (envelope.author !== node.peerId) return envelope;
      const note = change(noteIn(envelope), to);
      return note === undefined ? [] : notary.sign(note, envelope.attached).envelope;
    });
    return { ...mail, letter: { ...mail.letter, notes } };
  };
}

type Lie = (node: Node, simulation: Simulation) => void;

/** Two processes with one key and different weights, as in Twins (Bano and others 2020, arXiv:2004.10617). */
const twins: Lie = ({ peerId }, { nodes }) => {
  nodes.push(Object.assign(new Node(peerId), { step: -1, isHonest: false }));
};

const LIES: readonly Lie[] = [
  twins,
  twins,
  twins,
  (node) => Object.assign(node, { step: Number.NaN }),
  (node) => Object.assign(node, { step: 1e30 }),
  // It votes for some peers only, and for a wrong sum towards the others.
  (node, { random }) =>
    forging(node, (note) => ('id' in note && random() < 0.6 ? { ...note, id: FALSE_DIGEST } : note)),
  // As the proposer that collects the offers, it leaves one out, or invents a lock. It also hurries the turns.
  (node) =>
    forging(node, (note, to) => {
      if (note.kind === 'prepare') return { kind: 'wish', round: note.round, turn: note.turn + 1 + Number(to) };
      if (note.kind !== 'proposal') return note;
      const lock = node.state && { state: { ...node.state, round: note.round + 1 }, turn: note.turn - 1, votes: [] };
      return Number(to) % 2 && lock ? { ...note, lock } : { ...note, offers: note.offers.toSpliced(Number(to), 1) };
    }),
  // It offers weights that do not exist.
  (node) => forging(node, (note, to) => ('weights' in note && to !== '0' ? { ...note, weights: FALSE_DIGEST } : note)),
  // It spoils all weights and decisions that it passes on.
  (node) => {
    node.forgePart = (part) => part?.map((byte) => byte ^ 1);
    node.forgeItem = (item, _, to) => item.map((byte) => byte ^ Number(to));
    node.forge = (mail) => {
      if (mail.letter === undefined) return mail;
      const { notes, decision } = mail.letter;
      const spoiled = notes.map((one) => ({ ...one, attached: new Uint8Array(32) }));
      const other = decision && { decision: { ...decision, state: { ...decision.state, rowsAge: 1 } } };
      return { ...mail, letter: { ...mail.letter, notes: spoiled, ...other } };
    };
  },
  (node) => Object.assign(node, { forge: () => ({}) }),
];

/**
 * The hardest case, which chance rarely brings: one member alone sees the commits of round 1, and is then cut off. All others restart, train
 * other weights, and go on without it.
 */
function hideDecision(simulation: Simulation, lucky: Node, crash: (node: Node) => void): void {
  const { clock, nodes, isLinked } = simulation;
  let decidedAt: number | undefined;
  let turn = 0;
  const isHidden = (): boolean => {
    if (decidedAt === undefined && lucky.state?.round === 2) {
      [decidedAt, turn] = [clock.now, lucky.loop!.common!.claim!.turn];
      for (const node of nodes) if (node !== lucky) clock.at(clock.now, () => crash(node));
    }
    return decidedAt !== undefined && clock.now < decidedAt + 2 * ABSENT_MS;
  };
  simulation.isLinked = (a, b) => !(isHidden() && [a, b].includes(lucky)) && isLinked(a, b);
  simulation.drops = (envelope, to) => {
    const note = noteIn(envelope);
    return note.kind === 'commit' && note.round === 1 && note.turn <= turn && to !== lucky.peerId;
  };
}

/** @param everyAge below 3, rounds that only compare come between those that train */
export async function runSchedule(
  seed: number,
  everyAge = seed % 7 < 2 ? 1 : 5,
): Promise<{ readonly simulation: Simulation; readonly hasEnded: boolean }> {
  const size = [2, 3, 4, 4, 4, 4, 4, 4, 5, 7][seed % 10]!;
  const bits = Math.floor(seed / 20) % 3 === 2 ? 4 : 32;
  const commonRounds = { asynchronous: Math.floor(seed / 60) % 3 === 1 };
  const learning = { commonRounds, compression: { bits } };
  const simulation = new Simulation(size, { seed, rounds: 3, learning, versions: { everyAge } });
  const { clock, random, nodes } = simulation;
  if (Math.floor(seed / 10) % 2 === 0) simulation.maxBytesToAll = 0;
  const below = (limit: number): number => Math.floor(random() * limit);
  const liars = nodes
    .slice(1)
    .slice(below(size - 1))
    .slice(0, Math.floor((size - 1) / 3));
  for (const liar of liars) LIES[below(LIES.length)]!(Object.assign(liar, { isHonest: false }), simulation);
  for (const node of nodes) node.shape = [2, SITES / 2];
  const honest = nodes.filter(({ isHonest }) => isHonest);

  const [lossRate, lateRate, isStar] = [0.5 * random(), 0.3 * random(), random() < 0.25];
  const hasFaults = (): boolean => clock.now < FAULTS_MS;
  simulation.delayMs = () => {
    if (hasFaults() && random() < lossRate) return undefined;
    return 1 + below(hasFaults() && random() < lateRate ? 4000 : 20);
  };
  // Each twin has a side of its own. While the network is cut, all others reach only their side too.
  let [sides, isCut] = [nodes.map(() => 0), false];
  for (let at = 0; at < FAULTS_MS; at += below(4000))
    clock.at(at, () => {
      sides = nodes.map(({ isHonest }, index) => (isHonest ? below(2) : Number(index >= size)));
      isCut = at > 0 && random() < 0.5;
    });
  const isTwin = (node: Node): boolean => nodes.some((other) => other !== node && other.peerId === node.peerId);
  simulation.isLinked = (a, b) => {
    if (isStar && a !== nodes[0] && b !== nodes[0]) return false;
    return sides[nodes.indexOf(a)] === sides[nodes.indexOf(b)] || !((isCut && hasFaults()) || isTwin(a) || isTwin(b));
  };

  // Crashes come in the middle of writing, which is just before and after votes. One member may lose its volume in them.
  const hides = seed % 3 === 0;
  const unlucky = !hides && random() < 0.75 ? honest[below(honest.length)] : undefined;
  const crashRate = 0.02 * random();
  const arm = (node: Node): void => {
    node.disk.before = () => {
      if (hasFaults() && random() < crashRate) clock.at(clock.now + below(2) * below(30), () => crash(node));
      return random() < 0.05 ? new Promise<void>((resolve) => clock.at(clock.now + 1, resolve)) : undefined;
    };
  };
  const crash = (node: Node): void => {
    if (node.loop === undefined) return;
    node.stop();
    // Each run of the code gives other weights.
    node.step += 0.125;
    if (node === unlucky) arm(Object.assign(node, { disk: new VolatileDisk() }));
    clock.at(clock.now + 10 + below(2000), () => simulation.start(node));
  };
  for (const node of honest) arm(Object.assign(node, { trainMs: below(300) }));
  if (hides) hideDecision(simulation, honest.at(-1)!, crash);
  simulation.start(...nodes);
  const hasEnded = await simulation.until(() => honest.every(({ state }) => state?.isOver));
  return { simulation, hasEnded };
}
