import { seeded } from '../../src/lib/base/index.ts';
import { isMajority, type RatedVoter } from '../../src/network/trust/index.ts';
import { type Row, row } from '../figures.ts';
import { VotingFleet } from './fleet.ts';

const VALIDATORS = 30;
/** Numbers of validators that are offline, and that ignore the factors. Half is the worst case, since neither side has a quorum. */
const TROUBLED = { offline: 9, ignoring: 15 } as const;

/** The factor of each validator, in percent. */
const DISTRIBUTIONS: Readonly<Record<string, (index: number) => number>> = {
  equal: () => 100,
  third_low: (index) => (index < VALIDATORS / 3 ? 25 : 100),
  spread: (index) => 25 + 5 * Math.round((15 * index) / (VALIDATORS - 1)),
  two_thirds_low: (index) => (index < (2 * VALIDATORS) / 3 ? 25 : 100),
  four_fifths_low: (index) => (index < (4 * VALIDATORS) / 5 ? 25 : 100),
};

/** What factors cost in liveness, for validators with equal stakes. @param heights number of heights for each figure */
export async function livenessRows(heights: number): Promise<readonly Row<string>[]> {
  const rows: Row<string>[] = [];
  for (const [name, factorOf] of Object.entries(DISTRIBUTIONS)) {
    const factors = Array.from({ length: VALIDATORS }, (_, index) => factorOf(index));
    const needed = neededOfWorst(factors);
    const offline = await run(factors, heights, 'offline');
    const ignoring = await run(factors, heights, 'ignoring');
    rows.push(
      row(`${name}_blocking`, percent(VALIDATORS - needed + 1, VALIDATORS), '%', 'least stake that stops all versions'),
      row(`${name}_online`, percent(needed, VALIDATORS), '%', 'stake online that is enough, whichever it is'),
      row(`${name}_certified`, offline.certified, '%', 'heights certified with a random 30 % offline'),
      row(`${name}_s`, offline.seconds, 's', 'their mean time to a certificate'),
      row(`${name}_mixed`, ignoring.certified, '%', 'heights certified while a random half ignore the factors'),
    );
  }
  return rows;
}

const percent = (part: number, whole: number): number => Math.round((100 * part) / whole);

/** How many of the worst-rated validators a certificate needs. */
function neededOfWorst(factors: readonly number[]): number {
  const voters = factors.toSorted((a, b) => a - b).map((factor): RatedVoter => ({ weight: 1, factor }));
  return (
    1 + voters.findIndex((_, at) => 3 * (at + 1) >= 2 * voters.length && isMajority(voters.slice(0, at + 1), voters))
  );
}

async function run(factors: readonly number[], heights: number, trouble: 'offline' | 'ignoring') {
  const random = seeded(1);
  const fleet = new VotingFleet(VALIDATORS, { factors, isSigned: false });
  const seconds: number[] = [];
  for (let height = 0; height < heights; height++) {
    const drawn = new Set<number>();
    while (drawn.size < TROUBLED[trouble]) drawn.add(Math.floor(random() * VALIDATORS));
    const result = await fleet.certifyNext({ [trouble]: drawn });
    if (result !== undefined) seconds.push(result.seconds);
  }
  return {
    certified: percent(seconds.length, heights),
    seconds: seconds.reduce((sum, one) => sum + one, 0) / seconds.length,
  };
}
