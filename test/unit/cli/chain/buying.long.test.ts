import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { Io } from '../../../../src/cli/io.ts';
import { type Address, addressOfKey, ZERO_HASH } from '../../../../src/market/chain/index.ts';
import { generateStakeKey, StakeKey } from '../../../../src/network/trust/index.ts';
import { deployForTest, type TestMarket, TOKEN } from '../../market/chain/anvil.ts';
import { anAddress } from '../../market/chain/views.ts';
import { Manual, modelText, murmurIn, writeWallet } from './stage.ts';

const keys = [1, 2].map(() => new StakeKey(generateStakeKey()));
const [paid, judged] = keys.map(({ publicKey }) => addressOfKey(publicKey)) as [Address, Address];
const env: Record<string, string> = {};
let market: TestMarket;
let folder: string;
let manual: Manual;
let buyer: Address;

/** The page about governance leaves out --chain, which a cluster would replace. */
const withFile = (line: string) => (/^(govern|stake)/.test(line) ? `${line} --chain market.json` : line);
const murmur = (line: string, change?: Partial<Io>) => murmurIn(folder, env, withFile(manual.note(line)), change);
async function succeeds(line: string) {
  const end = await murmur(line);
  expect(end.code, end.err).toBe(0);
  return end;
}
const fails = async (line: string, words: string) =>
  expect(await murmur(line)).toMatchObject({ code: 1, err: expect.stringContaining(words) });
const balance = async (account: Address) => (await market.chain.balances(account)).token;
const settle = async (content: Parameters<TestMarket['certify']>[1]) =>
  market.owner.sender.sendAndWait({ do: 'settle', certified: await market.certify(keys, content) });

const SUBMIT = 'job submit digits.yaml --budget 100 --chain market.json --wallet buyer.json';
const CANCEL = 'job cancel 1 --chain market.json --wallet buyer.json';

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'murmur-buying-'));
  [market, manual] = await Promise.all([
    deployForTest({ founders: keys, fee: 100 }),
    Manual.read('jobs.md', 'governance.md'),
  ]);
  for (const key of keys) await market.deposit(key);
  await market.skipPeriods(1);
  Object.assign(env, { MURMURATION_RPC: market.rpc, KUBECONFIG: join(folder, 'none') });
  await writeFile(join(folder, 'market.json'), JSON.stringify(market.deployment));
  await writeFile(join(folder, 'digits.yaml'), modelText());
  await writeWallet(folder, 'owner.json', market.owner.secret);
});
afterAll(async () => {
  await market.stop();
  await rm(folder, { recursive: true, force: true });
});

describe('a buyer', () => {
  it('is told what its wallet lacks', async () => {
    await succeeds('chain wallet buyer.json');
    // The other tests use one that opens faster.
    buyer = await writeWallet(folder, 'buyer.json');
    await fails(SUBMIT, 'has 0 TEST, and needs 101 TEST');
    await market.fund(buyer, 1000n * TOKEN);
    await market.setGas(buyer, 0n);
    await fails(SUBMIT, 'for gas');
    await market.setGas(buyer, TOKEN);
  });

  it('pays nothing to contracts that the file does not prove', async () => {
    await writeFile(join(folder, 'forged.json'), JSON.stringify({ ...market.deployment, transactions: [] }));
    await fails(SUBMIT.replace('market.json', 'forged.json'), 'cannot be trusted');
  });

  it('sees terms and risks, and pays once for the same command', async () => {
    const { err, out } = await succeeds(SUBMIT);
    const { jobs } = market.deployment.contracts;
    for (const words of ['31337', jobs, buyer, '100 TEST', '1 % of the pay', 'ether', 'more than two thirds'])
      expect(err).toContain(words);
    expect(out).toContain('Submitted job 1');
    expect((await succeeds(SUBMIT)).out).toContain('as job 1. To submit it once more, add --run 2');
    expect(await balance(buyer)).toBe(899n * TOKEN);
    expect(await market.chain.job(1, { at: 'latest' })).toMatchObject({ budget: 100n * TOKEN, terms: { periods: 7 } });
  });

  it('submits another on purpose, and pays once although it is interrupted', async () => {
    const line = `${SUBMIT} --run 2 --periods 1 --work 1000 --price 50000 -o json`;
    const { anvil } = market;
    const sent = async () => Number(await anvil.request('eth_getTransactionCount', buyer, 'pending'));
    const before = await sent();
    await anvil.request('evm_setAutomine', false);
    onTestFinished(() => anvil.request<void>('evm_setAutomine', true));
    const stop = new AbortController();
    const interrupted = murmur(line, { signal: stop.signal });
    // Anvil tries calls on top of its pool, so the job follows its approval without a block between them.
    await expect.poll(sent).toBe(before + 2);
    stop.abort();
    expect((await interrupted).err).toContain('It may still arrive');
    // For the same reason, the command learns of the pending job and waits for it.
    const wait = async () => {
      await anvil.request('evm_mine');
      await anvil.request('evm_setAutomine', true);
    };
    const { json, err } = await murmur(line, { wait });
    expect(json, err).toMatchObject({ job: 2, isNew: false });
    expect([await balance(buyer), await sent()]).toEqual([798n * TOKEN, before + 2]);
    expect((await succeeds('job list --chain market.json')).out).toMatch(
      /^2 +digits +Waiting +audits +50000 +100 +0 /m,
    );
    expect((await murmur('job status 2 --chain market.json --timeout 1ms')).code).toBe(3);
  });

  it('waits for the result, and gets the rest back', async () => {
    const period = (await market.skipPeriods(1)) - 1;
    const report = { job: 2, work: [1000], pays: [{ key: paid, amount: 50n * TOKEN }], abandoned: [], isDone: false };
    const [version, none] = [`0x${'ab'.repeat(32)}`, ZERO_HASH] as const;
    const result = {
      job: 2,
      version,
      pieceRoot: version,
      pieces: 1,
      height: 500,
      model: none,
      parent: none,
      spec: none,
      data: none,
    };
    const wait = async () => {
      await settle({ period, reports: [report], versions: [result] });
      await market.finalize();
    };
    const { json, err } = await murmur('job status 2 --chain market.json --wait -o json', { wait });
    expect(err).toContain('Settling');
    expect(json).toMatchObject({ phase: 'Ended', spent: '50', rest: '50.5', result: { version, height: 500 } });
    const before = await balance(buyer);
    expect((await succeeds(CANCEL.replace('1', '2'))).out).toContain('Paid 50.5 TEST');
    expect((await balance(buyer)) - before).toBe((505n * TOKEN) / 10n);
  });

  it('cancels, and gets everything back although no statement came', async () => {
    await fails(CANCEL.replace('buyer.json', 'owner.json'), `belongs to ${buyer}`);
    expect((await succeeds(`${CANCEL} -o json`)).json).toMatchObject({ isClosed: false, refunded: '0' });
    await market.skipPeriods(8);
    expect((await succeeds(`${CANCEL} -o json`)).json).toMatchObject({ isClosed: true, refunded: '101' });
    expect((await succeeds(`${CANCEL} -o json`)).json).toMatchObject({ refunded: '0' });
    expect((await succeeds('job status 1 --chain market.json')).out).toContain('Job 1 (digits): Closed');
    await fails('job status 1 --chain market.json --wait', 'without a result');
    await fails('job status 3 --chain market.json', 'no job 3');
  });
});

