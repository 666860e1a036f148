import { readFileSync } from 'node:fs';
import { parseTransaction, toFunctionSelector } from 'viem/utils';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/base/index.ts';
import {
  type Address,
  addressOfKey,
  type Call,
  type Chain,
  connectChain,
  type Hex,
  type Sender,
  type SenderOptions,
} from '../../../../src/market/chain/index.ts';
import { deployForTest, type TestAccount, type TestMarket, TOKEN } from './anvil.ts';
import { newKey, submitCall } from './calls.ts';
import { type FaultyEndpoint, on, refusal, startProxy } from './proxy.ts';
import { anAddress } from './views.ts';

const GWEI = 10n ** 9n;
const STUCK_MS = 180_000;
const hex = (value: bigint | number): Hex => `0x${value.toString(16)}`;

let market: TestMarket;
let proxy: FaultyEndpoint;
let chain: Chain;
let account: TestAccount;
let saved: string | undefined;
let now = 0;
let sender: Sender;

/** As after a restart: a sender that knows only the journal. */
function restart(options: Partial<SenderOptions> = {}): void {
  const save = async (text: string) => {
    saved = text;
  };
  const journal = { load: async () => saved, save };
  sender = chain.sender({ account: account.secret, journal, clock: { ...systemClock, now: () => now }, ...options });
}
const step = async (...calls: Call[]) => (await sender.send(calls)).map(({ state }) => state);
const request = <T>(method: string, ...params: unknown[]) => market.anvil.request<T>(method, ...params);
const mine = () => request('anvil_mine', 1, 0);
const nonce = async (at = 'latest') => Number(await request('eth_getTransactionCount', account.address, at));
const tokens = async () => (await market.chain.balances(account.address)).token;
/** The chain does not refuse a second one, so only the sender keeps it from being paid twice. */
const mint = (amount = 1n): Call => ({ do: 'mint', to: account.address, amount });
async function mineAt(baseFee: bigint): Promise<void> {
  await request('anvil_setNextBlockBaseFeePerGas', hex(baseFee));
  await mine();
}

beforeAll(async () => {
  market = await deployForTest({ founders: [newKey()] });
  proxy = await startProxy(market.rpc);
  chain = await connectChain({ rpc: proxy.rpc, deployment: market.deployment });
  await request('evm_setAutomine', false);
});
beforeEach(async () => {
  proxy.reset();
  await request('anvil_dropAllTransactions');
  account = await market.account(0n);
  await mineAt(GWEI);
  await market.finalize();
  saved = undefined;
  restart();
});
afterAll(() => {
  proxy.stop();
  return market.stop();
});

