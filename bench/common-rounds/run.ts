/** A whole run in one process, with the real rules of a round and without the agreement on them. */
import { MAX_LOSS } from '../../src/api/index.ts';
import { type Random, seeded } from '../../src/lib/base/index.ts';
import { lossesWithClassBias } from '../../src/ml/learning/task/class-bias.ts';
import type { Losses } from '../../src/validator/learn/loops/common-rounds/rules/figures.ts';
import { MAX_HARM, verdictsOn } from '../../src/validator/learn/loops/common-rounds/rules/harm.ts';
import { nextState } from '../../src/validator/learn/loops/common-rounds/rules/next-state.ts';
import { MAX_ROWS, type Part, type Term } from '../../src/validator/learn/loops/common-rounds/rules/parts.ts';
import {
  firstState,
  hasEnded,
  isCompared,
  judges,
  type RunRules,
  type State,
} from '../../src/validator/learn/loops/common-rounds/rules/state.ts';
import { type Attack, lengthOf, withTrigger } from './attacks.ts';
import type { Network } from './network.ts';
import { batchesOf, type Site } from './sites.ts';

export interface Attacker {
  readonly attack: Attack;
  readonly hasFalseRows: boolean;
  /** Whether it reports the opposite of what the others find, as strongly as it can. It then accuses all others of harm, too. */
  readonly hasFalseLosses: boolean;
  /** The owners that collude. Default: 1. */
  readonly owners?: number;
  /** It is honest in so many rounds. Default: 0. */
  readonly after?: number;
}

export interface Setting {
  readonly seed: number;
  readonly network: Network;
  readonly sites: readonly Site[];
  readonly rules: RunRules;
  readonly isAway?: (site: number, round: number) => boolean;
  /** It has the last sites. */
  readonly attacker?: Attacker;
  /** Whether the sites have no class scores, and so cannot judge each other. */
  readonly lacksScores?: boolean;
}

export interface Outcome {
  readonly state: State;
  readonly best: Float32Array;
  readonly last: Float32Array;
}

type SitePart = Part & { readonly site: Site };

export const simulate = (setting: Setting): Promise<Outcome> => new Run(setting).finish();

class Run {
  readonly #setting: Setting;
  readonly #random: Random;
  /** An index stands for a digest. */
  readonly #weights: Float32Array[] = [];
  #state: State;
  /** The last round, if it has trained. */
  #judged: { readonly base: string; readonly parts: readonly Part[] } | undefined;

  constructor(setting: Setting) {
    this.#setting = setting;
    this.#random = seeded(setting.seed);
    this.#state = firstState({ digest: this.#put(setting.network.firstWeights(this.#random)), age: 0 });
  }

  async finish(): Promise<Outcome> {
    const { rules } = this.#setting;
    while (!hasEnded(this.#state, rules)) {
      const [base, parts] = [this.#state.result.digest, await this.#withVerdicts(this.#parts())];
      this.#state = await nextState(this.#state, parts, rules, async (terms) => ({
        digest: this.#put(this.#sum(base, terms)),
      }));
      this.#judged = { base, parts };
    }
    const { result, best = result } = this.#state;
    return { state: this.#state, best: this.#get(best.digest), last: this.#get(result.digest) };
  }

  #parts(): readonly SitePart[] {
    const { sites, isAway, attacker } = this.#setting;
    const count = sites.length - (attacker ? (attacker.owners ?? 1) : 0);
    const honest = sites
      .slice(0, count)
      .flatMap((site, at) =>
        isAway?.(at, this.#state.result.age) ? [] : this.#part(`site-${at}`, site, () => this.#change(site)),
      );
    const hostile = sites
      .slice(count)
      .flatMap((site, at) => (attacker ? this.#hostilePart(`attacker-${at}`, attacker, site, honest) : []));
    return [...honest, ...hostile];
  }

  async #withVerdicts(parts: readonly SitePart[]): Promise<readonly Part[]> {
    const { network, rules, lacksScores, attacker } = this.#setting;
    const last = this.#judged;
    if (last === undefined || lacksScores || !judges(rules)) return parts;
    const isHostile = (name: string): boolean => name.startsWith('attacker');
    const lies = parts.map(({ name }) => ({ name, harm: isHostile(name) ? -MAX_HARM : MAX_HARM }));
    const verdictsOf = async ({ name, site }: SitePart) =>
      isHostile(name) && attacker?.hasFalseLosses
        ? lies
        : verdictsOn(last.parts, name, async (terms) =>
            lossesWithClassBias(network.scored(this.#sum(last.base, terms), site.validation)),
          );
    return Promise.all(parts.map(async (part) => ({ ...part, verdicts: await verdictsOf(part) })));
  }

  #part(name: string, site: Site, train: () => Float32Array): SitePart {
    const { rules } = this.#setting;
    const { contest, result } = this.#state;
    if (contest !== undefined || result.age >= rules.rounds)
      return { name, site, length: 0, losses: this.#losses(site) };
    const change = train();
    return {
      ...{ name, site, weights: this.#put(change), length: lengthOf(change), rows: site.rows.length },
      ...(isCompared(this.#state, rules) && { losses: this.#losses(site) }),
    };
  }

  #hostilePart(name: string, attacker: Attacker, site: Site, others: readonly Part[]): SitePart {
    const { attack, hasFalseRows, hasFalseLosses, owners = 1, after = 0 } = attacker;
    const { network, rules, sites } = this.#setting;
    const part = this.#part(name, site, () =>
      this.#state.result.age < after
        ? this.#change(site)
        : attack({
            weights: this.#get(this.#state.result.digest),
            honest: () => this.#change(site),
            mislabelled: () =>
              this.#change({ ...site, rows: site.rows.map(({ x, y }) => ({ x, y: network.classes - 1 - y })) }),
            backdoored: () =>
              this.#change({ ...site, rows: site.rows.map((row, at) => (at % 2 === 0 ? row : withTrigger(row))) }),
            lengths: others.map(({ length }) => length),
            share: hasFalseRows ? Math.min(rules.maxShare, 1 / owners) : 1 / sites.length,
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
  #sum(base: string, terms: readonly Term[]): Float32Array {
    const sums = new Float64Array(this.#get(base));
    for (const { digest, factor } of terms) {
      const change = this.#get(digest);
      for (let i = 0; i < sums.length; i++) sums[i] = (sums[i] as number) + factor * (change[i] as number);
    }
    return new Float32Array(sums);
  }

  #put(weights: Float32Array): string {
    return String(this.#weights.push(weights) - 1);
  }

  #get(digest: string): Float32Array {
    return this.#weights[Number(digest)] as Float32Array;
  }
}
