/** The commands of docs/guides/enlisting.md, on a real chain. The tests follow one lender, in order. */
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { Io } from '../../../../src/cli/io.ts';
import { type Address, modelDigest, parseAmount } from '../../../../src/market/chain/index.ts';
import { parseWorkerInvitation } from '../../../../src/network/membership/index.ts';
import { eventually } from '../../../scenario/cluster.ts';
import { patient } from '../../../time-limits.ts';
import { type TestAccount, TOKEN } from '../../market/chain/anvil.ts';
import { type Hiring, hiringMarket } from '../../market/chain/hiring.ts';
import { startProxy } from '../../market/chain/proxy.ts';
import { anAddress } from '../../market/chain/views.ts';
import { digitsHost } from '../../ml/learning/rounds/hosts.ts';
import { scriptedHost } from '../../worker/scripted-host.ts';
import { Manual, murmurIn, typing, writeWallet } from './stage.ts';

const ENLIST = 'worker enlist --chain market.json --wallet me.json --out work.json';
const RUN = 'worker run work.json';
const LEAVE = 'worker leave work.json --wallet me.json';
const FIND = 'worker leave --chain market.json --wallet me.json';
const manual = await Manual.read('../guides/enlisting.md');
let market: Hiring;
let lender: TestAccount;
let folder: string;
let key: Address;

async function ends(code: number, line: string, text = '', change: Partial<Io> = {}) {
  const end = await murmurIn(folder, { MURMURATION_RPC: market.rpc }, manual.note(line), change);
  expect([end.code, end.err + end.out]).toEqual([code, expect.stringContaining(text)]);
  return end;
}
const balance = async (address = lender.address) => (await market.chain.balances(address)).token;
const sent = async () => Number(await market.anvil.request('eth_getTransactionCount', lender.address, 'pending'));

/** Runs the worker, and stops it once it has said a text. */
async function runUntil(text: string, flags = '') {
  const stop = new AbortController();
  let said = '';
  const note = (line: string): void => {
    said += `${line}\n`;
    if (line.includes(text)) stop.abort();
  };
  const signal = AbortSignal.any([stop.signal, AbortSignal.timeout(patient(20_000))]);
  const end = await ends(0, `${RUN}${flags} -o json`, '', { signal, note });
  expect(said).toContain(text);
  return end;
}

/** Interrupts a command while its next transaction is in the pool. */
async function interrupt(line: string): Promise<void> {
  const [stop, before] = [new AbortController(), await sent()];
  await market.anvil.request('evm_setAutomine', false);
  const running = ends(1, line, 'pays nothing twice', { signal: stop.signal });
  await eventually('a transaction', 20, async () => (await sent()) > before);
  stop.abort();
  await running;
}
async function resumeMining(): Promise<void> {
  await market.anvil.request('evm_mine');
  await market.anvil.request('evm_setAutomine', true);
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'murmur-enlisting-'));
  market = await hiringMarket();
  lender = await market.account(1000n * TOKEN);
  await writeWallet(folder, 'me.json', lender.secret);
  await writeWallet(folder, 'poor.json');
  const { file } = market;
  const forged = { ...file.workers, transaction: file.transactions[0] };
  for (const [name, workers] of Object.entries({ market: file.workers, old: undefined, forged }))
    await writeFile(join(folder, `${name}.json`), JSON.stringify({ ...file, workers }));
});
afterAll(() => Promise.all([market.stop(), rm(folder, { recursive: true, force: true, maxRetries: 20 })]));

describe('murmur worker enlist', () => {
  it.each([
    ['--chain old.json', 1, 'murmur chain deploy-workers'],
    ['--chain forged.json', 1, 'cannot be trusted'],
    ['--wallet poor.json', 1, 'needs 100 TEST'],
    ['--deposit 99', 2, 'at least 100 TEST'],
    ['--out me.json', 1, 'is no work file'],
    ['--out missing/work.json', 1, 'could not be written'],
    ['--out -', 2, 'must be on disk'],
    ['letters', 2, 'no offer for letters, but for:\n  digits  1 TEST'],
  ])('sends nothing with %s', async (flags, code, text) => {
    await ends(code, `${ENLIST} ${flags}`, text);
    expect([await sent(), existsSync(join(folder, 'work.json'))]).toEqual([0, false]);
  });

  it('shows terms and risks before it asks', async () => {
    const { err } = await ends(1, ENLIST, 'a sole owner, can also burn it', { openPrompt: typing('no') });
    expect(err).toMatch(/deposit +100 TEST.*price +1 TEST.*budget +50 TEST.*host +\/ip4/s);
    expect([await sent(), existsSync(join(folder, 'work.json'))]).toEqual([0, false]);
  });

  it('deposits once, although it is interrupted', async () => {
    await lender.sender.sendAndWait({ do: 'approve', contract: market.contract, amount: 200n * TOKEN });
    await interrupt(ENLIST);
    expect((await stat(join(folder, 'work.json'))).mode & 0o777).toBe(0o600);
    await ends(1, RUN, 'has no deposit');
    await ends(1, ENLIST, 'does not show the deposit yet');
    await resumeMining();
    await ends(0, ENLIST, 'is enlisted with 100 TEST');
    ({ key } = (await ends(0, `${ENLIST} -o json`)).json);
    expect([await sent(), await balance()]).toEqual([2, 900n * TOKEN]);
  });

  it('does not use the file for another wallet or Model', async () => {
    await ends(1, `${ENLIST} --wallet poor.json`, 'belongs to the wallet');
    await ends(1, `${ENLIST} letters`, 'belongs to another Model');
  });
});

