// The client and the commands behind the limits of real providers.
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { fullId } from '../../../../src/cli/chain/proposals.ts';
import { type ChainJob, connectChain, deployContracts } from '../../../../src/market/chain/index.ts';
import { topicOf } from '../../../../src/market/chain/rpc/blocks.ts';
import { modelText, murmurIn, writeWallet } from '../../cli/chain/stage.ts';
import { TOKEN } from './anvil.ts';
import { submitCall, submitMany } from './calls.ts';
import { deployWithHolder, type KeptResult } from './kept-result.ts';
import {
  type Faults,
  type FaultyEndpoint,
  hastyClock,
  type Limits,
  on,
  provider,
  refusal,
  replacing,
  startProxy,
} from './proxy.ts';

/** Too many to read them all. */
const PIECES = 1_000_000;
const OLD_PIECE = PIECES - 1;
/** The age of the first challenge and proposal is more than 200 of these ranges. */
const NARROW = 10;

let market: KeptResult;
let proxy: FaultyEndpoint;
let folder: string;
let proposal: bigint;

const limit = (limits: Partial<Limits> = {}) => proxy.reset(provider(market.anvil, limits));
const connect = () => connectChain({ rpc: proxy.rpc, deployment: market.deployment, clock: hastyClock });
const indexes = (job: ChainJob | undefined) => job?.storage?.challenges.map(({ index }) => index);
const logRequests = () => proxy.requests.filter(({ method }) => method === 'eth_getLogs').length;
const murmur = (line: string) =>
  murmurIn(
    folder,
    { MURMURATION_RPC: proxy.rpc, KUBECONFIG: join(folder, 'none') },
    line.replace(/^(?!chain).*/, '$& --chain market.json'),
  );
async function succeeds(line: string) {
  const end = await murmur(line);
  expect(end.code, end.err).toBe(0);
  return end;
}

function withOldDeployment(release: '0.3.0' | undefined): void {
  beforeAll(async () => {
    market = await deployWithHolder({ release }, PIECES);
    proxy = await startProxy(market.rpc);
    folder = await mkdtemp(join(tmpdir(), 'murmur-providers-'));
    await writeFile(join(folder, 'market.json'), JSON.stringify(market.deployment));
    await writeFile(join(folder, 'digits.yaml'), modelText());
    await writeWallet(folder, 'owner.json', market.owner.secret);
    await market.challenge(OLD_PIECE);
    const call = { do: 'propose', changes: [{ rule: 'fee', fee: 1 }], description: 'a fee' } as const;
    proposal = (await market.owner.sender.sendAndWait(call)).proposal!;
    await market.anvil.request('evm_mine', (await market.chain.view()).block.time + 60);
    await market.mine(210 * NARROW);
  });
  beforeEach(() => limit());
  afterAll(async () => {
    proxy.stop();
    await market.stop();
    await rm(folder, { recursive: true, force: true });
  });

  it('is verified after the endpoint has dropped its transactions, and a forged file is not', async () => {
    const chain = await connect();
    await chain.probe();
    expect(await chain.verify(market.deployment)).toEqual([{ key: market.key, limit: 100 }]);
    const transactions = market.deployment.transactions.toReversed();
    await expect(chain.verify({ ...market.deployment, transactions })).rejects.toThrow('did not create');
  });
}

describe('an old deployment of 0.3.0', () => {
  withOldDeployment('0.3.0');

  it('shows an old challenge after a restart, since each view resumes the search', async () => {
    limit({ logRange: NARROW });
    const chain = await connect();
    expect((await chain.view()).jobs[0]?.storage).toMatchObject({ holdings: [{ openChallenges: 1 }], challenges: [] });
    expect(indexes((await chain.view()).jobs[0])).toEqual([OLD_PIECE]);
  });

  it('lets a challenger see that its old challenge is open', async () => {
    const { out } = await succeeds('job challenge 1 --wallet owner.json');
    expect(out).toContain(`must send piece ${OLD_PIECE}`);
  });

  it('shows a challenge whose log the endpoint leaves out', async () => {
    const chain = await connect();
    await chain.view();
    await chain.view();
    await market.challenge(2500);
    await market.finalize();
    limit({ logAge: 0 });
    await chain.view();
    expect(indexes((await chain.view()).jobs[0])).toEqual([OLD_PIECE, 2500]);
  });

  it('resumes a search for proposals that a rate limit has ended', async () => {
    let text: string | undefined = 'damaged';
    const cursor = {
      load: async () => text,
      async save(next: string) {
        text = next;
      },
    };
    const withQuota = async () => {
      const http: Faults['http'] = (response) => logRequests() > 20 * NARROW && Boolean(response.writeHead(429).end());
      proxy.reset({ ...provider(market.anvil), http });
      return (await connect()).proposals({ cursor });
    };
    await expect(withQuota()).rejects.toMatchObject({ reason: 'RateLimited' });
    expect(await withQuota()).toMatchObject([{ id: proposal }]);
  });

  it('records no search of an endpoint that has dropped old logs', async () => {
    limit({ logAge: 128 });
    const [save, onGap] = [vi.fn(), vi.fn()];
    await (await connect()).proposals({ cursor: { load: async () => undefined, save }, onGap });
    expect([save.mock.calls.length, onGap.mock.calls.length]).toEqual([0, 1]);
  });

  it('searches for proposals only in the first command', async () => {
    limit({ logRange: Infinity });
    await succeeds('govern list');
    limit({ logRange: 100, throttled: Infinity });
    const { out } = await succeeds('govern list');
    expect(out).toContain('a fee');
    const governance = market.deployment.contracts.governance;
    const asked = proxy.requests.filter((it) => it.method === 'eth_getLogs' && JSON.stringify(it).includes(governance));
    expect(asked).toHaveLength(2);
  });

  it('finds a proposal by its id without a search', async () => {
    limit({ throttled: Infinity });
    const chain = await connect();
    expect(await chain.proposal(proposal)).toMatchObject({ description: 'a fee' });
    expect(await chain.proposal(1n)).toBeUndefined();
    expect(logRequests()).toBeLessThan(6);
  });

  it('says that a list of proposals is not complete, and takes votes by the whole id', async () => {
    for (const index of [OLD_PIECE, 2500]) {
      await market.skipPeriods(1);
      await market.owner.sender.sendAndWait({ do: 'forfeit', job: 1, key: market.key, index });
    }
    await market.mine(3000);
    await rm(join(folder, '.cache'), { recursive: true });
    limit({ logRange: 1, throttled: Infinity });
    await succeeds(`govern vote ${fullId(proposal)} for --wallet owner.json`);
    expect((await succeeds('govern list')).err).toContain('may be missing');
    expect(await succeeds('govern list')).toMatchObject({ err: '', out: expect.stringContaining('a fee') });
  });
});

