/** Draws a study from a seed, in which one owner keeps crashing and coming back with old copies of its volume. Another tries to get it convicted. */
import { slotOf } from '../../../../../src/network/membership/index.ts';
import type { Envelope } from '../../../../../src/validator/learn/loops/common-rounds/agreement/notes.ts';
import { VolatileDisk } from '../../../network/chunks/volatile-disk.ts';
import { forging, noteIn } from './schedules.ts';
import { keysOf, type Node, ownersOf, Simulation } from './simulation.ts';

const FAULTS_MS = 15_000;

export interface Restored {
  /** The turns for which an honest seat has signed two notes, whoever has got them. */
  readonly doubles: readonly string[];
  readonly hasEnded: boolean;
  readonly hasTwoResults: boolean;
}

/** Sees each note when it is signed. */
function watchKey(node: Node, doubles: string[]): void {
  const [keys, signed] = [keysOf(node.peerId), new Map<string, Buffer>()];
  const sign = (bytes: Uint8Array): Uint8Array => {
    const all = Buffer.from(bytes);
    const body = all.subarray(all.indexOf('\n', all.indexOf('\n') + 1) + 1);
    const slot = slotOf(noteIn({ body } as never));
    if (slot !== undefined && signed.get(slot)?.equals(all) === false) doubles.push(`${node.peerId} ${slot}`);
    if (slot !== undefined) signed.set(slot, all);
    return keys.sign(bytes);
  };
  node.options = { keys: { ...keys, sign } };
}

/** It says that nothing has happened yet, and shows its victim the notes of earlier rounds in place of any decision. */
function frame(simulation: Simulation, liar: Node, victim: Node): void {
  const heard: Envelope[] = [];
  simulation.drops = (envelope, to) => {
    if (to === liar.peerId && noteIn(envelope).kind !== 'presence') heard.push(envelope);
    return false;
  };
  forging(liar, (note) => {
    if (note.kind !== 'presence') return note;
    const { wish: _wish, isLocked: _isLocked, votedIn: _votedIn, ...rest } = note;
    return { ...rest, round: 0 };
  });
  const forge = liar.forge!;
  liar.forge = (mail, to) => {
    const forged = forge(mail, to);
    if (to !== victim.peerId || forged.letter === undefined || simulation.clock.now > FAULTS_MS) return forged;
    const { decision: _decision, ...letter } = forged.letter;
    const old = heard.filter((one) => noteIn(one).round === victim.state?.round).slice(0, 50);
    return { ...forged, letter: { ...letter, notes: [...letter.notes, ...old] } };
  };
}

export async function runRestores(seed: number): Promise<Restored> {
  const [size, isMasked] = [3 + (seed % 2), seed % 6 >= 4];
  const simulation = new Simulation(size, {
    seed,
    rounds: 8,
    learning: isMasked ? { secureSum: true } : { clip: 'none' },
  });
  const { clock, random, nodes } = simulation;
  const below = (limit: number): number => Math.floor(random() * limit);
  const [victim, witness, liar] = [nodes[0]!, nodes[1]!, nodes[2]!];
  const doubles: string[] = [];
  simulation.fleet = ownersOf([...'abcd'].slice(0, size));
  simulation.delayMs = () => 1 + below(clock.now < FAULTS_MS && random() < 0.1 ? 1500 : 20);
  if (random() < 0.3) simulation.maxBytesToAll = 0;
  if (random() < 0.7) frame(simulation, liar, victim);
  for (const node of nodes) {
    node.trainMs = below(400);
    watchKey(node, doubles);
  }
  const copies = [new VolatileDisk()];
  const crash = (node: Node, disk?: VolatileDisk): void => {
    if (node.loop === undefined || clock.now > FAULTS_MS) return;
    node.stop();
    Object.assign(node, { step: node.step + 0.125 }, disk && { disk: disk.copy() });
    clock.at(clock.now + 10 + below(1000), () => simulation.start(node));
  };
  for (let at = 0; at < FAULTS_MS; at += below(300)) clock.at(at, () => copies.push(victim.disk.copy()));
  for (let at = below(1500); at < FAULTS_MS; at += 200 + below(5000))
    clock.at(at, () => {
      crash(victim, random() < 0.7 ? copies.at(-1 - below(Math.min(copies.length, 12))) : undefined);
      if (random() < 0.2) crash(witness);
    });
  simulation.start(...nodes);
  const hasEnded = await simulation.until(() => clock.now > FAULTS_MS + 1100 && simulation.isOver(), 900_000);
  for (const node of nodes) if (node.loop) node.stop();
  return { doubles, hasEnded, hasTwoResults: [...simulation.settled.values()].some(({ size }) => size > 1) };
}
