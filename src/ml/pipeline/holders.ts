import type { LayerRange } from '../../api/index.ts';
import type { Clock, Random } from '../../lib/base/index.ts';
import type { StageCall } from './types.ts';

/** A holder that has failed is a last resort for this long, */
const FAILED_MS = 10_000;
/** and one that a spot check has found wrong for this long. */
const WRONG_MS = 600_000;
/** Weight of a new measurement in the moving average of a latency. */
const SMOOTHING = 0.3;
/** A holder with the prefix of a sequence is chosen unless it is this many times as costly as another. */
const PREFIX_ADVANTAGE = 4;

/** A validator that has a stage loaded. */
export interface Holder {
  readonly peer: string;
  /** Sessions that it has reported, of all drivers. */
  readonly sessions: number;
  /** 0..1. */
  readonly reputation: number;
}

type Kind = StageCall['kind'];

interface Experience {
  /** Moving averages in milliseconds, with the network and the holder's queue. */
  readonly latencies: Map<Kind, number>;
  avoidedUntil: number;
  /** Our sessions there. Reports are some seconds old, and would send all new sessions to one holder. */
  sessions: number;
}

export interface HoldersOptions {
  /** The holders of a stage that can be reached. */
  readonly list: (layers: LayerRange) => readonly Holder[];
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly random: Random;
}

/** Chooses among the holders of one model's stages, by latency, load and reputation. */
export class Holders {
  readonly #options: HoldersOptions;
  readonly #known = new Map<string, Experience>();

  constructor(options: HoldersOptions) {
    this.#options = options;
  }

  has(layers: LayerRange, peer: string): boolean {
    return this.#options.list(layers).some((holder) => holder.peer === peer);
  }

  isAvoided(layers: LayerRange, peer: string): boolean {
    return this.#of(layers, peer).avoidedUntil > this.#options.clock.monotonic();
  }

  choose(
    layers: LayerRange,
    kind: Kind,
    isExcluded: (peer: string) => boolean,
    withPrefix?: string,
  ): string | undefined {
    // A holder that was never measured is assumed to be as fast as the best, so that it gets its chance.
    const fastest = this.fastest(layers, kind) ?? 1;
    const ranked = this.#options
      .list(layers)
      .filter(({ peer }) => !isExcluded(peer))
      .map(({ peer, sessions, reputation }) => {
        const { latencies, sessions: ours } = this.#of(layers, peer);
        const worth = Math.max(0.01, reputation) * (peer === withPrefix ? PREFIX_ADVANTAGE : 1);
        const cost = ((latencies.get(kind) ?? fastest) * (1 + Math.max(sessions, ours))) / worth;
        return { peer, isAvoided: this.isAvoided(layers, peer), cost: cost * (1 + this.#options.random() / 4) };
      });
    return ranked.sort((a, b) => Number(a.isAvoided) - Number(b.isAvoided) || a.cost - b.cost)[0]?.peer;
  }

  /** The lowest latency of such calls among the holders, in milliseconds; undefined if none was measured. */
  fastest(layers: LayerRange, kind: Kind): number | undefined {
    const all = this.#options.list(layers).flatMap(({ peer }) => this.#of(layers, peer).latencies.get(kind) ?? []);
    return all.length === 0 ? undefined : Math.min(...all);
  }

  measured(layers: LayerRange, peer: string, kind: Kind, milliseconds: number): void {
    const { latencies } = this.#of(layers, peer);
    const before = latencies.get(kind) ?? milliseconds;
    latencies.set(kind, before + SMOOTHING * (milliseconds - before));
  }

  /** @param change 1 when a session begins, and -1 when it ends */
  countSession(layers: LayerRange, peer: string, change: 1 | -1): void {
    this.#of(layers, peer).sessions += change;
  }

  avoid(layers: LayerRange, peer: string, why: 'failed' | 'wrong'): void {
    const known = this.#of(layers, peer);
    const until = this.#options.clock.monotonic() + (why === 'wrong' ? WRONG_MS : FAILED_MS);
    known.avoidedUntil = Math.max(known.avoidedUntil, until);
  }

  #of({ from, to }: LayerRange, peer: string): Experience {
    const key = `${from}-${to} ${peer}`;
    const known = this.#known.get(key) ?? { latencies: new Map(), avoidedUntil: -Infinity, sessions: 0 };
    this.#known.set(key, known);
    return known;
  }
}
