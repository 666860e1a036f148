import { type Random, seeded } from '../../src/lib/base/index.ts';
import {
  type AuditOutcome,
  creditOf,
  drawClaims,
  findingsOf,
  sumOfFindings,
  tallyOf,
} from '../../src/network/audit/index.ts';
import { grid } from '../figures.ts';

const AUDITORS = 8;
/** Updates in a commitment and in a minute, with the default settings. */
const [PER_COMMITMENT, PER_MINUTE] = [25, 300];
const MINUTES = [1, 10, 60];

interface Gamble {
  readonly name: string;
  /** Share of the updates that are not computed. The validator is silent if one of them is drawn. */
  readonly skipped: number;
  /** Auditors that report no failure, */
  readonly friends?: number;
  /** and auditors that report the worst that they can. */
  readonly enemies?: number;
}

const GAMBLES: readonly Gamble[] = [
  { name: 'skips 2 %', skipped: 0.02 },
  { name: 'skips 10 %', skipped: 0.1 },
  { name: 'skips 50 %', skipped: 0.5 },
  { name: 'skips 90 %', skipped: 0.9 },
  { name: 'skips 10 %, 2 friends', skipped: 0.1, friends: 2 },
  { name: 'skips 50 %, 2 friends', skipped: 0.5, friends: 2 },
  { name: 'skips 10 %, 3 friends', skipped: 0.1, friends: 3 },
  { name: 'skips 50 %, 3 friends', skipped: 0.5, friends: 3 },
  { name: 'honest, 1 enemy', skipped: 0, enemies: 1 },
  { name: 'honest, 3 enemies', skipped: 0, enemies: 3 },
];

/** Credited updates for each computed one, with the product's draws, tallies and credit. */
function play({ skipped, friends = 0, enemies = 0 }: Gamble, updates: number, random: Random): number {
  const tallies = Array.from({ length: AUDITORS }, (_, auditor) => {
    const failing = auditor < friends ? 0 : skipped;
    const found = [];
    for (let seen = 0, count = PER_COMMITMENT; seen < updates; seen += count) {
      const { indices, stride } = drawClaims({ count, seen, auditors: AUDITORS, isFirst: seen === 0, random });
      const outcomes = indices.map((): AuditOutcome => (random() < failing ? 'unanswered' : 'passed'));
      found.push(findingsOf({ count, steps: 1, stride, outcomes }));
    }
    const tally = { ...tallyOf(sumOfFindings(found)), weight: 1 };
    return auditor < enemies ? { ...tally, failed: tally.audited, doubted: Number.MAX_SAFE_INTEGER } : tally;
  });
  return creditOf(tallies).credited / (updates * (1 - skipped));
}

/** One run of a validator that skips some updates is a matter of luck. This is the mean of many simulated ones. */
export function measureOdds(runs: number) {
  const random = seeded(1);
  const mean = (gamble: Gamble, minutes: number): number =>
    Array.from({ length: runs }, () => play(gamble, minutes * PER_MINUTE, random)).reduce((a, b) => a + b) / runs;
  return GAMBLES.map((gamble) => ({ ...gamble, pay: MINUTES.map((minutes) => mean(gamble, minutes)) }));
}

export const oddsTable = (odds: ReturnType<typeof measureOdds>): string =>
  grid(
    ['validator', ...MINUTES.map((minutes) => `pay after ${minutes} min`)],
    odds.map(({ name, pay }) => [name, ...pay.map((value) => value.toFixed(2))]),
  );
