import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { encodeCall } from '../../../../src/market/chain/abi.ts';
import {
  type Address,
  type Call,
  deployWorkers,
  modelDigest,
  type Sender,
  workerKey,
} from '../../../../src/market/chain/index.ts';
import { patient } from '../../../time-limits.ts';
import { type TestAccount, TOKEN } from './anvil.ts';
import { type Hiring, hiringMarket } from './hiring.ts';
import { anAddress } from './views.ts';

let market: Hiring;
let lender: TestAccount;

const depositOf = async (key: Address) =>
  (await market.chain.workers(market.contract, { at: 'latest', keys: [key] })).deposits[0];
const tokensOf = async ({ address }: TestAccount) => (await market.chain.balances(address)).token;
const newSender = (): Sender => market.chain.sender({ account: market.owner.secret });
const step = async (sender: Sender, ...calls: Call[]) => (await sender.send(calls)).map(({ state }) => state);

// The tests of the commands have the current Stakes.
describe('the client of Workers, beside the contracts of 0.3.0,', () => {
  beforeAll(async () => {
    market = await hiringMarket('0.3.0');
    lender = await market.account();
  });
  afterAll(() => market.stop());

  it('reads an offer, and does not send it again', async () => {
    const { chain, contract, model, place, owner } = market;
    expect((await chain.workers(contract)).offers).toMatchObject([
      { model, place, price: TOKEN, employer: owner.address },
    ]);
    expect(await step(newSender(), market.offer())).toEqual(['Skipped']);
  });

  it("does not take a copy of another's enlistment for proven", async () => {
    const { key, peerId, call } = await market.enlist(lender);
    await market.skipPeriods(1);
    await market.send(call);
    const { deposits } = await market.chain.workers(market.contract, { at: 'latest', models: [market.model] });
    expect(deposits).toMatchObject([
      { key, peerId, isProven: true, state: 'Active', amount: 100n * TOKEN },
      { key: workerKey(peerId, market.owner.address), peerId, isProven: false },
    ]);
  });

  it('pays each total once, through a reorganization and a lost journal', async () => {
    const { contract, anvil } = market;
    const keys = [(await market.enlist(lender)).key, (await market.enlist(lender)).key];
    const pay = (total: bigint) => keys.map((key): Call => ({ do: 'payWorker', contract, key, total }));
    const [before, sender] = [await tokensOf(lender), newSender()];
    expect(await step(sender, ...pay(5n))).toEqual(['Waiting', 'Waiting']);
    // The approval must be mined before the snapshot. Two payments make it final, and no reorganization undoes a final block.
    await anvil.request('evm_mine');
    const snapshot = await anvil.request('evm_snapshot');
    await expect.poll(() => step(sender, ...pay(5n)), { timeout: patient(10_000) }).toEqual(['Mined', 'Mined']);
    await anvil.request('evm_revert', snapshot);
    expect(await tokensOf(lender)).toBe(before);
    await expect.poll(() => step(sender, ...pay(5n)), { timeout: patient(10_000) }).toEqual(['Mined', 'Mined']);
    expect(new Set(await step(newSender(), ...pay(5n), ...pay(3n)))).toEqual(new Set(['Skipped']));
    await market.send(pay(7n)[0]!);
    expect((await tokensOf(lender)) - before).toBe(12n);
  });

  it('burns a deposit under notice once Stakes has accepted the verdict, and changes no weight', async () => {
    const { keys } = await market.chain.view({ at: 'latest' });
    const { key } = await market.enlist(lender);
    await lender.sender.sendAndWait({ do: 'releaseWorker', contract: market.contract, key });
    const { settle, slash } = await market.convict(key);
    await expect(market.send(slash)).rejects.toThrow('no accepted statement has this verdict');
    await market.send(settle);
    await market.send(slash);
    expect(await depositOf(key)).toMatchObject({ state: 'Slashed' });
    expect(await step(newSender(), slash)).toEqual(['Skipped']);
    expect((await market.chain.view({ at: 'latest' })).keys).toEqual(keys);
  });

  it('refuses other contracts, and waits for one that is not final', async () => {
    const { chain, file, rpc, owner } = market;
    // Jobs has a token too, so Workers takes it for a Stakes.
    const workers = await deployWorkers({ rpc, account: owner.secret, stakes: file.contracts.jobs });
    await expect(chain.workers(workers.contract)).rejects.toMatchObject({ reason: 'Behind' });
    for (const contract of [workers.contract, file.contracts.jobs, anAddress(0x57)])
      await expect(chain.workers(contract, { at: 'latest' })).rejects.toMatchObject({ reason: 'WrongContracts' });
    await chain.verify(file);
    await expect(chain.verify({ ...file, workers })).rejects.toThrow('cannot be trusted');
  });

  it('reads offers whose text is long and malformed', async () => {
    const { anvil, chain, contract, owner } = market;
    const { key } = (await chain.workers(contract)).offers[0]!;
    const count = 63;
    await anvil.request('anvil_impersonateAccount', owner.address);
    for (let at = 0; at < count; at++) {
      const data = encodeCall('workers', 'offer', [modelDigest(`${at}`), key, 1n, 1n, `0x${'ff'.repeat(4096)}`]);
      await anvil.request('eth_sendTransactionSync', { from: owner.address, to: contract, data });
    }
    const { offers } = await chain.workers(contract, { at: 'latest' });
    expect(offers.filter(({ place }) => place === undefined)).toHaveLength(count);
  });

  it('reads a full list, with identities that are no keys', async () => {
    const { anvil, chain, contract, owner, model } = market;
    await market.send({ do: 'approve', contract, amount: 25_600n * TOKEN });
    const read = async () => (await chain.workers(contract, { at: 'latest', models: [model] })).deposits;
    for (let at = (await read()).length; at < 256; at++) {
      const data = encodeCall('workers', 'enlist', [model, TOKEN, 100n * TOKEN, modelDigest(`${at}`), [model, model]]);
      await anvil.request('eth_sendTransactionSync', { from: owner.address, to: contract, data });
    }
    const deposits = await read();
    expect([deposits.length, deposits.filter(({ isProven }) => isProven).length]).toEqual([256, 3]);
    await expect(market.enlist(lender)).rejects.toThrow('256 workers are enlisted');
  });
});
