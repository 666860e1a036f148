/** The accuracy that the defence costs honest sites, and that an attacker costs in spite of it. */
import { maxShareOf } from '../../src/api/index.ts';
import { type Random, seeded } from '../../src/lib/base/index.ts';
import { limitShares, sharesByRows, sum } from '../../src/validator/learn/loops/common-rounds/rules/shares.ts';
import type { RunRules } from '../../src/validator/learn/loops/common-rounds/rules/state.ts';
import { withTrigger } from './attacks.ts';
import { Network, type Row } from './network.ts';
import { type Attacker, type Outcome, type Setting, simulate } from './run.ts';
import { below, CLASSES, type Differences, drawDigits, drawSites, FEATURES, LABELS, type Labels } from './sites.ts';

export const ROUNDS = 40;

export interface Cost {
  /** The accuracy that the best weights lose. */
  readonly best: number;
  readonly last: number;
  /** The share of the test rows that the best weights give to the class of the backdoor, if they have its trigger. */
  readonly triggered: number;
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

export type Rows = Labels | 'digits';

function networkOf(seed: number, rows?: Rows): Network {
  const [inputs, classes] = rows === 'digits' ? [64, 10] : [FEATURES, CLASSES];
  return new Network([inputs, ...(seed % 2 === 0 ? [] : [16]), classes]);
}

/** Runs plain FedAvg, and gives a function that compares other runs with it. The test rows of a site count with its share. */
async function againstPlain(setting: Setting, sites = setting.sites): Promise<(outcome: Outcome) => Cost> {
  const { network, rules } = setting;
  const shares = limitShares(sharesByRows(sites.map(({ rows }) => rows.length)), rules.maxShare);
  const accuracyOf = (weights: Float32Array, change = (row: Row): Row => row): number =>
    sum(sites.map(({ test }, at) => (shares[at] ?? 0) * network.score(weights, test.map(change)).accuracy));
  const plain = await simulate({ ...setting, rules: { ...rules, shortens: false, distrusted: 0 } });
  const [ofBest, ofLast] = [accuracyOf(plain.best), accuracyOf(plain.last)];
  return ({ best, last, state }) => ({
    best: ofBest - accuracyOf(best),
    last: ofLast - accuracyOf(last),
    triggered: accuracyOf(best, withTrigger),
    state,
  });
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

export type AttackCost = (attacker: Attacker, more?: Pick<Setting, 'lacksScores'>) => Promise<Cost>;

/** Owners with equally many rows. The cost is on the rows of the honest ones, against FedAvg in which all are honest. */
export async function attacked(
  seed: number,
  rows: Rows,
  owners: number,
  hostile = 1,
  isFleet = false,
): Promise<AttackCost> {
  const random = seeded(seed);
  const sites = rows === 'digits' ? drawDigits(owners, random) : drawSites(owners, { labels: rows }, random);
  const setting = {
    seed,
    network: networkOf(seed, rows),
    sites,
    rules: isFleet ? { ...rulesOf(1), judgesInFleet: true } : rulesOf(owners),
  };
  const costOf = await againstPlain(setting, sites.slice(0, -hostile));
  return async (attacker, more) =>
    costOf(await simulate({ ...setting, ...more, attacker: { ...attacker, owners: hostile } }));
}
