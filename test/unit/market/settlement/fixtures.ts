import { type Address, type Attestation, type Hex, ZERO_HASH } from '../../../../src/market/chain/index.ts';
import {
  type Draft,
  Electorate,
  type Facts,
  objectionTo,
  quote,
  type Row,
  type Sheet,
} from '../../../../src/market/settlement/index.ts';
import type { ChainCharter, CharterJob } from '../../../../src/network/membership/index.ts';

export const address = (n: number): Address => `0x${n.toString(16).padStart(40, '0')}`;
export const word = (n: number): Hex => `0x${n.toString(16).padStart(64, '0')}`;
export const KEYS = [1, 2, 3, 4].map(address) as [Address, Address, Address, Address];

/** One unit of work costs 1,000 at first. */
export const jobOf = (changes: Partial<CharterJob> = {}): CharterJob => ({
  ...{ id: 1, model: 'job-1', peerId: '', specDigest: ZERO_HASH, pay: 'audits', work: 10_000, start: 0, end: 100 },
  ...{ budget: String(10n ** 12n), price: String(10n ** 9n), maxPrice: String(10n ** 10n), earned: '0' },
  ...{ pays: [], bonded: KEYS, isPaused: false, isClosed: false },
  ...changes,
});

export const chainOf = (changes: Partial<ChainCharter> = {}): ChainCharter => ({
  ...{ chainId: 31_337, stakes: address(100), jobs: address(101), network: 'n'.repeat(32), genesis: 0 },
  ...{ periodSeconds: 86_400, nextPeriod: 0, isOpen: true, snapshots: [], work: [jobOf()], hosts: [] },
  keys: KEYS.map((key) => ({ key, limit: 10, wanted: 10, state: 'Active' })),
  ...changes,
});

/** @param steps what the author has seen of each key, in the order of KEYS */
export const rowOf = (period: number, steps: readonly number[], changes: Partial<Row> = {}): Row => ({
  job: 1,
  period,
  bonded: KEYS,
  tallies: steps.map((claimed, at) => {
    return { key: address(at + 1), claimed, audited: Math.min(claimed, 1), failed: 0, doubted: 0, stride: 3000 };
  }),
  ...changes,
});

export const sheetOf = (changes: Partial<Sheet> = {}): Sheet => ({
  ...{ rows: [], convicted: [], members: [], done: [], unexposed: [] },
  ...changes,
});

export const electorateOf = (period: number, weights: readonly number[] = [1, 1, 1, 1]): Electorate =>
  new Electorate({ period, weights: weights.map((weight, at) => ({ key: address(at + 1), weight })) });

/** @param sheets one for all voters, or that of each */
export function factsOf(period: number, sheets: Sheet | readonly Sheet[], changes: Partial<Facts> = {}): Facts {
  const each = 'rows' in sheets ? KEYS.map(() => sheets) : sheets;
  return {
    chain: chainOf(),
    electorate: electorateOf(period),
    workers: KEYS.map((key) => ({ key })),
    isPaired: () => true,
    sheets: new Map(each.map((sheet, at) => [address(at + 1), sheet])),
    earlier: [],
    versions: [],
    ...changes,
  };
}

export const versionOf = (n: number, job = 1): Attestation => ({
  ...{ job, model: word(job), height: n, version: word(n), parent: ZERO_HASH },
  ...{ spec: ZERO_HASH, data: ZERO_HASH, pieceRoot: ZERO_HASH, pieces: 1 },
});

export const objection = (draft: Draft, facts: Facts, isApproved = false): string | undefined =>
  objectionTo(draft, facts, { isApproved, isChecked: ({ height }) => height < 100 });

/** The pay of job 1, in the order of KEYS. */
export const paysIn = ({ reports }: Draft): bigint[] =>
  KEYS.map((key) => reports[0]?.pays.find((pay) => pay.key === key)?.amount ?? 0n);

/** As `factsOf`, with a result for job 1. */
export const attested: typeof factsOf = (period, sheets, changes) =>
  factsOf(period, sheets, { versions: [versionOf(1)], ...changes });

/** What the contract makes of a statement. */
export function settled(
  chain: ChainCharter,
  period: number,
  { reports: [report], versions: [result] }: Draft,
): ChainCharter {
  const job = chain.work[0]!;
  const open = period + 1 - chain.nextPeriod;
  const work = [...new Array<number>(open).fill(0), ...(report?.work ?? [])].slice(-open);
  const { price, maxPrice, earned, budget } = job;
  const amounts = { price: BigInt(price), maxPrice: BigInt(maxPrice), earned: BigInt(earned), budget: BigInt(budget) };
  const next = quote({ wanted: job.work, ...amounts }, work.slice(0, Math.max(0, job.end - chain.nextPeriod)));
  const pays = report?.pays.length ? report.pays.map(({ key, amount }) => ({ key, amount: `${amount}` })) : job.pays;
  const after = { ...job, price: `${next.price}`, earned: `${next.earned}`, pays, ...(result && { result }) };
  return { ...chain, nextPeriod: period + 1, work: [after] };
}
