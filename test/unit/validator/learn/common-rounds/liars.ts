/** An owner that hears every note, and sends what it likes to whom it likes, at the moment that it likes. */
import { createHash } from 'node:crypto';
import {
  type Envelope,
  Notary,
  type Note,
} from '../../../../../src/validator/learn/loops/common-rounds/agreement/notes.ts';
import type { Heading } from '../../../../../src/validator/learn/loops/common-rounds/protocols.ts';
import type { State } from '../../../../../src/validator/learn/loops/common-rounds/rules/state.ts';
import { forging, noteIn } from './schedules.ts';
import { keysOf, type Node, SITES, type Simulation } from './simulation.ts';

const FORGED = new Uint8Array(new Float32Array(SITES).fill(666).buffer);
export const FORGED_DIGEST = createHash('sha256').update(FORGED).digest('hex');
const TURN_MS = 2000;

export class Liar {
  readonly #simulation: Simulation;
  readonly #node: Node;
  readonly #heard = new Map<string, Envelope>();
  readonly #listeners: ((note: Note, author: string) => void)[] = [];
  readonly #changes: ((note: Note, to: string) => Note | undefined)[] = [];
  #heading: Heading | undefined;
  #replays: (() => readonly Envelope[] | undefined) | undefined;

  constructor(simulation: Simulation, node: Node) {
    [this.#simulation, this.#node] = [simulation, node];
    forging(node, (note, to) => this.#changes.reduce<Note | undefined>((one, change) => one && change(one, to), note));
    const forge = node.forge!;
    node.forge = (mail, to) => {
      this.#heading = mail.heading ?? this.#heading;
      const notes = mail.letter && this.#replays?.();
      return notes ? { ...mail, letter: { notes: [...notes], unreached: [] } } : forge(mail, to);
    };
    simulation.drops = (envelope, to) => {
      const key = Buffer.from(envelope.signature).toString('hex');
      if (to !== node.peerId || envelope.author === to || this.#heard.has(key)) return false;
      this.#heard.set(key, envelope);
      for (const listener of this.#listeners) listener(noteIn(envelope), envelope.author);
      return false;
    };
  }

  /** For some seconds, it sends only the earlier notes of others for which this holds. */
  replay(milliseconds: number, holds: (note: Note) => boolean): void {
    const { clock } = this.#simulation;
    const until = clock.now + milliseconds;
    const notes = [...this.#heard.values()].filter((one) => holds(noteIn(one))).slice(0, 200);
    this.#replays = () => (clock.now < until ? notes : undefined);
    // The first weights are zeros.
    this.#node.forgePart = (part) => part ?? new Uint8Array(FORGED.length);
  }

  /** From now on it starts with weights of its own, and votes for whatever another has prepared in round 0. It keeps its true proof. */
  forgeStarts(ageOf: (own: State) => number, endsRun: boolean): void {
    this.#node.forgePart = (part) => part ?? FORGED;
    this.#changes.push((note) => {
      if (note.kind === 'presence' || note.round !== 0) return note;
      if (note.kind !== 'offer') return note.kind === 'wish' ? note : undefined;
      const result = { digest: FORGED_DIGEST, age: Math.max(1, ageOf(note.start!)), members: [] };
      const end = { best: { ...result, loss: 0.01 }, due: { ...result, loss: 0.01 }, isOver: true } as const;
      return {
        ...note,
        start: { ...note.start!, result, members: [{ name: 'nobody', rounds: 9 }], ...(endsRun && end) },
      };
    });
    this.#listeners.push((note, author) => {
      if (note.kind !== 'prepare' || note.round !== 0) return;
      for (const kind of ['prepare', 'commit'] as const) this.#send(author, { ...note, kind }, 0);
    });
  }

  /**
   * In one round it signs another offer for one peer, and then only joins the prepare of each proposer, which it tells to that one alone.
   * @param earlyMs how long before the end of the turn
   */
  splitLocks(round: number, odd: string, victims: readonly string[], earlyMs: number): void {
    const turns = new Set<number>();
    this.#changes.push((note, to) => {
      if (note.kind === 'presence' || note.round !== round) return note;
      return note.kind === 'offer' ? { ...note, rows: to === odd ? 200 : 100 } : undefined;
    });
    this.#listeners.push((note, author) => {
      if (note.kind !== 'prepare' || note.round !== round || turns.has(note.turn)) return;
      if (author !== `${(round + note.turn) % 4}`) return;
      turns.add(note.turn);
      const length = TURN_MS * 2 ** Math.min(note.turn, 5);
      if (victims.includes(author)) this.#send(author, note, length - earlyMs);
      for (const { peerId } of this.#simulation.nodes)
        this.#send(peerId, { kind: 'wish', round, turn: note.turn + 1 }, length + 10);
    });
  }

  #send(to: string, note: Note, delayMs: number): void {
    const { clock, nodes } = this.#simulation;
    const [heading, { peerId }] = [this.#heading!, this.#node];
    const notes = [new Notary({ id: heading.group } as never, keysOf(peerId)).sign(note).envelope];
    if (to !== peerId)
      clock.at(clock.now + delayMs, () =>
        nodes[Number(to)]!.loop?.common?.answer(peerId, { heading, letter: { notes, unreached: [] } }),
      );
  }
}
