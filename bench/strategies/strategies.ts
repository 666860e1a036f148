import type { Address } from '../../src/market/chain/index.ts';
import type { Draft, Facts, Row } from '../../src/market/settlement/index.ts';
import type { Order } from './chain.ts';

type Tally = Row['tallies'][number];

/** How the players differ from honest owners. Without any field, they do not. */
export interface Strategy {
  /** The largest coalition below a third plays it, and not one owner. */
  readonly isCoalition?: boolean;
  /** How the jobs of honest buyers pay. */
  readonly pay?: Order['pay'];
  /** Each player divides its deposit among so many keys. */
  readonly keys?: number;
  /** The steps that it claims, as a multiple of those of an honest key. */
  readonly effort?: number;
  /** The share of its claims that it has not computed. It leaves their audits unanswered, so there is no evidence. */
  readonly invented?: number;
  /** When it does so. Default: always. `unsuspected`: while no honest auditor looks closer. `last`: in the last period of a job. */
  readonly inventsWhen?: 'unsuspected' | 'last';
  /** It reports failed audits of all honest keys, so that these are audited more. */
  readonly accuses?: boolean;
  /** It shows its claims to the other players and one honest owner, another in each period. */
  readonly showsOne?: boolean;
  /** It does not report that it has loaded the model, so the others expect no work from it. */
  readonly hides?: boolean;
  /** It believes all claims, and repeats none. */
  readonly skipsAudits?: boolean;
  /** Its models are merged before those of the others. */
  readonly isFirst?: boolean;
  /** What its sheet says of an honest key. */
  readonly lie?: (tally: Tally) => Tally;
  readonly withholdsSheet?: boolean;
  /** What it proposes. It approves no proposal of an honest owner in their first turns. */
  readonly propose?: (draft: Draft, facts: Facts, players: readonly Address[]) => Draft;
  /** The jobs that it buys. @param work what an honest buyer wants in a period */
  readonly orders?: (work: number) => readonly Order[];
  /** So many pieces are asked for at once, from an honest owner that keeps a result. */
  readonly challenges?: number;
}

const doubt = (tally: Tally): Tally => ({ ...tally, failed: tally.audited, doubted: tally.claimed });
const deny = (tally: Tally): Tally => ({ ...tally, claimed: 0, audited: 0 });

/** Adds so many thousandths to the new pay of players, and takes as many from that of all others. */
const skim =
  (thousandths: bigint): NonNullable<Strategy['propose']> =>
  (draft, { chain }, players) => ({
    ...draft,
    reports: draft.reports.map((report) => {
      const before = chain.work.find(({ id }) => id === report.job)?.pays;
      const pays = report.pays.map(({ key, amount }) => {
        const part = ((amount - BigInt(before?.find((pay) => pay.key === key)?.amount ?? 0)) * thousandths) / 1000n;
        return { key, amount: players.includes(key) ? amount + part : amount - part };
      });
      return { ...report, pays };
    }),
  });

/** By default, tiny jobs that are there before those of honest buyers. */
const jobs = (count: number, order: Partial<Order>): readonly Order[] =>
  Array.from({ length: count }, () => ({ start: 1, periods: 1000, work: 100, price: 500, ...order }));

const inEachPeriod = (order: Partial<Order>): readonly Order[] =>
  Array.from({ length: 16 }, (_, at) => jobs(2, { ...order, start: at + 1, periods: 1 })).flat();

const isCoalition = true;

export const STRATEGIES = {
  'doubt others': { lie: doubt },
  'withhold a sheet': { withholdsSheet: true },
  race: { effort: 27 },
  'race for the first gain': { pay: 'gain', isFirst: true },
  idle: { effort: 0 },
  'work 5 % less': { effort: 0.95 },
  'work half': { effort: 0.5 },
  'hide from the others': { hides: true },
  'skip audits': { skipsAudits: true },
  'invent a tenth': { invented: 0.1 },
  'split into 5 keys': { keys: 5 },
  'buy its own job': { orders: (work) => jobs(1, { start: 6, periods: 4, work: 3 * work, price: 1000 }) },
  'squat with tiny jobs': { orders: () => jobs(2, {}) },
  'squat with budgets of 1 wei': { orders: () => inEachPeriod({ price: 5000, budget: 1n }) },
  'squat with slow jobs': { orders: (work) => jobs(2, { work, price: 2000, flaw: 'slow' }) },
  'squat without results': { orders: (work) => jobs(2, { work, price: 2000, flaw: 'fruitless' }) },
  'squat with 12 unloadable jobs': { orders: (work) => jobs(12, { work, price: 2000, flaw: 'unloadable' }) },
  'squat with 100 unloadable jobs': { orders: (work) => jobs(100, { work, price: 2000, flaw: 'unloadable' }) },
  'outbid with 12 unloadable jobs': { orders: (work) => jobs(12, { start: 6, work, price: 9000, flaw: 'unloadable' }) },
  'flood challenges': { challenges: 1200 },
  'coalition: doubt others': { isCoalition, lie: doubt },
  'coalition: deny their work': { isCoalition, lie: deny },
  'coalition: withhold sheets': { isCoalition, withholdsSheet: true },
  'coalition: race and doubt': { isCoalition, effort: 27, lie: doubt },
  'coalition: work half': { isCoalition, effort: 0.5 },
  'coalition: invent a tenth': { isCoalition, invented: 0.1 },
  'coalition: invent half': { isCoalition, invented: 0.5 },
  'coalition: invent a twentieth': { isCoalition, invented: 0.05 },
  'coalition: invent until suspected': { isCoalition, invented: 0.5, inventsWhen: 'unsuspected' },
  'coalition: invent at the end': { isCoalition, invented: 0.5, inventsWhen: 'last' },
  'coalition: accuse and doubt': { isCoalition, accuses: true, lie: doubt },
  'coalition: invent, show to one': { isCoalition, invented: 0.5, showsOne: true },
  'coalition: propose 1.9 % more': { isCoalition, propose: skim(19n) },
  'coalition: propose 20 % more': { isCoalition, propose: skim(200n) },
} as const satisfies Record<string, Strategy>;
