/** Computes the worked examples of the manual with the real code, and looks for the results in the pages. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { type Accepts, completeSpec, TrainingSpec, WrittenSpec } from '../../../src/api/index.ts';
import type { ChainJob } from '../../../src/market/chain/index.ts';
import { draftOf, Ledger, quote, type Sheet } from '../../../src/market/settlement/index.ts';
import { fairParts, levelledParts } from '../../../src/market/settlement/shares.ts';
import { keysOf, readTable, type SplitBasis, stableSplit, tableSpecOf } from '../../../src/ml/data/index.ts';
import { rankOf } from '../../../src/ml/data/row-keys.ts';
import { mergeShare } from '../../../src/ml/learning/exchange/merge.ts';
import { heldOutRows } from '../../../src/ml/learning/thread/held-out-rows.ts';
import { scheduleOf } from '../../../src/ml/learning/thread/lora/schedule.ts';
import { drawClaims } from '../../../src/network/audit/draw.ts';
import { balanceOf } from '../../../src/network/audit/index.ts';
import { isMajority, ratedWeightOf } from '../../../src/network/trust/index.ts';
import { isQuorum } from '../../../src/network/trust/votes/quorum.ts';
import { matchJobs } from '../../../src/operator/jobs/match.ts';
import { offerOf } from '../../../src/operator/jobs/policy.ts';
import { factorOfScore } from '../../../src/operator/network/factors.ts';
import { planLeases } from '../../../src/operator/privacy/leases.ts';
import { TOKEN } from '../market/chain/views.ts';
import {
  address,
  attested,
  chainOf,
  electorateOf,
  jobOf,
  paysIn,
  rowOf,
  sheetOf,
} from '../market/settlement/fixtures.ts';
import { patients, WARD_DATA } from '../ml/learning/wards.ts';
import { job, viewOf } from '../operator/jobs/fixtures.ts';

/** A page without its line breaks. */
const textOf = (path: string): string => readFileSync(path, 'utf8').replace(/\s+/g, ' ');

const written = (value: number): string => value.toLocaleString('en-US');
const inTokens = (amount: bigint): number => Number((amount * 1000n) / TOKEN) / 1000;

/** Neighbouring cells of a table, as Markdown. */
const cells = (...values: readonly (string | number)[]): string =>
  `| ${values.map((value) => (typeof value === 'number' ? written(value) : value)).join(' | ')} |`;

describe('docs/market/pay.md', () => {
  const page = textOf('docs/market/pay.md');
  const names = ['A', 'B', 'C', 'D'];
  const weights = [30, 30, 20, 20];
  const terms = {
    wanted: 10_000,
    price: 10_000n * TOKEN,
    maxPrice: 20_000n * TOKEN,
    earned: 0n,
    budget: 1000n * TOKEN,
  };
  const published = jobOf({ price: `${terms.price}`, maxPrice: `${terms.maxPrice}`, budget: `${terms.budget}` });

  /** @param steps what its author has seen of each validator */
  const reportOf = (steps: readonly number[]): Sheet =>
    sheetOf({ rows: [rowOf(0, steps)], rules: { newest: 2, inForce: 2 } });
  const statementOf = (reports: Sheet | readonly Sheet[]) =>
    draftOf(attested(0, reports, { electorate: electorateOf(0, weights), chain: chainOf({ work: [published] }) }));
  const effortsOf = (steps: readonly number[], of: readonly number[]) =>
    new Map(steps.map((value, at) => [address(at + 1), { value, weight: of[at]! }]));

  it('has the pay of each validator', () => {
    const credited = [9000, 5000, 2100, 1000];
    const paidSteps = [...fairParts(effortsOf(credited, weights), terms.wanted).values()];
    const pays = paysIn(statementOf(reportOf(credited))).map(inTokens);
    for (const [at, name] of names.entries()) {
      const share = (terms.wanted * weights[at]!) / 100;
      expect(page).toContain(cells(name, `${weights[at]} %`, credited[at]!, share, paidSteps[at]!, pays[at]!));
    }
  });

  it.each([
    ['all agree', [1000, 1000, 1000, 1000]],
    ['D exaggerates', [1000, 1000, 1000, 5000]],
    ['A and B each doubt 100 steps', [800, 800, 1000, 1000]],
    ['C lies to harm D', [1000, 1000, 0, 1000]],
    ['A doubts 100 steps, and B 200', [800, 600, 1000, 1000]],
  ])('has the credit if %s', (title, figures) => {
    const reports = figures.map((figure): Sheet => {
      const row = rowOf(0, [2000, 2000, 2000, Math.max(1000, figure)]);
      const doubted = Math.max(0, 1000 - figure) / 2;
      const tallies = row.tallies.map((tally) => (tally.key === address(4) ? { ...tally, doubted } : tally));
      return { ...reportOf([]), rows: [{ ...row, tallies }] };
    });
    // Fewer steps are done than wanted, so each is paid, with a hundredth of a token.
    const credit = Math.round(100 * inTokens(paysIn(statementOf(reports))[3]!));
    expect(page).toContain(cells(title, ...figures, credit));
  });

  it.each([17_100, 10_000, 8000, 0])('has the cost and the next price after %i steps', (steps) => {
    const { reports } = statementOf(reportOf(weights.map((weight) => (steps * weight) / 100)));
    const counted = reports[0]?.work.at(-1) ?? 0;
    const { earned, price } = quote(terms, [counted]);
    expect(page).toContain(cells(steps, counted, inTokens(earned), inTokens(price)));
  });

  it('has the cost of a gain, and how it is divided', () => {
    const { earned } = quote({ ...terms, wanted: 100_000, price: 200n * TOKEN }, [40_000]);
    expect(page).toContain(`the loss falls by 0.04, the period costs ${inTokens(earned)} tokens`);
    const parts = levelledParts(effortsOf([9000, 3000, 2000, 1000], [1, 1, 1, 1]), 4);
    expect(page).toContain(`divided as ${[...parts.values()].map((part) => part / 1000).join(' : ')}.`);
  });

  it('has the gain of a sender that damages a model and repairs it', () => {
    const ledger = new Ledger();
    const entry = { job: 1, period: 0, key: address(1), pay: 'gain' } as const;
    ledger.addMerge(entry, { before: 0.5, after: 0.6 });
    ledger.addMerge(entry, { before: 0.6, after: 0.48 });
    const gain = ledger.rows(0, 0)[0]!.tallies[0]!.claimed / 1_000_000;
    expect(page).toContain(`from 0.50 to 0.60 and then lowers it to 0.48, its gain is ${gain}.`);
  });
});

