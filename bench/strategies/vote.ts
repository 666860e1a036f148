import {
  abandonPeriods,
  type Draft,
  draftOf,
  Electorate,
  type Facts,
  needsOldRows,
  objectionTo,
  type Sheet,
} from '../../src/market/settlement/index.ts';
import { NEWEST_RULES, sheetSchema } from '../../src/market/settlement/sheet.ts';
import type { ChainCharter } from '../../src/network/membership/index.ts';
import type { Seat } from './seat.ts';

const EMPTY_SHEET: Sheet = { rows: [], convicted: [], members: [], done: [], unexposed: [] };

export interface VoteOptions extends Pick<Facts, 'earlier' | 'versions'> {
  readonly period: number;
  readonly seats: readonly Seat[];
  readonly online: readonly Seat[];
  readonly charter: ChainCharter;
}

/** The first draft that a quorum approves, or undefined. All voters get the same sheets, and each has two turns. */
export function vote(options: VoteOptions): Draft | undefined {
  const { period, seats, online, charter, earlier, versions } = options;
  const authors = online.filter(({ strategy }) => strategy.withholdsSheet !== true);
  const sheets = new Map(authors.map((seat) => [seat.key, ownSheet(seat, options)]));
  const electorate = new Electorate({ period, weights: seats });
  const facts: Facts = {
    ...{ chain: charter, electorate, workers: seats, isPaired: () => true },
    ...{ sheets, earlier, versions, rules: NEWEST_RULES },
  };
  if (!electorate.isQuorum(sheets.keys())) return undefined;
  const players = seats.filter(({ isPlayer }) => isPlayer).map(({ key }) => key);
  for (let turn = 0; turn < 2 * seats.length; turn++) {
    const proposer = online.find(({ key }) => key === electorate.proposerOf(turn));
    if (proposer === undefined) continue;
    const honest = draftOf(facts);
    const draft = proposer.strategy.propose?.(honest, facts, players) ?? honest;
    const checks = { isChecked: () => true, isApproved: false };
    // All have the same facts, so one checks for all.
    const isAcceptable = objectionTo(draft, facts, checks) === undefined;
    const approving = online.filter(({ strategy }) =>
      strategy.propose !== undefined && turn < seats.length ? proposer.isPlayer : isAcceptable,
    );
    if (electorate.isQuorum(approving.map(({ key }) => key))) return draft;
  }
  return undefined;
}

function ownSheet(seat: Seat, { period, seats, charter: chain }: VoteOptions): Sheet {
  const isDeferred = chain.work.some((job) => !job.isClosed && needsOldRows(chain, job));
  const first = isDeferred ? 0 : Math.min(chain.nextPeriod, period - abandonPeriods(chain) + 1);
  const rows = seat.ledger.rows(first, period);
  const rules = { newest: NEWEST_RULES, inForce: NEWEST_RULES } as const;
  const { lie } = seat.strategy;
  if (lie === undefined) return { ...EMPTY_SHEET, rules, rows };
  const isFriend = (key: string): boolean => seats.some((one) => one.key === key && one.isPlayer);
  const lies = rows.map((row) => ({ ...row, tallies: row.tallies.map((one) => (isFriend(one.key) ? one : lie(one))) }));
  return sheetSchema.parse({ ...EMPTY_SHEET, rules, rows: lies });
}
