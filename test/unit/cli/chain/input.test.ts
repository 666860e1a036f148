import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { ether, readTokens, tokens } from '../../../../src/cli/chain/amounts.ts';
import { jobSummary } from '../../../../src/cli/chain/job-summary.ts';
import { orderOf, quorumWarnings, type TermsFlags } from '../../../../src/cli/chain/job-terms.ts';
import { policyOf } from '../../../../src/cli/chain/policy.ts';
import { changesFrom } from '../../../../src/cli/chain/rule-changes.ts';
import { openWallet } from '../../../../src/cli/chain/wallet.ts';
import { withdrawalOf } from '../../../../src/cli/chain/withdrawal.ts';
import { toHex } from '../../../../src/market/chain/index.ts';
import { generateStakeKey } from '../../../../src/network/trust/index.ts';
import { aJob, aKey, anAddress, aView, TOKEN } from '../../market/chain/views.ts';
import { fakeIo } from '../fake-io.ts';
import { modelText, murmurIn } from './stage.ts';

const usd = { address: anAddress(1), symbol: 'USD', decimals: 6 };

describe('amounts', () => {
  it.each([
    ['12.5', 12_500_000n],
    ['.5', 500_000n],
    ['1_000', 1_000_000_000n],
    ['2 usd', 2_000_000n],
    ['1.0000000', 1_000_000n],
  ])('reads %s', (text, amount) => expect(readTokens('--amount', text, usd)).toBe(amount));

  it.each([
    ['1,000', 'comma'],
    ['-1', 'not an amount'],
    ['1e6', 'not an amount'],
    ['', 'not an amount'],
    ['5 ETH', 'not in the token USD'],
    ['0.0000001', 'decimal places'],
    ['9'.repeat(90), 'more than the contracts can hold'],
  ])('names what is wrong with "%s"', (text, cause) => expect(() => readTokens('--amount', text, usd)).toThrow(cause));

  it('rounds gas up', () => expect(ether(1_230_000_000_000_001n)).toBe('0.00124 ether'));

  it('prints no control character of a symbol or a job', () => {
    const job = aJob({ peerId: 'a\u001b[2J\u202e' });
    expect(tokens(1n, { ...usd, symbol: '\u001b]0' }) + jobSummary(job, aView()).peerId).not.toMatch(/\p{C}/u);
  });
});

describe('the terms of a job', () => {
  const spec = ModelSpec.parse(JSON.parse(modelText()).spec);
  const order = (flags: Partial<TermsFlags>, view = aView()) =>
    orderOf({ budget: '100', periods: 10, pay: 'audits', run: 1, ...flags }, spec, Uint8Array.of(1), view);

  it('let the budget last for all periods at the highest price', () => {
    expect(order({ work: 1_000_000 }).terms).toMatchObject({ firstPrice: 5n * TOKEN, maxPrice: 10n * TOKEN });
    expect(order({ price: '5' }).terms).toMatchObject({ work: 2_000_000, maxPrice: 5n * TOKEN });
  });

  it('keep their salt when fee and validators change, but not for another run', () => {
    const later = aView({ keys: [1, 2].map((n) => aKey(anAddress(n))), rules: { ...aView().rules, fee: 300 } });
    expect(order({}, later)).toMatchObject({ salt: order({}).salt, funds: 103n * TOKEN });
    expect(order({ run: 2 }).salt).not.toBe(order({}).salt);
  });

  it.each([
    [{ budget: '0' }, 'budget is 0'],
    [{ periods: 1001 }, 'at most 1000 periods'],
    [{ price: '2', maxPrice: '1' }, 'above --max-price'],
    [{ price: '0' }, 'the lowest that is possible'],
  ])('refuse %j', (flags, cause) => expect(() => order(flags)).toThrow(cause));

  it.each([
    [200, 0],
    [201, 1],
  ])('with an owner of %i beside one of 100 have %i warnings', (weight, warnings) => {
    const keys = [aKey(anAddress(1), { weight }), aKey(anAddress(2), { owner: anAddress(9) })];
    expect(quorumWarnings(aView({ keys }))).toHaveLength(warnings);
  });
});

describe('flags for rules and policies', () => {
  it.each([
    [{ fee: 0 }, 'changes no rule'],
    [{ release: '0.3.0' }, 'digest of its image'],
    [{ spend: '1' }, 'belong together'],
  ])('refuse the proposal %j', (flags, cause) => expect(() => changesFrom(flags, aView())).toThrow(cause));

  it('change only the named parts of a policy', () => {
    const present = policyOf({ minPrice: '5', minGainPrice: '1', hosts: ['A.example'] }, undefined, usd);
    expect(policyOf({ minGainPrice: 'none', maxJobs: 1 }, present, usd)).toEqual({
      minPrice: '5',
      maxWeights: 1_000_000,
      maxJobs: 1,
      hosts: ['a.example'],
    });
    expect(policyOf({ minPrice: 'none' }, present, usd)).toBeUndefined();
    expect(() => policyOf({ maxJobs: 17 }, present, usd)).toThrow('--max-jobs is not valid');
  });
});

it('withdraws a slashed deposit less its later penalty, and touches none of another owner', () => {
  const slashed = aKey(anAddress(1), { state: 'Slashed', laterPenalty: 75n * TOKEN });
  const view = aView({ keys: [slashed, aKey(anAddress(2), { owner: anAddress(9) })] });
  const { calls, total } = withdrawalOf(view, slashed.deposit!.owner, [anAddress(2)]);
  expect([calls.map((call) => call.do), total]).toEqual([['withdraw', 'payOut'], 25n * TOKEN]);
});

describe('before a chain is asked', () => {
  let folder: string;
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'murmur-chain-'));
  });
  afterAll(() => rm(folder, { recursive: true, force: true }));

  it.each([
    [{ learnin: {} }, 'learnin'],
    [{ learning: { batchSize: 512 } }, 'learning.batchSize is 512'],
  ])('a spec with %j is refused', async (change, words) => {
    await writeFile(join(folder, 'model.yaml'), modelText(change));
    const end = await murmurIn(folder, {}, 'job submit model.yaml --budget 1 --chain none.json');
    expect(end).toMatchObject({ code: 2, err: expect.stringContaining(words) });
  });

  it('a private key in an argument is refused, and not repeated', async () => {
    const wallet = toHex(generateStakeKey());
    const error = await openWallet({ wallet, timeout: 1 }, fakeIo({ folder })).catch(String);
    expect(error).toContain('looks like a private key');
    expect(error).not.toContain(wallet.slice(2));
  });
});