describe('an owner', () => {
  const PROPOSE = 'govern propose --fee 2 --verdict-penalty 0.5 --order Oldest --wallet owner.json';
  const VOTE = 'govern vote $PROPOSAL for --wallet owner.json';
  const EXECUTE = 'govern execute $PROPOSAL --wallet owner.json';
  const digest = `sha256:${'cd'.repeat(32)}`;

  it('collects pay that no operator has collected', async () => {
    const before = await balance(market.owner.address);
    await succeeds('stake withdraw --wallet owner.json');
    expect((await balance(market.owner.address)) - before).toBe(50n * TOKEN);
  });

  it('proposes once, and sees no control characters of others', async () => {
    await fails(PROPOSE.replace('owner.json', 'buyer.json'), 'owns no active deposit');
    env.PROPOSAL = (await succeeds(`${PROPOSE} -o json`)).json.id.slice(0, 12);
    expect((await succeeds(PROPOSE)).out).toContain(`${env.PROPOSAL} is the same`);
    const more = `--spend 0.5 --to ${anAddress(7)} --job-bond 3 --release 0.3.0 --digest ${digest} --description \u001b[2J`;
    env.SECOND = (await succeeds(`govern propose ${more} --wallet owner.json -o json`)).json.id;
    const { out } = await succeeds('govern list');
    for (const words of ['Fees that can be spent: 0.5 TEST', `0.5 TEST of the fees, to ${anAddress(7)}`, '\\u{1b}[2J'])
      expect(out).toContain(words);
    expect(out).not.toContain('unknown call');
  });

  it('votes once, while the vote is open', async () => {
    await fails(VOTE, 'The vote starts after');
    await market.skipPeriods(2);
    expect((await succeeds(VOTE)).out).toContain('A weight of 200 is for it, and it needs 101');
    expect((await succeeds(VOTE)).out).toContain('You have voted before');
    await succeeds(VOTE.replace('$PROPOSAL', '$SECOND'));
    await fails(EXECUTE, 'has not passed');
  });

  it('puts proposals in force after their delay', async () => {
    const both = async () => [await succeeds(EXECUTE), await succeeds(EXECUTE.replace('$PROPOSAL', '$SECOND'))];
    await market.skipPeriods(5);
    expect((await both())[0]?.out).toContain('It is due at');
    expect((await succeeds(`${EXECUTE} -o json`)).json.state).toBe('Queued');
    await market.skipPeriods(16);
    await both();
    expect((await succeeds('govern list -o json')).json.rules).toMatchObject({
      order: 'Oldest',
      jobBond: '3',
      release: { version: '0.3.0', digest },
    });
    expect(await balance(anAddress(7))).toBe(TOKEN / 2n);
  });

  it('has changed what a new job and a verdict cost, and the order of jobs', async () => {
    await succeeds(`${SUBMIT} --run 3`);
    const period = (await market.skipPeriods(1)) - 1;
    await settle({ period, verdicts: [{ key: judged, offence: 'FalseClaim', evidence: ZERO_HASH }] });
    const view = await market.chain.view({ at: 'latest' });
    expect(view.jobs.at(-1)).toMatchObject({ id: 3, funds: 102n * TOKEN, budget: 100n * TOKEN, bond: 3n * TOKEN });
    expect(view.keys.find(({ key }) => key === judged)?.deposit?.amount).toBe((995n * TOKEN) / 10n);
    expect(view.rules.order).toBe('Oldest');
  });
});

it('has run all commands of the pages', () => expect(manual.unused).toEqual([]));