describe('docs/market/matching.md', () => {
  const page = readFileSync('docs/market/matching.md', 'utf8');
  const accepts: Accepts = parse(/```yaml\n([^`]+)/.exec(page)![1]!).accepts;

  const wanting = (id: number, work: number, price: number, maxPrice = 200): ChainJob =>
    job(id, price, { end: 100, terms: { ...job(id, price).terms, work, maxPrice: BigInt(maxPrice) * TOKEN } });
  const havingPaid = (tokens: bigint, payer: ChainJob): ChainJob => ({
    ...payer,
    earned: tokens * TOKEN,
    assigned: tokens * TOKEN,
  });
  const [first, second] = [wanting(1, 100_000, 60), wanting(2, 50_000, 80)];
  const matchesIn = (period: number, jobs: readonly ChainJob[]) =>
    matchJobs({ accepts, view: viewOf(jobs, { period, nextPeriod: period, periodSeconds: 86_400 }) });

  it('has the offer and the phase of each new job', () => {
    const jobs = [first, second, wanting(3, 30_000, 100), wanting(4, 10_000, 60), wanting(5, 500_000, 30, 40)];
    for (const { job: one, phase } of matchesIn(1, jobs)) {
      const amounts = [one.price, one.terms.maxPrice, offerOf(one)].map(inTokens);
      expect(page).toContain(cells(one.id, one.terms.work, ...amounts, `\`${phase}\``));
    }
  });

  it.each([
    ['offers 8', { ...wanting(6, 80_000, 100), start: 6 }],
    ['offers 20', { ...wanting(6, 200_000, 100), start: 6 }],
    ['has paid 20 for its first period', havingPaid(20n, { ...wanting(6, 200_000, 100), start: 5 })],
  ])('has the jobs in training if a later one %s', (title, later) => {
    const matches = matchesIn(6, [havingPaid(5n * 6n, first), havingPaid(5n * 4n, second), later]);
    const trained = matches.filter(({ phase }) => phase === 'Training').map((match) => match.job.id);
    expect(page).toContain(cells(title, trained.join(', ')));
  });
});

