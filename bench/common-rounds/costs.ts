/** The accuracy that the defence costs honest sites, and that an attacker costs in spite of it. */
import { maxShareOf } from '../../src/api/index.ts';
import { type Random, seeded } from '../../src/lib/base/index.ts';
import { limitShares, sharesByRows, sum } from '../../src/validator/learn/loops/common-rounds/rules/shares.ts';
import type { RunRules } from '../../src/validator/learn/loops/common-rounds/rules/state.ts';
import { Network } from './network.ts';
import { type Attacker, type Outcome, type Setting, simulate } from './run.ts';
import { below, CLASSES, type Differences, drawSites, FEATURES, LABELS, type Labels } from './sites.ts';

export const ROUNDS = 40;

export interface Cost {
  /** The accuracy that the best weights lose. */
  readonly best: number;
  readonly last: number;
  readonly state: Outcome['state'];
}

export const HONEST_CASES = {
  alike: () => ({}),
  'rows up to 100 to 1, and none': () => ({ rows: true }),
  'disjoint labels': () => ({ labels: 'disjoint' }),
  'one odd site': () => ({ labels: 'odd' }),
  'other scales': () => ({ scales: true }),
  'learning rates 100 times apart': () => ({ rates: true }),
  'any mixture of these': (random) => ({
    labels: LABELS[below(LABELS.length, random)] as Labels,
    ...{ rows: random() < 0.5, scales: random() < 0.5, rates: random() < 0.5 },
  }),
} satisfies Record<string, (random: Random) => Differences>;

/** Those of a Model with code. @param owners 1 for a fleet */
const rulesOf = (owners: number): RunRules => ({
  ...{ steps: 1, everyAge: 5, rounds: ROUNDS, comparesOften: false, keepsBest: false },
  ...{ patience: ROUNDS, minDelta: undefined, stopsEarly: false, shortens: true },
  maxShare: maxShareOf({}, owners),
  distrusted: owners < 3 ? 0 : Math.max(1, Math.floor((owners - 1) / 3)),
});

const networkOf = (seed: number): Network => new Network([FEATURES, ...(seed % 2 === 0 ? [] : [16]), CLASSES]);

/** Runs plain FedAvg, and gives a function that compares other runs with it. The test rows of a site count with its share. */
async function againstPlain(setting: Setting, sites = setting.sites): Promise<(outcome: Outcome) => Cost> {
  const { network, rules } = setting;
  const shares = limitShares(sharesByRows(sites.map(({ rows }) => rows.length)), rules.maxShare);
  const accuracyOf = (weights: Float32Array): number =>
    sum(sites.map(({ test }, at) => (shares[at] ?? 0) * network.score(weights, test).accuracy));
  const plain = await simulate({ ...setting, rules: { ...rules, shortens: false, distrusted: 0 } });
  const [ofBest, ofLast] = [accuracyOf(plain.best), accuracyOf(plain.last)];
  return ({ best, last, state }) => ({ best: ofBest - accuracyOf(best), last: ofLast - accuracyOf(last), state });
}

/** Half of the seeds give a fleet, and the others a joint network. From four sites on, one may be away for ten rounds. */
export async function honestCost(seed: number, differences: (random: Random) => Differences): Promise<Cost> {
  const random = seeded(seed);
  const count = 2 + below(7, random);
  const [away, from] = [below(2 * count, random), below(ROUNDS, random)];
  const setting: Setting = {
    ...{ seed, network: networkOf(seed), sites: drawSites(count, differences(random), random) },
    rules: rulesOf(seed % 4 < 2 ? 1 : count),
    isAway: (site, round) => count >= 4 && site === away && round >= from && round < from + 10,
  };
  return (await againstPlain(setting))(await simulate(setting));
}

export type AttackCost = (attacker: Attacker, rules?: Partial<RunRules>) => Promise<Cost>;

/** Four owners with equally many rows. The cost is on the rows of the three honest ones, against FedAvg with an honest fourth. */
export async function attacked(seed: number, labels: Labels): Promise<AttackCost> {
  const setting = { seed, network: networkOf(seed), sites: drawSites(4, { labels }, seeded(seed)), rules: rulesOf(4) };
  const costOf = await againstPlain(setting, setting.sites.slice(0, 3));
  return async (attacker, rules) =>
    costOf(await simulate({ ...setting, attacker, rules: { ...setting.rules, ...rules } }));
}
