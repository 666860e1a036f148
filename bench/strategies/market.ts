import type { Accepts } from '../../src/api/index.ts';
import { type Random, seeded, seedOf, shuffle } from '../../src/lib/base/index.ts';
import type { ChainCharter } from '../../src/network/membership/index.ts';
import type { Match } from '../../src/operator/jobs/match.ts';
import { aKey, anAddress, TOKEN } from '../../test/unit/market/chain/views.ts';
import { versionOf } from '../../test/unit/market/settlement/fixtures.ts';
import { type Order, SimulatedChain } from './chain.ts';
import { type Code, CURRENT } from './code.ts';
import type { Seat } from './seat.ts';
import type { Strategy } from './strategies.ts';
import { jobIn, train } from './training.ts';
import { vote } from './vote.ts';

const ACCEPTS: Accepts = { minPrice: '500', minGainPrice: '500', maxWeights: 100_000, maxJobs: 2, hosts: [] };
/** The deposit of each owner. */
const WEIGHT = 100;
/** When the jobs of honest buyers run. In the period after them all owners are online, so that all work is settled. */
const DEMAND = { start: 3, periods: 14 };
const LAST_PERIOD = DEMAND.start + DEMAND.periods;
const GAS_ACCOUNT = { address: anAddress(0xa2), tokens: 1000n * TOKEN };

export interface MarketOptions {
  /** The code of each owner. The first ones are the players. With any of 0.3.0, its contracts and rules of pay apply. */
  readonly owners: readonly Code[];
  readonly strategy: Strategy;
  readonly seed: number;
}

/** The most owners that have less than a third of the weight. */
const minorityOf = (owners: number): number => Math.floor((owners - 1) / 3);

/** A joint network of equal owners. Demand and outages depend on the seed, and not on what the players do. */
export class Market {
  readonly chain: SimulatedChain;
  readonly seats: readonly Seat[];
  /** The orders of the players. */
  readonly bought: readonly Order[];
  readonly #demand: readonly Order[];
  readonly #rules: 1 | 2;
  readonly #world: Random;
  readonly #draws: Random;
  /** The last decision of the operators of each release. */
  readonly #matches = new Map<Code, readonly Match[]>();
  /** By job: the last period with a certified version. */
  readonly #certified = new Map<number, number>();
  #offline: readonly Seat[] = [];

  constructor(options: MarketOptions) {
    const { owners, strategy, seed } = options;
    this.#world = seeded(seedOf(`world ${seed}`));
    this.#draws = seeded(seedOf(`draws ${seed}`));
    this.#rules = owners.every((code) => code === CURRENT) ? 2 : 1;
    this.seats = seatsOf(options);
    const keys = this.seats.map(({ key, weight }) => aKey(key, { weight }, weight));
    this.chain = new SimulatedChain(keys, this.#rules === 2 ? '0.4.0' : '0.3.0', `network ${seed}`);
    const work = owners.length * Math.round(2500 * 4 ** this.#world());
    this.#demand = [800, 1200].map((price) => ({ ...DEMAND, work, price, pay: strategy.pay }));
    this.bought = strategy.orders?.(work) ?? [];
  }

  run(): this {
    while (this.chain.period < LAST_PERIOD) this.#next();
    return this;
  }

  #next(): void {
    const { chain, seats } = this;
    const [period, rules] = [++chain.period, this.#rules];
    for (const order of [...this.bought, ...this.#demand]) if (order.start === period) chain.submit(order);
    this.#offline = period === LAST_PERIOD ? [] : this.#outages();
    const online = seats.filter((seat) => !this.#offline.includes(seat));
    const charters = new Map<Code, ChainCharter>();
    const charterOf = ({ code }: Seat): ChainCharter => {
      const charter = charters.get(code) ?? this.#charter(code);
      charters.set(code, charter);
      return charter;
    };
    const watch = (): void => {
      for (const seat of online)
        for (const { id, isPaused, bonded } of charterOf(seat).work)
          seat.ledger.watch(id, period, isPaused ? [] : bonded);
    };
    watch();
    for (const [id, order] of chain.orders) {
      if (order.flaw === 'unloadable') continue;
      const loaded = online.filter((seat) => jobIn(charterOf(seat), id)?.model !== undefined);
      const working = train({ id, order, period, rules, seats: loaded, charterOf, random: this.#draws });
      if (working.length > 0 && order.flaw !== 'fruitless') this.#certified.set(id, period);
      this.#bond(id, working);
    }
    // The operators read the new bonds.
    charters.clear();
    watch();
    const versions = [...this.#certified].map(([id, height]) => versionOf(height, id));
    const draft = vote({ period, rules, seats, online, charterOf, earlier: chain.statements, versions });
    if (draft !== undefined) chain.settle(draft);
  }

  /** Up to a minority of the owners. None is offline twice in a row, which would rightly cost its bonds. */
  #outages(): readonly Seat[] {
    const most = minorityOf(new Set(this.seats.map(({ owner }) => owner)).size);
    const candidates = this.seats.filter((seat) => !seat.isPlayer && !this.#offline.includes(seat));
    const chosen = shuffle(Int32Array.from(candidates.keys()), this.#world).slice(
      0,
      Math.floor(this.#world() * (most + 1)),
    );
    return candidates.filter((_, at) => chosen.includes(at));
  }

  /** A job that cannot be loaded is stuck within minutes, which is at once in a period of a day. */
  #charter(code: Code): ChainCharter {
    const options = { view: this.chain.view(), accepts: ACCEPTS, isJoint: true };
    const present = new Set(this.#matches.get(code)?.flatMap(({ job, model }) => (model ? [job.id] : [])));
    const stuck = new Set([...this.chain.orders].flatMap(([id, { flaw }]) => (flaw === 'unloadable' ? [id] : [])));
    const matches = code.matchJobs({ ...options, present, stuck });
    this.#matches.set(code, matches);
    return this.chain.charter(code.charterJobs(matches, { ...options, uidOf: ({ model }) => model?.uid }));
  }

  #bond(id: number, working: readonly Seat[]): void {
    for (const [code, seats] of Map.groupBy(working, (seat) => seat.code)) {
      const { calls } = code.planBonds({
        ...{ view: this.chain.view(), matches: this.#matches.get(code) ?? [], account: GAS_ACCOUNT },
        ourKeys: seats.map(({ key }) => key),
        isWorking: (_, job) => job.id === id,
      });
      for (const call of calls) if (call.do === 'take') this.chain.take(id, call.key);
    }
  }
}

function seatsOf({ owners, strategy: played }: MarketOptions): readonly Seat[] {
  return owners.flatMap((code, owner) => {
    const isPlayer = owner < (played.isCoalition ? minorityOf(owners.length) : 1);
    const strategy = isPlayer ? played : {};
    const { keys = 1 } = strategy;
    return Array.from({ length: keys }, (_, at) => ({
      ...{ key: anAddress(0x1000 * (owner + 1) + at), owner: `owner-${owner}`, weight: WEIGHT / keys },
      ...{ code, isPlayer, strategy, ledger: new code.Ledger(), paces: new Map(), seen: new Map(), cost: 0 },
    }));
  });
}
