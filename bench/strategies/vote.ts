import type { Draft, Facts, Sheet } from '../../src/market/settlement/index.ts';
import { NEWEST_RULES, type PayRules, sheetSchema } from '../../src/market/settlement/sheet.ts';
import type { ChainCharter } from '../../src/network/membership/index.ts';
import { CURRENT } from './code.ts';
import type { Seat } from './seat.ts';

const EMPTY_SHEET: Sheet = { rows: [], convicted: [], members: [], done: [], unexposed: [] };

export interface VoteOptions extends Pick<Facts, 'earlier' | 'versions'> {
  readonly period: number;
  readonly rules: PayRules;
  readonly seats: readonly Seat[];
  readonly online: readonly Seat[];
  readonly charterOf: (seat: Seat) => ChainCharter;
}

/** The first draft that a quorum approves, or undefined. All voters get the same sheets, and each has two turns. */
export function vote(options: VoteOptions): Draft | undefined {
  const { period, seats, online, charterOf, earlier, versions, rules } = options;
  const authors = online.filter(({ strategy }) => strategy.withholdsSheet !== true);
  const sheets = new Map(authors.map((seat) => [seat.key, ownSheet(seat, options)]));
  const factsOf = (seat: Seat): Facts => ({
    ...{ chain: charterOf(seat), electorate: new seat.code.Electorate({ period, weights: seats }) },
    ...{ workers: seats, isPaired: () => true, sheets, earlier, versions, rules },
  });
  const [first] = online;
  const electorate = first && factsOf(first).electorate;
  if (electorate?.isQuorum(sheets.keys()) !== true) return undefined;
  const players = seats.filter(({ isPlayer }) => isPlayer).map(({ key }) => key);
  // Owners of one release have the same facts, so one checks for all.
  const checkers = [...new Map(online.map((seat) => [seat.code, seat])).values()];
  for (let turn = 0; turn < 2 * seats.length; turn++) {
    const proposer = online.find(({ key }) => key === electorate.proposerOf(turn));
    if (proposer === undefined) continue;
    const facts = factsOf(proposer);
    const honest = proposer.code.draftOf(facts);
    const draft = proposer.strategy.propose?.(honest, facts, players) ?? honest;
    const checks = { isChecked: () => true, isApproved: false };
    const content = checkers.filter((seat) => seat.code.objectionTo(draft, factsOf(seat), checks) === undefined);
    const approving = online.filter(({ strategy, code }) =>
      strategy.propose !== undefined && turn < seats.length
        ? proposer.isPlayer
        : content.some((one) => one.code === code),
    );
    if (electorate.isQuorum(approving.map(({ key }) => key))) return draft;
  }
  return undefined;
}

function ownSheet(seat: Seat, { period, seats, charterOf, rules: inForce }: VoteOptions): Sheet {
  const chain = charterOf(seat);
  const isDeferred = inForce === 2 && chain.work.some((job) => !job.isClosed && seat.code.needsOldRows(chain, job));
  const first = isDeferred ? 0 : Math.min(chain.nextPeriod, period - seat.code.abandonPeriods(chain) + 1);
  const rows = seat.ledger.rows(first, period);
  const rules = seat.code === CURRENT ? { rules: { newest: NEWEST_RULES, inForce } } : {};
  const { lie } = seat.strategy;
  if (lie === undefined) return { ...EMPTY_SHEET, ...rules, rows };
  const isFriend = (key: string): boolean => seats.some((one) => one.key === key && one.isPlayer);
  const lies = rows.map((row) => ({ ...row, tallies: row.tallies.map((one) => (isFriend(one.key) ? one : lie(one))) }));
  return sheetSchema.parse({ ...EMPTY_SHEET, ...rules, rows: lies });
}
