import { CHALLENGES_PER_PERIOD } from '../../src/market/chain/limits.ts';
import { Market, type MarketOptions } from './market.ts';
import type { Seat } from './seat.ts';
import type { Strategy } from './strategies.ts';

/** The answers that a gas account can afford in a period: 30 million gas, at 110,000 each. */
const AFFORDABLE_ANSWERS = 272;

/** A strategy, compared with the same seeds in which the players are honest. */
export interface Outcome {
  /** What the players get for a computed step, less what they pay as buyers, over all seeds. 1 is honest pay. */
  readonly advantage: number;
  /** The same, divided by that of the honest owners beside them. What a higher price gives to all is not in it. */
  readonly lead: number;
  /** The share of its pay that an honest owner loses: the most of any owner in any seed. */
  readonly loss: number;
  /** The bonds that honest owners lose, in all seeds. */
  readonly lostBonds: number;
}

export const meetsGoal = ({ advantage, loss, lostBonds }: Outcome): boolean =>
  advantage <= 1.05 && loss <= 1 / 8 && lostBonds === 0;

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/** A flood of challenges is computed from the limit of the contract. The fees for answered ones stay with the holder. */
function flood(
  { chain }: Market,
  { challenges = 0 }: Strategy,
): { readonly profit: number; readonly lostBonds: number } {
  const { rules } = chain.view();
  const open = Math.min(challenges, CHALLENGES_PER_PERIOD);
  const lostBonds = Number(open > AFFORDABLE_ANSWERS);
  const fees = Math.min(open, AFFORDABLE_ANSWERS) * Number(rules.bonds.challenge);
  return { profit: (lostBonds * Number(rules.bonds.holding)) / 2 - fees, lostBonds };
}

function play(options: MarketOptions) {
  const market = new Market(options).run();
  const { jobs, orders } = market.chain;
  const payOf = ({ key }: Seat): number =>
    sum(jobs.map(({ pays }) => Number(pays.find((pay) => pay.key === key)?.amount ?? 0)));
  const lostBy = ({ key }: Seat) =>
    jobs.filter(({ bonds }) => bonds.some((one) => one.key === key && one.state === 'Lost'));
  const { players = [], honest = [] } = Object.groupBy(market.seats, ({ isPlayer }) =>
    isPlayer ? 'players' : 'honest',
  );
  const bought = jobs.filter(({ id }) => market.bought.some((order) => order === orders.get(id)));
  const spent = [...bought.map(({ assigned }) => assigned), ...players.flatMap(lostBy).map(({ bond }) => bond)];
  const flooded = flood(market, options.strategy);
  return {
    profit: sum(players.map(payOf)) - sum(spent.map(Number)) + flooded.profit,
    cost: sum(players.map(({ cost }) => cost)),
    others: { profit: sum(honest.map(payOf)), cost: sum(honest.map(({ cost }) => cost)) },
    pays: honest.map(payOf),
    lostBonds: honest.flatMap(lostBy).length + flooded.lostBonds,
  };
}

type Played = readonly ReturnType<typeof play>[];

const payPerStep = (runs: readonly Record<'profit' | 'cost', number>[]): number =>
  sum(runs.map(({ profit }) => profit)) / sum(runs.map(({ cost }) => cost));

const leadIn = (runs: Played): number => payPerStep(runs) / payPerStep(runs.map(({ others }) => others));

/** Measures strategies in one network. The honest runs are made once. */
export function outcomesIn(
  owners: number,
  seeds: readonly number[],
  isUnequal = false,
): (strategy: Strategy) => Outcome {
  const controls = new Map<string, Played>();
  const playAll = (strategy: Strategy): Played => seeds.map((seed) => play({ owners, strategy, seed, isUnequal }));
  return (strategy) => {
    const { isCoalition = false, pay } = strategy;
    const control = controls.get(`${isCoalition} ${pay}`) ?? playAll({ isCoalition, pay });
    controls.set(`${isCoalition} ${pay}`, control);
    const runs = playAll(strategy);
    const losses = control.flatMap(({ pays }, run) => pays.map((due, at) => 1 - (runs[run]?.pays[at] ?? 0) / due));
    return {
      advantage: payPerStep(runs) / payPerStep(control),
      lead: leadIn(runs) / leadIn(control),
      loss: Math.max(0, ...losses),
      lostBonds: sum(runs.map(({ lostBonds }) => lostBonds)),
    };
  };
}