describe('an old deployment', () => {
  withOldDeployment(undefined);

  it('shows challenges and proposals without a search', async () => {
    limit({ throttled: Infinity });
    const chain = await connect();
    expect(indexes((await chain.view()).jobs[0])).toEqual([OLD_PIECE]);
    expect(await chain.proposals()).toMatchObject([{ id: proposal }]);
    // One for the spec of the job, and one for the proposal.
    expect(logRequests()).toBe(2);
  });

  it('takes a job and a vote from commands', async () => {
    await succeeds('job submit digits.yaml --budget 100 --wallet owner.json');
    await market.skipPeriods(2);
    await succeeds(`govern vote ${fullId(proposal).slice(0, 12)} for --wallet owner.json`);
  });

  /** Changes what happens to code that is run without an address. */
  const running = (change: (code: string) => string): Faults =>
    on('eth_call', ({ params: [call, block] }, forward) => {
      const { to, data } = call as { to?: string; data: string };
      return forward([to === undefined ? { data: change(data) } : call, block]);
    });
  const finalized = (block: string | undefined): Faults =>
    on('eth_getBlockByNumber', ({ params }, forward) => {
      if (params[0] !== 'finalized') return forward();
      return block === undefined ? refusal('invalid block tag') : forward([block, false]);
    });
  /** TIMESTAMP takes the place of NUMBER. */
  const otherNumbers = running((code) => code.replace(/^0x43/, '0x42'));

  it.each<readonly [string, () => Faults]>([
    ['see the number', () => otherNumbers],
    ['instructions of Cancun', () => running((code) => code.replace('5c', 'fe'))],
    ['78 decimals', () => replacing('eth_call', `"${topicOf(18)}"`, `"${topicOf(78)}"`)],
    ['EIP-1559', () => replacing('eth_getBlockByNumber', 'baseFeePerGas', 'other')],
    ['names no finalized block', () => finalized(undefined)],
    ['too late to answer challenges', () => finalized('0x64')],
    ['lacks the state of the finalized block', () => provider(market.anvil, { stateAge: 2 })],
    ['keeps old logs', () => provider(market.anvil, { logAge: 128 })],
  ])('is refused with "%s"', async (words, faults) => {
    proxy.reset(faults());
    await expect((await connect()).probe()).rejects.toMatchObject({
      reason: 'Unsupported',
      message: expect.stringContaining(words),
    });
  });

  it('gets no contracts and no tokens on a chain that cannot work', async () => {
    proxy.reset(otherNumbers);
    const terms = { ...market, unit: TOKEN, periodSeconds: 3600, fee: 0, founders: [{ key: market.key, limit: 1 }] };
    const bonds = { job: 0n, holding: 0n, challenge: 0n };
    await expect(deployContracts({ ...terms, bonds, rpc: proxy.rpc, account: market.owner.secret })).rejects.toThrow(
      'use another chain',
    );
    expect(await murmur('job submit digits.yaml --budget 7 --wallet owner.json')).toMatchObject({
      code: 1,
      err: expect.stringContaining('use another chain'),
    });
    expect(proxy.requests.map(({ method }) => method)).not.toContain('eth_sendRawTransaction');
  });

  it('returns deposits and budgets through an endpoint without logs and finalized state', async () => {
    const { job } = await market.owner.sender.sendAndWait(submitCall());
    limit({ stateAge: 2, logAge: 0, throttled: Infinity });
    expect((await succeeds('stake withdraw --all --wallet owner.json')).err).toContain('are left out');
    await succeeds(`job cancel ${job} --wallet owner.json`);
    await market.skipPeriods(30);
    expect((await succeeds(`job cancel ${job} --wallet owner.json`)).out).toContain('Paid 100 TEST');
    expect((await succeeds('stake withdraw --wallet owner.json')).out).toContain('Paid 100 TEST');
  });

  it('shows a holding after a restart, although its job earned nothing and spam fills the view', async () => {
    await submitMany(market, 130, 200n * TOKEN);
    await market.finalize();
    expect(indexes((await (await connect()).view()).jobs[0])).toEqual([OLD_PIECE]);
  });
});
