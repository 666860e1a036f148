// Builders of views, for tests that need no chain.
import { createHash } from 'node:crypto';
import {
  type Address,
  type ChainJob,
  type ChainKey,
  type ChainView,
  type Deployment,
  type Deposit,
  toHex,
  ZERO_HASH,
} from '../../../../src/market/chain/index.ts';

/** One whole token. */
export const TOKEN = 10n ** 18n;

export const anAddress = (n: number): Address => `0x${n.toString(16).padStart(40, '0')}`;

export const aDeployment: Deployment = {
  chainId: 31_337,
  contracts: { stakes: anAddress(0xc1), jobs: anAddress(0xc2), storage: anAddress(0xc3), governance: anAddress(0xc4) },
};

/** A key with an active deposit of 100 tokens. */
export function aKey(key: Address, deposit: Partial<Deposit> = {}, limit = 100): ChainKey {
  const { state = 'Active', amount = BigInt(deposit.weight ?? 100) * TOKEN } = deposit;
  return {
    key,
    limit,
    deposit: {
      owner: anAddress(0xa1),
      operator: anAddress(0xa2),
      identity: ZERO_HASH,
      state,
      principal: amount,
      amount,
      weight: state === 'Active' ? Number(amount / TOKEN) : 0,
      freeAt: 0,
      laterPenalty: 0n,
      isJudged: false,
      ...deposit,
    },
  };
}

/** A job that runs from period 1 until before 11. */
export function aJob(job: Partial<ChainJob> = {}): ChainJob {
  const { spec = new TextEncoder().encode('{}'), start = 1 } = job;
  return {
    id: 1,
    buyer: anAddress(0xb1),
    peerId: 'buyer',
    spec,
    specDigest: toHex(createHash('sha256').update(spec).digest()),
    terms: { pay: 'audits', work: 1000, periods: 10, firstPrice: 1000n * TOKEN, maxPrice: 2000n * TOKEN },
    fee: 0,
    start,
    end: start + 10,
    funds: 100n * TOKEN,
    budget: 100n * TOKEN,
    bond: TOKEN,
    price: 1000n * TOKEN,
    pricedIn: start,
    earned: 0n,
    assigned: 0n,
    collected: 0n,
    closedAt: 0,
    isOver: false,
    pays: [],
    bonds: [],
    ...job,
  };
}

/** An open deployment at the start of period 2. Its snapshots have the present weights of its keys. */
export function aView(view: Partial<ChainView> = {}): ChainView {
  const { genesis = 1_700_000_000, periodSeconds = 20, period = 2, nextPeriod = 0, keys = [] } = view;
  const weights = keys
    .map(({ key, deposit }) => ({ key, weight: deposit?.weight ?? 0 }))
    .filter(({ weight }) => weight > 0)
    .sort((a, b) => (a.key < b.key ? -1 : 1));
  const first = Math.max(1, nextPeriod, period - 7);
  return {
    block: { number: 100, hash: ZERO_HASH, time: genesis + period * periodSeconds },
    network: 'ab'.repeat(32),
    contractsRelease: '0.4.0',
    genesis,
    periodSeconds,
    period,
    nextPeriod,
    openedAt: genesis + 1,
    unit: TOKEN,
    hasFixedDeposits: false,
    token: { address: anAddress(0xc0), symbol: 'TEST', decimals: 18 },
    rules: {
      fee: 0,
      penalties: { first: 100, verdict: 100, multiplier: 3 },
      bonds: { job: TOKEN, holding: TOKEN, challenge: TOKEN / 10n },
      order: 'HighestPrice',
    },
    keys,
    snapshots: Array.from({ length: period + 1 - first }, (_, at) => ({ period: first + at, weights })),
    jobs: [],
    owed: [],
    ...view,
  };
}