describe('docs/guides/held-out-rows.md', () => {
  const page = textOf('docs/guides/held-out-rows.md');
  const sizes = { seed: 42, testRows: 2, validationRows: 2 };

  const tableOf = (inputs: readonly number[]) => {
    const lines = ['size,label', ...inputs.map((input, at) => `${input},${at % 2 === 0 ? 'a' : 'b'}`)];
    return readTable(Buffer.from(lines.join('\n')), 'rows.csv', { format: 'csv' });
  };
  /** A rank has 52 bits. The page uses a scale from 0 to 99. */
  const scaled = (rank: number): number => Math.floor((100 * rank) / 2 ** 52);

  it('has the rows that are held out after each export', async () => {
    const inputs = Array.from({ length: 2000 }, (_, at) => at + 0.5);
    const ranksOfInputs = [...keysOf(await tableOf(inputs))].map((key) => scaled(rankOf(key, sizes.seed)));
    const exports = {
      'the first has eight rows': [5, 12, 20, 31, 44, 58, 73, 90],
      'the second adds 8, 26 and 66': [5, 12, 20, 31, 44, 58, 73, 90, 8, 26, 66],
      'the third removes 5 and 8, and adds 23 and 29': [12, 20, 31, 44, 58, 73, 90, 26, 66, 23, 29],
    };
    let basis: SplitBasis = 'none';
    for (const [title, ranks] of Object.entries(exports)) {
      const table = await tableOf(ranks.map((rank) => inputs[ranksOfInputs.indexOf(rank)]!));
      const { test, validation, train, summary } = stableSplit(table, { ...sizes, basis });
      const sets = [test, validation, train].map((rows) =>
        rows
          .map((row) => ranks[row]!)
          .sort()
          .join(', '),
      );
      expect(page).toContain(cells(title, ...sets, scaled(summary.record.limit)));
      basis = summary.record;
    }
  });
});

describe('docs/guides/audits.md', () => {
  const page = textOf('docs/guides/audits.md');

  it.each([9000, 5000])('has the credit for %i computed steps of 10,000', (computed) => {
    const skipped = 10_000 - computed;
    const credit = balanceOf({ claimed: 10_000, audited: 100, failed: skipped / 100 });
    expect(page).toContain(cells(computed, skipped, credit));
  });

  it('has the share of the updates of a new validator that is drawn', () => {
    const percentAfter = (updates: number): number =>
      100 / drawClaims({ count: 1, seen: updates - 1, auditors: 1, isFirst: false, random: () => 0 }).stride;
    expect(page).toContain(`${percentAfter(36)} % after 36 updates, and reaches ${percentAfter(396)} % after 396`);
  });
});

it.each([
  ['the four with bad ratings', 4, 0],
  ['three of them and a good one', 3, 1],
  ['the two good ones', 0, 2],
])('docs/guides/evidence.md says whether %s can certify a version', (title, bad, good) => {
  const rated = (count: number, score: number) =>
    Array.from({ length: count }, () => ({ weight: 1, factor: factorOfScore(score) }));
  const all = [...rated(4, 0.1), ...rated(2, 1)];
  const voters = [...rated(bad, 0.1), ...rated(good, 1)];
  const votes = { weight: BigInt(voters.length), voters: voters.length };
  const isCertified = isQuorum(votes, 6n, { quorum: '2/3', minimumVoters: 1 }) && isMajority(voters, all);
  const row = cells(title, voters.length, Number(ratedWeightOf(voters)) / 100, isCertified ? 'yes' : 'no');
  expect(textOf('docs/guides/evidence.md')).toContain(row);
});

it('docs/guides/learning.md has the share of a received model', () => {
  const percent = 100 * mergeShare({ kind: 'ageWeighted' }, 100, 300);
  expect(textOf('docs/guides/learning.md')).toContain(`one of age 300, the received one counts ${percent} %`);
});

it.each([200, 1000, 10_000])('docs/guides/own-data.md has the split of a file of %i rows', async (rows) => {
  const spec = TrainingSpec.parse(completeSpec(WrittenSpec.parse({ data: WARD_DATA })));
  const table = await readTable(Buffer.from(patients(1, rows)), 'rows', tableSpecOf(spec.data, undefined));
  const model = { uid: 'uid-1', name: 'wards', spec, probeSeed: 7 };
  const { test, validation, train } = heldOutRows(table, { model, split: 'position' });
  expect(textOf('docs/guides/own-data.md')).toContain(cells(rows, test.length, validation.length, train.length));
});

it('docs/guides/privacy.md has the size of a lease', () => {
  const { learning } = TrainingSpec.parse({
    data: { source: { builtin: 'spambase' }, partition: 'own' },
    learning: { privacy: { epsilon: '3' } },
  });
  const privacy = learning.privacy!;
  const reports = [...'abcde'].map((holder) => ({ privacy: { holder, left: 0, seen: 0 } }));
  const [lease] = planLeases({ privacy, recorded: undefined, spentInStatus: 0, reports }).leases;
  expect(textOf('docs/guides/privacy.md')).toContain(
    `With ${privacy.steps} steps and five validators, a lease has ${lease!.to - lease!.from} steps`,
  );
});

it('docs/pretrained/lora.md has the steps of three epochs', () => {
  const { learning } = TrainingSpec.parse({ data: { source: { builtin: 'digits' } } });
  const steps = scheduleOf({ ...learning, epochs: 3 }, { batchSize: 4, localSteps: 2 }, 1000).lastAge(4);
  expect(textOf('docs/pretrained/lora.md')).toContain(`and so ${steps} steps`);
});
