import type { Accepts } from '../../src/api/index.ts';
import { type Random, seeded, seedOf, shuffle } from '../../src/lib/base/index.ts';
import { Ledger } from '../../src/market/settlement/index.ts';
import type { ChainCharter } from '../../src/network/membership/index.ts';
import { planBonds } from '../../src/operator/jobs/calls.ts';
import { charterJobs } from '../../src/operator/jobs/charter-jobs.ts';
import { type Match, matchJobs } from '../../src/operator/jobs/match.ts';
import { aKey, anAddress, TOKEN } from '../../test/unit/market/chain/views.ts';
import { versionOf } from '../../test/unit/market/settlement/fixtures.ts';
import { type Order, SimulatedChain } from './chain.ts';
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
  /** Their number. The first ones are the players. */
  readonly owners: number;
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
    const deposits = Array.from({ length: owners }, () =>
      isUnequal ? 5 * Math.round((WEIGHT / 5) * 10 ** (random() - 0.5)) : WEIGHT,
    );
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
  readonly #world: Random;
  readonly #draws: Random;
  /** The last decision of the operators. */
  #matches: readonly Match[] = [];
  /** By job: the last period with a certified version. */
  readonly #certified = new Map<number, number>();
  #offline: readonly Seat[] = [];

  constructor(options: MarketOptions) {
    const { owners, strategy, seed } = options;
    this.#world = seeded(seedOf(`world ${seed}`));
    this.#draws = seeded(seedOf(`draws ${seed}`));
    this.seats = seatsOf(options);
    const keys = this.seats.map(({ key, weight }) => aKey(key, { weight }, weight));
    this.chain = new SimulatedChain(keys, `network ${seed}`);
    const work = owners * Math.round(2500 * 4 ** this.#world());
    this.#demand = [800, 1200].map((price) => ({ ...DEMAND, work, price, pay: strategy.pay }));
    this.bought = strategy.orders?.(work) ?? [];
  }

  run(): this {
    while (this.chain.period < LAST_PERIOD) this.#next();
    return this;
  }

  #next(): void {
    const { chain, seats } = this;
    const period = ++chain.period;
    for (const order of [...this.bought, ...this.#demand]) if (order.start === period) chain.submit(order);
    this.#offline = period === LAST_PERIOD ? [] : this.#outages();
    const online = seats.filter((seat) => !this.#offline.includes(seat));
    let charter = this.#charter();
    const watch = (): void => {
      for (const seat of online)
        for (const { id, isPaused, bonded } of charter.work) seat.ledger.watch(id, period, isPaused ? [] : bonded);
    };
    watch();
    for (const [id, order] of chain.orders) {
      if (order.flaw === 'unloadable' || jobIn(charter, id)?.model === undefined) continue;
      const working = train({ id, order, period, seats: online, charter, random: this.#draws });
      if (working.length > 0 && order.flaw !== 'fruitless') this.#certified.set(id, period);
      this.#bond(id, working);
    }
    // The operators read the new bonds.
    charter = this.#charter();
    watch();
    const versions = [...this.#certified].map(([id, height]) => versionOf(height, id));
    const draft = vote({ period, seats, online, charter, earlier: chain.statements, versions });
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
  #charter(): ChainCharter {
    const options = { view: this.chain.view(), accepts: ACCEPTS, isJoint: true };
    const present = new Set(this.#matches.flatMap(({ job, model }) => (model ? [job.id] : [])));
    const stuck = new Set([...this.chain.orders].flatMap(([id, { flaw }]) => (flaw === 'unloadable' ? [id] : [])));
    this.#matches = matchJobs({ ...options, present, stuck });
    return this.chain.charter(charterJobs(this.#matches, { ...options, uidOf: ({ model }) => model?.uid }));
  }

  #bond(id: number, working: readonly Seat[]): void {
    const { calls } = planBonds({
      ...{ view: this.chain.view(), matches: this.#matches, account: GAS_ACCOUNT },
      ourKeys: working.map(({ key }) => key),
      isWorking: (_, job) => job.id === id,
    });
    for (const call of calls) if (call.do === 'take') this.chain.take(id, call.key);
  }
}

function seatsOf(options: MarketOptions): readonly Seat[] {
  const { strategy: played } = options;
  const deposits = depositsOf(options);
  return deposits.flatMap((deposit, owner) => {
    const isPlayer = owner < (played.isCoalition ? belowThird(deposits, sumOf(deposits)) : 1);
    const strategy = isPlayer ? played : {};
    const { keys = 1 } = strategy;
    return Array.from({ length: keys }, (_, at) => ({
      ...{
        key: anAddress(0x1000 * (owner + 1) + at),
        owner: `owner-${owner}`,
        weight: deposit / keys,
      },
      ...{ isPlayer, strategy, ledger: new Ledger(), paces: new Map(), seen: new Map(), cost: 0 },
      suspicions: new Map(),
    }));
  });
}