describe('a sender', () => {
  it('sends a call once until it is final, also after restarts', async () => {
    expect(await step(mint(), mint())).toEqual(['Sent', 'Sent']);
    restart();
    expect([await step(mint()), sender.pending]).toEqual([['Pending'], 1]);
    await mine();
    restart();
    expect([await step(mint()), sender.pending]).toEqual([['Mined'], 0]);
    await market.finalize();
    await step();
    expect([await nonce('pending'), await tokens(), JSON.parse(saved!).entries]).toEqual([1, 1n, []]);
  });

  it('sends nothing that it could not record', async () => {
    restart({ journal: { load: async () => undefined, save: () => Promise.reject(new Error('the disk is full')) } });
    for (const _ of [1, 2]) await expect(step(mint())).rejects.toThrow('the disk is full');
    expect(await nonce('pending')).toBe(0);
  });

  it.each(['before', 'after'])('goes on when it was killed %s sending', async (when) => {
    proxy.reset(
      on('eth_sendRawTransaction', async (_, forward) => {
        if (when === 'after') await forward();
        throw new Error('killed');
      }),
    );
    await expect(step(mint())).rejects.toMatchObject({ reason: 'Unreachable' });
    proxy.reset();
    restart();
    expect(await step(mint(2n), mint())).toEqual(['Sent', 'Pending']);
    await mine();
    expect(await step(mint(2n), mint())).toEqual(['Mined', 'Mined']);
    expect([await nonce('pending'), await tokens()]).toEqual([2, 3n]);
  });

  it('uses up the nonce of a recorded call that nobody asks for any more', async () => {
    await step(mint());
    await request('anvil_dropAllTransactions');
    restart();
    await step(mint(2n));
    await mine();
    now += STUCK_MS;
    await step(mint(2n));
    await mine();
    expect([await step(mint(2n)), await tokens()]).toEqual([['Mined'], 2n]);
  });

  it.each([undefined, 'damaged', 'old'])('repeats nothing with a journal that is %s', async (journal) => {
    await step(mint(200n * TOKEN), { do: 'approve', contract: 'jobs', amount: 200n * TOKEN });
    const old = journal === 'old' ? saved : journal;
    await mine();
    const submit = submitCall();
    expect(await step(submit)).toEqual(['Sent']);
    for (const state of ['Waiting', 'Skipped']) {
      saved = old;
      restart();
      expect(await step(submit)).toEqual([state]);
      await mine();
    }
    expect([await nonce('pending'), await tokens()]).toEqual([3, 100n * TOKEN]);
  });

  it.each([false, true])('sends again after a reorganization (restarted: %s)', async (isRestarted) => {
    await step(mint());
    await mine();
    expect(await step(mint())).toEqual(['Mined']);
    await request('anvil_reorg', 1, []);
    expect(await tokens()).toBe(0n);
    if (isRestarted) restart();
    expect(await step(mint())).toEqual(['Pending']);
    await mine();
    expect([await step(mint()), await nonce('pending'), await tokens()]).toEqual([['Mined'], 1, 1n]);
  });

  it('raises the fee of a stuck transaction, up to its ceiling', async () => {
    restart({ maxFeePerGas: 50n * GWEI });
    const hashes = [(await sender.send([mint()]))[0]?.hash];
    await mineAt(100n * GWEI);
    expect((await sender.send([mint()]))[0]?.hash).toBe(hashes[0]);
    now += STUCK_MS;
    hashes.push((await sender.send([mint()]))[0]?.hash);
    await mineAt(100n * GWEI);
    now += STUCK_MS;
    const tooDear = { error: { reason: 'NoGas', message: expect.stringContaining('no more than 50 is offered') } };
    expect(await sender.send([mint(), mint(2n)])).toMatchObject([
      { state: 'Pending', hash: hashes[1], ...tooDear },
      { state: 'Failed', ...tooDear },
    ]);
    // Anvil drops what is below the base fee, so it is sent again.
    await mineAt(40n * GWEI);
    await step(mint());
    await mine();
    expect(await sender.send([mint()])).toMatchObject([{ state: 'Mined', hash: hashes[1] }]);
    expect(await request('eth_getTransactionByHash', hashes[1])).toMatchObject({ maxFeePerGas: hex(50n * GWEI) });
    expect([new Set(hashes).size, await tokens()]).toEqual([2, 1n]);
  });

  it('offers no more than eight times the usual fee to an endpoint that holds its transaction back', async () => {
    const offers: bigint[] = [];
    proxy.reset(
      on('eth_sendRawTransaction', ({ params }) => {
        offers.push(parseTransaction(params[0] as Hex).maxFeePerGas!);
        return { result: null };
      }),
    );
    for (let round = 0; round < 12; round += 1) {
      await step(mint());
      await mineAt(GWEI);
      now += STUCK_MS;
    }
    // The usual fee is twice the base fee, and Anvil's tip of 1 gwei.
    expect(offers.at(-1)).toBeGreaterThan(20n * GWEI);
    expect(offers.at(-1)).toBeLessThanOrEqual(24n * GWEI);
    expect(offers.at(-1)).toBe(offers.at(-2));
  });

  it('replaces a stuck transaction of somebody else, but not for a command', async () => {
    await account.sender.send([mint(10n)]);
    const late = { ...systemClock, now: () => now + STUCK_MS * proxy.posts };
    await expect(chain.sender({ account: account.secret, clock: late }).sendAndWait(mint())).rejects.toThrow(
      'has a pending transaction with the nonce 0',
    );
    expect(await step(mint())).toEqual(['Waiting']);
    await mineAt(100n * GWEI);
    now += STUCK_MS;
    expect(await step(mint())).toEqual(['Sent']);
    await mineAt(GWEI);
    expect([await step(mint()), await tokens()]).toEqual([['Mined'], 1n]);
  });

  it('takes another nonce once it is final that somebody else used its own', async () => {
    await step(mint());
    await request('anvil_dropAllTransactions');
    await account.sender.send([mint(10n)]);
    await mine();
    expect(await step(mint())).toEqual(['Waiting']);
    await market.finalize();
    expect(await step(mint())).toEqual(['Sent']);
    await mine();
    expect(await tokens()).toBe(11n);
  });

  it('names an empty gas account, and goes on when it is filled', async () => {
    await market.setGas(account.address, 0n);
    const error = { reason: 'NoGas', message: expect.stringContaining(`${account.address} has 0 ether`) };
    expect([await sender.send([mint()]), saved]).toMatchObject([[{ state: 'Failed', error }], undefined]);
    await expect(sender.sendAndWait(mint())).rejects.toMatchObject(error);
    await market.setGas(account.address, TOKEN);
    expect(await step(mint())).toEqual(['Sent']);
  });

  it('is not blocked by a call that reverts, is malformed, or that the endpoint never takes', async () => {
    const odd = 0xabcdef012345n;
    proxy.reset(
      on('eth_sendRawTransaction', ({ params }, forward) =>
        String(params[0]).includes(odd.toString(16)) ? refusal('oversized data') : forward(),
      ),
    );
    const calls: Call[] = [{ do: 'close', job: 999 }, mint(-1n), mint(odd), mint()];
    expect(await step(...calls)).toEqual(['Failed', 'Failed', 'Failed', 'Sent']);
    await step(...calls);
    await mine();
    expect([await step(...calls), await tokens()]).toEqual([['Failed', 'Failed', 'Failed', 'Mined'], 1n]);
  });

  it('reports a transaction that fails in its block, and does not repeat it', async () => {
    await step(mint(100n * TOKEN), { do: 'approve', contract: 'jobs', amount: 100n * TOKEN });
    await mine();
    const submit = submitCall();
    await step(submit);
    const code = await request('eth_getCode', market.token, 'latest');
    await request('anvil_setCode', market.token, '0xfe');
    await mine();
    await request('anvil_setCode', market.token, code);
    expect((await sender.send([submit]))[0]?.error?.message).toContain('failed in the transaction');
    expect(await nonce('pending')).toBe(3);
  });

  it('books what arrives of a token with a fee, and pays others while it refuses one account', async () => {
    await request('evm_setAutomine', true);
    const [token, key] = [anAddress(0x70c), newKey()];
    await request('anvil_setCode', token, readFileSync(new URL('odd-token.hex', import.meta.url), 'utf8').trim());
    const odd = await deployForTest({ founders: [key], anvil: market.anvil, token });
    await request('anvil_impersonateAccount', account.address);
    const tell = (method: string, ...args: (Address | number)[]) => {
      const data = toFunctionSelector(method) + args.map((it) => BigInt(it).toString(16).padStart(64, '0')).join('');
      return request('eth_sendTransactionSync', { from: account.address, to: token, data });
    };
    await tell('behave(uint256,uint8)', 10, 1);
    const [blocked, other] = [await odd.account(), await odd.account()];
    await odd.deposit(key);
    for (const buyer of [blocked, other]) await buyer.sender.sendAndWait(submitCall());
    await odd.skipPeriods(107);
    for (const job of [1, 2]) await odd.owner.sender.sendAndWait({ do: 'close', job });
    await tell('setBlocked(address,bool)', blocked.address, 1);
    const payOuts = [blocked, other].map(({ address }): Call => ({ do: 'payOut', contract: 'jobs', account: address }));
    expect(await odd.owner.sender.send(payOuts)).toMatchObject([
      { state: 'Failed', error: { reason: 'Reverted', message: expect.stringContaining('token') } },
      { state: 'Sent' },
    ]);
    await blocked.sender.sendAndWait({ do: 'payOutTo', contract: 'jobs', to: account.address });
    await odd.finalize();
    expect((await odd.chain.balances(account.address)).token).toBe(81n * TOKEN);
    expect(await odd.chain.view({ accounts: [blocked.address, other.address] })).toMatchObject({
      token: { symbol: 'tokens', decimals: 0 },
      keys: [{ key: addressOfKey(key.publicKey), deposit: { weight: 90 } }],
      owed: [],
    });
    await request('evm_setAutomine', false);
  });
});
