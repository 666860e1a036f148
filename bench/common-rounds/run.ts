/** A whole run in one process, with the real rules of a round and without the agreement on them. */
import { MAX_LOSS } from '../../src/api/index.ts';
import { type Random, seeded } from '../../src/lib/base/index.ts';
import type { Losses } from '../../src/validator/learn/loops/common-rounds/rules/figures.ts';
import { nextState } from '../../src/validator/learn/loops/common-rounds/rules/next-state.ts';
import { MAX_ROWS, type Part, type Term } from '../../src/validator/learn/loops/common-rounds/rules/parts.ts';
import {
  firstState,
  hasEnded,
  isCompared,
  type RunRules,
  type State,
} from '../../src/validator/learn/loops/common-rounds/rules/state.ts';
import { type Attack, lengthOf } from './attacks.ts';
import type { Network } from './network.ts';
import { batchesOf, CLASSES, type Site } from './sites.ts';

export interface Attacker {
  readonly attack: Attack;
  readonly hasFalseRows: boolean;
  /** Whether it reports the opposite of what the others find, as strongly as it can. */
  readonly hasFalseLosses: boolean;
}

export interface Setting {
  readonly seed: number;
  readonly network: Network;
  readonly sites: readonly Site[];
  readonly rules: RunRules;
  readonly isAway?: (site: number, round: number) => boolean;
  /** It has the last site. */
  readonly attacker?: Attacker;
}

export interface Outcome {
  readonly state: State;
  readonly best: Float32Array;
  readonly last: Float32Array;
}

export const simulate = (setting: Setting): Promise<Outcome> => new Run(setting).finish();

class Run {
  readonly #setting: Setting;
  readonly #random: Random;
  /** An index stands for a digest. */
  readonly #weights: Float32Array[] = [];
  #state: State;

  constructor(setting: Setting) {
    this.#setting = setting;
    this.#random = seeded(setting.seed);
    this.#state = firstState({ digest: this.#put(setting.network.firstWeights(this.#random)), age: 0 });
  }

  async finish(): Promise<Outcome> {
    const { rules } = this.#setting;
    while (!hasEnded(this.#state, rules))
      this.#state = await nextState(this.#state, this.#parts(), rules, async (terms) => ({
        digest: this.#average(terms),
      }));
    const { result, best = result } = this.#state;
    return { state: this.#state, best: this.#get(best.digest), last: this.#get(result.digest) };
  }

  #parts(): readonly Part[] {
    const { sites, isAway, attacker } = this.#setting;
    const honest = (attacker ? sites.slice(0, -1) : sites).flatMap((site, at) =>
      isAway?.(at, this.#state.result.age) ? [] : this.#part(`site-${at}`, site, () => this.#change(site)),
    );
    return attacker ? [...honest, this.#hostilePart(attacker, sites.at(-1) as Site, honest)] : honest;
  }

  #part(name: string, site: Site, train: () => Float32Array): Part {
    const { rules } = this.#setting;
    const { contest, result } = this.#state;
    if (contest !== undefined || result.age >= rules.rounds) return { name, length: 0, losses: this.#losses(site) };
    const change = train();
    return {
      ...{ name, weights: this.#put(change), length: lengthOf(change), rows: site.rows.length },
      ...(isCompared(this.#state, rules) && { losses: this.#losses(site) }),
    };
  }

  #hostilePart({ attack, hasFalseRows, hasFalseLosses }: Attacker, site: Site, others: readonly Part[]): Part {
    const part = this.#part('attacker', site, () =>
      attack({
        honest: () => this.#change(site),
        mislabelled: () => this.#change({ ...site, rows: site.rows.map(({ x, y }) => ({ x, y: CLASSES - 1 - y })) }),
        lengths: others.map(({ length }) => length),
        share: hasFalseRows ? this.#setting.rules.maxShare : 1 / (others.length + 1),
        random: this.#random,
      }),
    );
    const gain = others.reduce((sum, { losses }) => sum + (losses ? losses.rival - losses.result : 0), 0);
    const losses = gain > 0 ? { result: MAX_LOSS / 2, rival: 0 } : { result: 0, rival: MAX_LOSS / 2 };
    return { ...part, ...(hasFalseRows && { rows: MAX_ROWS }), ...(hasFalseLosses && { losses }) };
  }

  #change(site: Site): Float32Array {
    const { digest, age } = this.#state.result;
    const start = this.#get(digest);
    const trained = this.#setting.network.train(start, batchesOf(site, age), site.rate);
    return trained.map((one, at) => one - (start[at] as number));
  }

  #losses({ validation }: Site): Losses {
    const { result, contest, best } = this.#state;
    const lossOf = (digest: string): number => {
      const { loss } = this.#setting.network.score(this.#get(digest), validation);
      return loss < MAX_LOSS ? loss : MAX_LOSS;
    };
    return { result: lossOf(result.digest), rival: lossOf((contest ?? best ?? result).digest) };
  }

  /** The terms name changes here, and not trained weights. */
  #average(terms: readonly Term[]): string {
    const sums = new Float64Array(this.#get(this.#state.result.digest));
    for (const { digest, factor } of terms) {
      const change = this.#get(digest);
      for (let i = 0; i < sums.length; i++) sums[i] = (sums[i] as number) + factor * (change[i] as number);
    }
    return this.#put(new Float32Array(sums));
  }

  #put(weights: Float32Array): string {
    return String(this.#weights.push(weights) - 1);
  }

  #get(digest: string): Float32Array {
    return this.#weights[Number(digest)] as Float32Array;
  }
}
