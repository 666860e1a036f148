/** Views with any values that the contracts admit. */

import type { Random } from '../../../src/lib/base/index.ts';
import type { Address, ChainJob, ChainView } from '../../../src/market/chain/index.ts';
import { pick } from '../../fault/specs/mutation.ts';
import { aJob, aKey, anAddress, aView, TOKEN } from '../../unit/market/chain/views.ts';
import { randomSpec, TEXTS, upTo } from './random-specs.ts';

const UINT128 = 2n ** 128n - 1n;
const DIGEST = `0x${'ff'.repeat(32)}` as const;

const amount = (random: Random): bigint => pick([1n, 600n * TOKEN, 900n * TOKEN, 2n ** 100n, UINT128], random);

/** A text as it is read from at most this many bytes. */
export const chainText = (random: Random, bytes: number): string =>
  Buffer.from(`${pick(TEXTS, random)}x`)
    .subarray(0, bytes)
    .toString();

export const randomTerms = (random: Random): ChainJob['terms'] => ({
  pay: pick(['audits', 'gain'] as const, random),
  work: pick([1, 100, 1000, 2 ** 32, Number.MAX_SAFE_INTEGER], random),
  periods: pick([1, 10, 1000], random),
  firstPrice: pick([TOKEN, 600n * TOKEN, 900n * TOKEN, UINT128], random),
  maxPrice: UINT128,
});

function randomJob(id: number, keys: readonly Address[], random: Random): ChainJob {
  const [terms, budget] = [randomTerms(random), amount(random)];
  const job = aJob({
    ...{ id, terms, budget, funds: budget, price: terms.firstPrice, end: 1 + terms.periods },
    ...{ spec: randomSpec(random), peerId: chainText(random, 128), bond: pick([0n, TOKEN, UINT128], random) },
  });
  if (random() < 0.5) return job;
  const earned = pick([0n, budget / 2n, budget], random);
  return {
    ...job,
    ...{ earned, assigned: earned, closedAt: pick([0, aView().block.time], random) },
    pays: keys.map((key) => ({ key, amount: earned / BigInt(keys.length), collected: 0n })),
    bonds: upTo(keys.length, random, (at) => ({ key: keys[at]!, payer: keys[at]!, state: 'Held' })),
    ...(earned > 0n && {
      result: { version: DIGEST, pieceRoot: DIGEST, pieces: 2 ** 32 - 1, height: Number.MAX_SAFE_INTEGER },
    }),
  };
}

export function randomView(random: Random, mostJobs: number): ChainView {
  const keys = Array.from({ length: pick([1, 4, 4, 20, 100, 400], random) }, (_, at) => anAddress(at + 1));
  const { rules, token } = aView();
  return aView({
    keys: keys.map((key) => aKey(key, { weight: pick([1, 100, 2 ** 40 - 1], random) }, 2 ** 40 - 1)),
    jobs: upTo(mostJobs, random, (at) => randomJob(at + 1, keys, random)),
    token: { ...token, decimals: pick([0, 6, 18, 18, 18, 36], random) },
    rules: {
      ...rules,
      order: pick(['HighestPrice', 'LargestBudget', 'Oldest'] as const, random),
      bonds: { job: amount(random), holding: amount(random), challenge: amount(random) },
      release: { version: chainText(random, 64), digest: DIGEST },
    },
  });
}
