import type { Learning } from '../../../api/index.ts';
import { seeded, seedOf } from '../../../lib/base/index.ts';
import type { Dispatch, Routing, RoutingOptions, View } from './routing.ts';

/** Random draws among all neighbours before the free ones are listed: nearly always the first one is free. */
const DRAWS = 4;

/**
 * Routing between equal peers: each exchange sends to `fanout` others.
 * - `random`: any connected validator. It is the one of `permutation` if that is connected, because models mix better when all
 *   validators receive equally many.
 * - `exponential`: the one-peer exponential graph (Ying et al. 2021): the validators 1, 2, 4, 8 .. positions further, in turn. After
 *   log2(n) exchanges every model has reached every validator, through others.
 * - `permutation`: in each wait all send to the validator at the same seeded distance, so that each receives from one other.
 * There is no fixed ring: a few validators between two halves of a fleet could control what these exchange.
 */
export class PeerRouting implements Routing {
  readonly #options: RoutingOptions;
  readonly #fanout: number;
  readonly #kind: Learning['peers'];
  #round = 0;

  constructor({ peers, fanout }: Pick<Learning, 'peers' | 'fanout'>, options: RoutingOptions) {
    this.#options = options;
    this.#kind = peers;
    this.#fanout = fanout;
  }

  next(view: View): readonly Dispatch[] {
    const to = new Set<string>();
    for (let nth = 0; nth < this.#fanout; nth++) {
      const peer = this.#choose(view, to);
      if (peer !== undefined) to.add(peer);
    }
    return to.size === 0 ? [] : [{ way: 'peer', to: [...to] }];
  }

  relation(): 'peer' {
    return 'peer';
  }

  failed(): void {}

  #choose(view: View, taken: ReadonlySet<string>): string | undefined {
    const at = view.members.indexOf(this.#options.self);
    if (at === -1) return this.#randomNeighbour(view, taken);
    const all = view.members.length;
    const isRandom = this.#kind === 'random';
    // Validators that are not free are skipped.
    for (let tries = 0; tries < (isRandom ? 1 : all); tries++) {
      const peer = view.members[(at + this.#shift(all, view.time)) % all];
      if (peer === undefined || peer === this.#options.self || taken.has(peer) || !view.isFree(peer)) continue;
      if (!isRandom || view.neighbours.includes(peer)) return peer;
    }
    return this.#randomNeighbour(view, taken);
  }

  /** How many positions further, 1 .. all - 1. */
  #shift(all: number, time: number): number {
    if (all < 2) return 0;
    const round = this.#round++;
    if (this.#kind === 'exponential') return 2 ** (round % Math.ceil(Math.log2(all))) % all;
    const { uid, waitMilliseconds } = this.#options;
    return (
      1 + Math.floor(seeded(seedOf(`${uid}/${Math.floor(time / waitMilliseconds)}/${this.#turn(time)}`))() * (all - 1))
    );
  }

  #turns = { period: -1, count: 0 };

  /** Counts the choices within one wait, so that each message of a fanout goes to another validator. */
  #turn(time: number): number {
    const period = Math.floor(time / this.#options.waitMilliseconds);
    this.#turns = { period, count: this.#turns.period === period ? this.#turns.count + 1 : 0 };
    return this.#turns.count;
  }

  #randomNeighbour({ neighbours, isFree }: View, taken: ReadonlySet<string>): string | undefined {
    const { random } = this.#options;
    const isChoice = (peer: string | undefined): peer is string =>
      peer !== undefined && !taken.has(peer) && isFree(peer);
    for (let draw = 0; draw < DRAWS; draw++) {
      const peer = neighbours[Math.floor(random() * neighbours.length)];
      if (isChoice(peer)) return peer;
    }
    const free = neighbours.filter(isChoice);
    return free[Math.floor(random() * free.length)];
  }
}