describe('murmur worker run', () => {
  it('waits until the deposit is final', async () => {
    expect((await runUntil('in a final block')).json).toMatchObject({ model: 'digits', pay: { earned: '0' } });
  });

  it('works at the present address, and stops while its pay is overdue', async () => {
    const host = await scriptedHost(await digitsHost());
    const { addresses, hosts } = parseWorkerInvitation(await readFile(host.file, 'utf8'));
    await market.send(market.offer({ addresses, hosts }));
    await market.finalize();
    const { rows, pay } = (await runUntil('Contributed 1 task')).json;
    expect(pay).toEqual({ earned: `${rows / 1000}`, paid: '0', symbol: 'TEST' });
    await market.send(market.offer());
    await market.skipPeriods(2);
    await ends(1, RUN, `Pay of ${pay.earned} TEST is overdue`);
    await runUntil('No connection', ' --write-off');
    await market.send({ do: 'payWorker', contract: market.contract, key, total: parseAmount(pay.earned, 18) });
    await market.finalize();
    expect((await runUntil('No connection')).json.pay).toEqual({ ...pay, paid: pay.earned });
  });

  it('takes a lower price only if it is told to, and ends with the offer', async () => {
    await market.send(market.offer({}, TOKEN / 2n));
    await market.finalize();
    await ends(1, RUN, 'add --min-price 0.5');
    await runUntil('No connection', ' --min-price 0.5');
    await market.send({ do: 'closeOffer', contract: market.contract, model: modelDigest('uid') });
    await market.finalize();
    await ends(0, RUN, 'The offer of work is closed');
    await market.send(market.offer());
  });

  it('does not print the key of an endpoint that fails', async () => {
    const proxy = await startProxy(market.rpc);
    onTestFinished(proxy.stop);
    proxy.reset({ http: (response) => Boolean(response.end('no JSON')) });
    expect((await ends(1, `${RUN} --rpc ${proxy.rpc}`, 'with --rpc')).err).not.toContain('the-api-key');
  });
});

describe('murmur worker leave', () => {
  it('gives notice once, and only for its own file', async () => {
    await market.enlist(lender);
    await ends(1, `${LEAVE} --wallet poor.json`, 'Use that wallet');
    const before = await sent();
    for (const line of [LEAVE, LEAVE, FIND]) await ends(0, line, 'is free at');
    expect(await sent()).toBe(before + 1);
    await market.finalize();
    await ends(1, RUN, 'given notice');
    await ends(1, ENLIST, 'a file gets only one');
  });

  it('returns the deposit after the notice, also if it is interrupted', async () => {
    const before = await balance();
    await market.skipPeriods(15);
    await interrupt(LEAVE);
    await resumeMining();
    await ends(0, LEAVE, 'Returned 100 TEST');
    expect((await ends(0, `${LEAVE} -o json`)).json).toMatchObject({
      returned: '0',
      workers: [{ state: 'Withdrawn' }],
    });
    expect(await balance()).toBe(before + 100n * TOKEN);
  });

  it('returns a deposit whose file is lost', async () => {
    const [flag] = /--name \w+/.exec((await ends(0, FIND)).out)!;
    await ends(1, `${FIND} --name other`, 'no deposit for other');
    await ends(0, `${FIND} ${flag}`, 'is free at');
    await market.skipPeriods(15);
    await ends(0, `${FIND} --to ${anAddress(0x57)}`);
    expect(await balance(anAddress(0x57))).toBe(100n * TOKEN);
  });
});

it('records the new price when an interrupted enlistment goes on', async () => {
  const [line, path] = [`${ENLIST} --out resumed.json`, join(folder, 'resumed.json')];
  await lender.sender.sendAndWait({ do: 'approve', contract: market.contract, amount: 100n * TOKEN });
  await interrupt(line);
  await market.anvil.request('anvil_dropAllTransactions');
  await resumeMining();
  const earlier = JSON.parse(await readFile(path, 'utf8'));
  await market.send(market.offer({}, TOKEN / 2n));
  await ends(0, line, 'is enlisted with 50 TEST');
  expect(JSON.parse(await readFile(path, 'utf8'))).toEqual({ ...earlier, price: `${TOKEN / 2n}` });
  expect((await stat(path)).mode & 0o777).toBe(0o600);
});

it('adds one contract for workers to a market without, although the command is interrupted', async () => {
  const [line, before] = ['chain deploy-workers old.json --wallet me.json', await sent()];
  await interrupt(line);
  await resumeMining();
  const { workers } = (await ends(0, `${line} -o json`)).json;
  await ends(0, line, workers.contract);
  expect([await sent(), existsSync(join(folder, 'old.json.pending'))]).toEqual([before + 1, false]);
  await ends(1, `${ENLIST} --chain old.json --out new.json`, 'no open offer');
});

it('has run all commands of the guide', () => expect(manual.unused).toEqual([]));
