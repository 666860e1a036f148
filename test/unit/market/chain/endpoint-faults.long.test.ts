import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { addressOfKey, type Chain, type ConnectOptions, connectChain } from '../../../../src/market/chain/index.ts';
import { deployForTest, type TestMarket, TOKEN } from './anvil.ts';
import { aHash, newKey, submitCall, submitMany } from './calls.ts';
import { type Faults, type FaultyEndpoint, hastyClock, on, refusal, replacing, startProxy } from './proxy.ts';

const keys = [newKey(), newKey()];
const [first, second] = keys.map((key) => addressOfKey(key.publicKey)) as [`0x${string}`, `0x${string}`];
const PAY = 123_456_789n;

let market: TestMarket;
let proxy: FaultyEndpoint;
let chain: Chain;
const connect = (options: Partial<ConnectOptions> = {}) =>
  connectChain({ rpc: proxy.rpc, deployment: market.deployment, clock: hastyClock, ...options });
const failure = (reason: string, message: string | RegExp) => ({ reason, message: expect.stringMatching(message) });
const truth = () => market.chain.view();
const answering = (status: number, body = '', headers = {}): Faults => ({
  http: (response) => Boolean(response.writeHead(status, headers).end(body)),
});

beforeAll(async () => {
  market = await deployForTest({ founders: keys });
  proxy = await startProxy(market.rpc);
  for (const key of keys) await market.deposit(key);
  await market.owner.sender.sendAndWait(submitCall());
  const period = (await market.skipPeriods(2)) - 1;
  const reports = [{ job: 1, work: [1000], pays: [{ key: first, amount: PAY }], abandoned: [], isDone: false }];
  await market.owner.sender.sendAndWait({ do: 'settle', certified: await market.certify(keys, { period, reports }) });
  await market.finalize();
});
beforeEach(async () => {
  proxy.reset();
  chain = await connect();
});
afterAll(() => {
  proxy.stop();
  return market.stop();
});

describe('connecting', () => {
  it('refuses another chain, also when the endpoint changes to it later', async () => {
    await chain.view();
    proxy.reset(on('eth_chainId', () => ({ result: '0x4d2' })));
    const sender = chain.sender({ account: market.owner.secret });
    for (const act of [connect, () => chain.view(), () => sender.send([submitCall()])])
      await expect(act()).rejects.toMatchObject(
        failure('WrongChain', 'is on chain 1234; use an endpoint of chain 31337'),
      );
  });

  it('refuses contracts that do not belong together', async () => {
    const other = await deployForTest({ founders: keys, anvil: market.anvil, token: market.token });
    const [ours, theirs] = [market.deployment.contracts, other.deployment.contracts];
    const mixes = [
      ...Object.entries(theirs).map(([name, address]) => ({ [name]: address })),
      ...[{ jobs: ours.storage }, { stakes: market.token }, { storage: first }],
    ];
    for (const mix of mixes) {
      const deployment = { ...market.deployment, contracts: { ...ours, ...mix } };
      await expect(connect({ deployment })).rejects.toMatchObject({ reason: 'WrongContracts' });
    }
  });
});

