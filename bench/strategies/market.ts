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
/** The usual deposit of an owner. */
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
  /** Whether the deposits of owners differ, by a factor of up to ten. */
  readonly isUnequal?: boolean | undefined;
}

/** The most equal owners that have less than a third of the weight. */
const minorityOf = (owners: number): number => Math.floor((owners - 1) / 3);

/** The longest start of a list that has less than a third of all weight. */
function belowThird(weights: readonly number[], total: number): number {
  let sum = 0;
  const count = weights.findIndex((weight) => {
    sum += weight;
    return 3 * sum >= total;
  });
  return count < 0 ? weights.length : count;
}

const sumOf = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0);

/** No owner has a third. The deposits are multiples of five, so that they can be split into five keys. */
function depositsOf({ owners, seed, isUnequal }: MarketOptions): readonly number[] {
  const random = seeded(seedOf(`deposits ${seed}`));
  for (;;) {
    const deposits = owners.map(() => (isUnequal ? 5 * Math.round((WEIGHT / 5) * 10 ** (random() - 0.5)) : WEIGHT));
    if (!isUnequal || 3 * Math.max(...deposits) < sumOf(deposits)) return deposits;
  }
}

/** A joint network. Demand and outages depend on the seed, and not on what the players do. */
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

  /** Up to a minority of the owners, and of the weight. None is offline twice in a row, which would rightly cost its bonds. */
  #outages(): readonly Seat[] {
    const most = minorityOf(new Set(this.seats.map(({ owner }) => owner)).size);
    const candidates = this.seats.filter((seat) => !seat.isPlayer && !this.#offline.includes(seat));
    const chosen = shuffle(Int32Array.from(candidates.keys()), this.#world).slice(
      0,
      Math.floor(this.#world() * (most + 1)),
    );
    const drawn = candidates.filter((_, at) => chosen.includes(at));
    const total = sumOf(this.seats.map(({ weight }) => weight));
    return drawn.slice(
      0,
      belowThird(
        drawn.map(({ weight }) => weight),
        total,
      ),
    );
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

function seatsOf(options: MarketOptions): readonly Seat[] {
  const { owners, strategy: played } = options;
  const deposits = depositsOf(options);
  return owners.flatMap((code, owner) => {
    const isPlayer = owner < (played.isCoalition ? belowThird(deposits, sumOf(deposits)) : 1);
    const strategy = isPlayer ? played : {};
    const { keys = 1 } = strategy;
    return Array.from({ length: keys }, (_, at) => ({
      ...{
        key: anAddress(0x1000 * (owner + 1) + at),
        owner: `owner-${owner}`,
        weight: (deposits[owner] ?? WEIGHT) / keys,
      },
      ...{ code, isPlayer, strategy, ledger: new code.Ledger(), paces: new Map(), seen: new Map(), cost: 0 },
      suspicions: new Map(),
    }));
  });
}