describe('a view', () => {
  it('reads nothing while the finalized block is the same', async () => {
    const view = await chain.view();
    proxy.reset();
    expect(await chain.view()).toBe(view);
    expect([proxy.posts, ...proxy.requests.map(({ method }) => method)]).toEqual([
      1,
      'eth_chainId',
      'eth_getBlockByNumber',
    ]);
  });

  it('fails with a reason while the endpoint does, shows no API key, and recovers', async () => {
    const cases: [Faults, string, string][] = [
      [{ http: (response) => Boolean(response.destroy()) }, 'Unreachable', 'cannot be reached'],
      [answering(503), 'Unreachable', 'HTTP status 503'],
      [answering(307, '', { location: market.rpc }), 'Unreachable', 'redirects are not followed'],
      [answering(429), 'RateLimited', 'limits the rate'],
      [{ rpc: () => refusal('request rate exceeded', -32_005) }, 'RateLimited', 'limits the rate'],
      [answering(200, '<html>'), 'BadAnswer', 'does not answer in JSON-RPC'],
      [answering(200, ' '.repeat(2 ** 24 + 1)), 'BadAnswer', 'more than 16 MiB'],
      [{ rpc: () => refusal('no project the-api-key\u001b[2J') }, 'Unreachable', /no project \.\.\. \[2J$/.source],
      [on('eth_getBlockByNumber', () => ({ result: { number: 'ten' } })), 'BadAnswer', 'malformed answer'],
      [on('eth_call', () => ({ result: '0x01' })), 'BadAnswer', 'malformed result'],
      [on('eth_call', () => refusal('header not found')), 'Behind', 'header not found'],
      [on('eth_getLogs', () => ({ result: [] })), 'BadAnswer', 'lacks the log'],
      [replacing('eth_getLogs', Buffer.from('a spec').toString('hex'), '616161616161'), 'BadAnswer', 'its digest'],
      [replacing('eth_getLogs', PAY.toString(16), (PAY + 1n).toString(16)), 'BadAnswer', 'its root'],
    ];
    for (const [faults, reason, message] of cases) {
      proxy.reset(faults);
      const error = await chain.view().catch((thrown) => thrown);
      expect({ reason: error.reason, message: error.message }).toEqual(failure(reason, message));
      expect(error.message).not.toContain('the-api-key');
    }
    proxy.reset();
    expect(await chain.view()).toEqual(await truth());
  });

  it('gives up on a slow endpoint at its time limit, or when it is aborted', async () => {
    // The answer begins, and never ends.
    proxy.reset({ http: (response) => response.write('[') });
    await expect(connect({ timeoutMs: 20 })).rejects.toMatchObject(failure('Unreachable', 'did not answer within'));
    await expect(chain.view({ signal: AbortSignal.timeout(20) })).rejects.toMatchObject({ name: 'TimeoutError' });
  });

  it('gets through a rate limit, and an endpoint that takes no batches', async () => {
    let count = 0;
    proxy.reset({ rpc: (_, forward) => (++count % 4 === 0 ? refusal('too many requests', 429) : forward()) });
    expect(await chain.view()).toEqual(await truth());
    const noBatches = answering(200, JSON.stringify({ id: null, ...refusal('not supported') }));
    proxy.reset({ http: (response, requests) => requests.length > 1 && noBatches.http!(response, requests) });
    expect(await (await connect()).view()).toEqual(await truth());
  });

  it.each([
    [10_000, {}],
    [15_000, { 'retry-after': '15' }],
  ])('outlasts a rate limit of %i ms with the headers %o', async (ms, headers) => {
    const timeoutMs = 60_000;
    let waited = 0;
    const after: typeof hastyClock.after = (wait, run) => {
      if (wait < timeoutMs) waited += wait;
      return hastyClock.after(wait < timeoutMs ? 0 : wait, run);
    };
    proxy.reset({ http: (response) => waited < ms && Boolean(response.writeHead(429, headers).end()) });
    await connect({ timeoutMs, clock: { ...hastyClock, after } });
    expect(waited).toBeGreaterThanOrEqual(ms);
  });

  it('refuses a finalized block that goes back, or is replaced', async () => {
    const { block } = await chain.view();
    proxy.reset(on('eth_getBlockByNumber', (_, forward) => forward([`0x${(block.number - 1).toString(16)}`, false])));
    await expect(chain.view()).rejects.toMatchObject(failure('Behind', `block ${block.number} was final before`));
    await expect(chain.sender({ account: market.owner.secret }).send([submitCall()])).rejects.toThrow('is behind');
    await market.finalize();
    proxy.reset(replacing('eth_getBlockByNumber', block.hash, aHash()));
    await expect(chain.view()).rejects.toMatchObject(failure('BadAnswer', 'replaced the finalized block'));
  });

  it('does not show what a reorganization can undo', async () => {
    await market.finalize();
    const before = await chain.view();
    await market.chain.sender({ account: market.owner.secret }).sendAndWait({ do: 'giveNotice', key: first });
    expect((await chain.view({ at: 'latest' })).keys).not.toEqual(before.keys);
    expect((await chain.view()).keys).toEqual(before.keys);
    await market.anvil.request('anvil_reorg', 1, []);
    await market.finalize();
    expect((await chain.view()).keys).toEqual(before.keys);
  });

  it('misses nothing where logs are limited to two blocks, however many have passed', async () => {
    const { sender } = market.owner;
    proxy.reset(
      on('eth_getLogs', ({ params }, forward) => {
        const { fromBlock, toBlock } = params[0] as Record<string, string>;
        return Number(toBlock) - Number(fromBlock) < 2 ? forward() : refusal('the range is too wide', -32_602);
      }),
    );
    await chain.view();
    await sender.sendAndWait({ do: 'propose', changes: [{ rule: 'fee', fee: 1 }], description: 'a fee' });
    for (const [key, blocks, held] of [
      [first, 5, 1],
      [second, 50, 2],
    ] as const) {
      await sender.sendAndWait({ do: 'take', job: 1, key });
      await market.anvil.request('anvil_mine', blocks, 0);
      expect((await chain.view()).jobs[0]?.bonds).toHaveLength(held);
    }
    expect(await chain.proposals()).toMatchObject([{ description: 'a fee' }]);
  });

  it('leaves out spam, but no job with work, a bond or a large budget', async () => {
    const { sender } = market.owner;
    const [bonded, large] = [2, 3];
    await sender.sendAndWait(submitCall({ funds: 1n }));
    await sender.sendAndWait({ do: 'take', job: bonded, key: first });
    await sender.sendAndWait(submitCall({ funds: 1000n * TOKEN }));
    await market.finalize();
    await market.chain.view();
    await submitMany(market, 130, 200n * TOKEN);
    await market.finalize();
    const ids = async (from: Chain, jobs: number[] = []) => (await from.view({ jobs })).jobs.map(({ id }) => id);
    const shown = await ids(market.chain);
    expect([shown.length, ...shown.slice(0, 3)]).toEqual([130, 1, bonded, large]);
    // After a restart, the caller says which jobs it has taken.
    expect(await ids(await connect({ rpc: market.rpc }), [bonded])).toEqual(shown);
    // Jobs that cannot be loaded make room for those that were left out.
    const again = await (await connect({ rpc: market.rpc })).view({ lastJobs: shown });
    expect(again.jobs.at(-1)?.id).toBe(again.jobCount);
  });
});
