import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { Io } from '../../../../src/cli/io.ts';
import {
  type Address,
  addressOfAccount,
  addressOfKey,
  type Chain,
  connectChain,
  deployTestToken,
  toHex,
} from '../../../../src/market/chain/index.ts';
import { agreementDigest, decodeAgreements } from '../../../../src/network/joint/index.ts';
import { generateStakeKey, StakeKey } from '../../../../src/network/trust/index.ts';
import { type Anvil, startAnvil, TOKEN } from '../../market/chain/anvil.ts';
import { a, b, first, signed } from '../../network/joint/owners.ts';
import { ChainCluster, Manual, murmurIn, typing, writeWallet } from './stage.ts';

const secret = generateStakeKey();
const owner = addressOfAccount(secret);
const keys = [1, 2, 3, 4].map(() => new StakeKey(generateStakeKey()));
const env: Record<string, string> = { OWNER: owner };
let anvil: Anvil;
let cluster: ChainCluster;
let folder: string;
let manual: Manual;
let chain: Chain;

const murmur = (line: string, change?: Partial<Io>) => murmurIn(folder, env, manual.note(line), change);
async function succeeds(line: string) {
  const end = await murmur(line);
  expect(end.code, end.err).toBe(0);
  return end;
}
async function fails(line: string, words: string, change?: Partial<Io>) {
  const before = await sent();
  const { code, err } = await murmur(line, change);
  expect(err).toContain(words);
  expect([code === 0, await sent()]).toEqual([false, before]);
}
const sent = async () => Number(await anvil.request('eth_getTransactionCount', owner, 'pending'));
const read = async (name: string) => JSON.parse(await readFile(join(folder, name), 'utf8'));
const deposits = async () => (await chain.view({ at: 'latest' })).keys.map(({ deposit }) => deposit!);
const DEPLOY = 'chain deploy --token $TOKEN --wallet owner.json --out market.json';

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'murmur-deposits-'));
  [anvil, cluster, manual] = await Promise.all([
    startAnvil(),
    ChainCluster.start('default', keys),
    Manual.read('deposits.md'),
  ]);
  await anvil.request('anvil_setBalance', owner, `0x${(100n * TOKEN).toString(16)}`);
  const token: Address = await deployTestToken({ rpc: anvil.rpc, account: secret });
  Object.assign(env, { TOKEN: token, MURMURATION_RPC: anvil.rpc, KUBECONFIG: await cluster.kubeconfig(folder) });
});
afterAll(async () => {
  await Promise.all([anvil.stop(), cluster[Symbol.asyncDispose]()]);
  await rm(folder, { recursive: true, force: true });
});

describe('a network of one owner', () => {
  it('gets a wallet', async () => {
    const { out } = await succeeds('chain wallet owner.json');
    expect(out).toBe(`0x${(await read('owner.json')).address}\n`);
    // The other tests use one that opens faster.
    await writeWallet(folder, 'owner.json', secret);
  });

  it('deploys nothing without consent, or for an address that is no token', async () => {
    await fails(DEPLOY, 'add --yes', { openPrompt: undefined });
    await fails(DEPLOY, 'Nothing was done', { openPrompt: typing('no') });
    await fails(DEPLOY.replace('$TOKEN', '$OWNER'), 'no ERC-20 token');
  });

  it('goes on with a deployment that was interrupted, and creates each contract once', async () => {
    const before = await sent();
    await anvil.request('evm_setAutomine', false);
    onTestFinished(() => anvil.request<void>('evm_setAutomine', true));
    const stop = new AbortController();
    const interrupted = murmur(DEPLOY, { signal: stop.signal });
    await expect.poll(sent).toBe(before + 1);
    await anvil.request('evm_mine');
    await expect.poll(sent).toBe(before + 2);
    stop.abort();
    expect((await interrupted).err).toContain('Run the same command again');
    await anvil.request('evm_setAutomine', true);
    await anvil.request('evm_mine');
    await fails(`${DEPLOY} --fee 1`, 'market.json.pending records a deployment that was interrupted');
    const { err } = await succeeds(DEPLOY);
    expect(err).toContain(`flock-3, ${addressOfKey(keys[3]!.publicKey)}, up to 1000 TEST`);
    expect([await sent(), existsSync(join(folder, 'market.json.pending'))]).toEqual([before + 5, false]);
    await fails(DEPLOY, 'market.json exists');
    chain = await connectChain({ rpc: anvil.rpc, deployment: await read('market.json') });
    await chain.sender({ account: secret }).sendAndWait({ do: 'mint', to: owner, amount: 1000n * TOKEN });
  });

  it('refuses a file whose transactions did not create its contracts, and Models with versions', async () => {
    const file = await read('market.json');
    await writeFile(
      join(folder, 'forged.json'),
      JSON.stringify({ ...file, transactions: file.transactions.toReversed() }),
    );
    await fails('chain connect forged.json --withdrawal-address owner.json', 'cannot be trusted');
    cluster.models = [{ metadata: { name: 'digits' }, spec: { network: 'default' }, status: { version: {} } }];
    await fails('chain connect market.json --withdrawal-address owner.json', 'kubectl delete model digits');
    cluster.models = [];
    expect([cluster.network, cluster.secrets.size]).toEqual([undefined, 0]);
  });

  it('is connected with a new gas account', async () => {
    const { out } = await succeeds('chain connect market.json --withdrawal-address owner.json --min-price 5');
    expect(out).toContain(cluster.gasAccount);
    expect(cluster.network?.spec.chain).toMatchObject({
      ...chain.deployment,
      rpc: anvil.rpc,
      withdrawalAddress: owner,
      accepts: { minPrice: '5' },
    });
  });

  it('keeps account and policy when it is connected again, hides an API key, and adds endpoints to the file', async () => {
    const { gasAccount } = cluster;
    const rpc = `${anvil.rpc}/?key=hush`;
    const { out, err } = await succeeds(
      `chain connect market.json --rpc ${rpc} --max-jobs 3 --address flock-1=a.example:30403`,
    );
    expect(out + err + JSON.stringify(cluster.network)).not.toContain('hush');
    expect([cluster.gasAccount, cluster.secretText('default-rpc', 'url')]).toEqual([gasAccount, rpc]);
    expect(cluster.network?.spec.chain?.accepts).toMatchObject({ minPrice: '5', maxJobs: 3 });
    expect((await read('market.json')).endpoints).toEqual(['/dns/a.example/tcp/30403/p2p/peer']);
    await succeeds('chain connect market.json --slashing Submit');
    expect(cluster.network?.spec.chain).toMatchObject({ slashing: 'Submit', rpcSecretRef: { name: 'default-rpc' } });
    delete env.MURMURATION_RPC;
  });

  it('deposits nothing from another wallet, above the limit or the balance, or without consent', async () => {
    await writeWallet(folder, 'other.json');
    await fails('stake deposit --amount 100 --wallet other.json', `consent only to deposits of ${owner}`);
    await fails('stake deposit --amount 1001 --wallet owner.json', 'from 1 TEST to 1000 TEST');
    await fails('stake deposit --amount 300 --wallet owner.json', 'has 1000 TEST, and needs 1200 TEST');
    cluster.isOperatorDown = true;
    await fails('stake deposit --amount 100 --wallet owner.json --timeout 1s', 'consent of flock-0, flock-1');
    cluster.isOperatorDown = false;
  });

  it('deposits once for each validator, with the gas account as operator', async () => {
    await succeeds('stake deposit flock-2 --amount 100 --wallet owner.json');
    const { err } = await succeeds('stake deposit --amount 100 --wallet owner.json');
    expect(err).toContain('Deposit for flock-0, flock-1, flock-3');
    expect(err).toContain('has 25 % of all deposits. If it votes twice, even by accident, it loses 76 TEST');
    expect((await succeeds('stake deposit --amount 100 --wallet owner.json -o json')).json.deposited).toEqual([]);
    expect(await deposits()).toMatchObject(keys.map(() => ({ owner, operator: cluster.gasAccount, weight: 100 })));
    expect((await succeeds('stake status')).out).toMatch(/^flock-3 +0x\S+ +Active +100 +100 +1000 /m);
  });

  it('names a new gas account as operator, with a wallet from a Secret', async () => {
    cluster.secrets.delete('default-gas');
    cluster.secrets.set('other', { data: { 'account.key': btoa(toHex(secret)) } });
    await succeeds(`chain connect market.json --rpc ${anvil.rpc}`);
    await succeeds('stake deposit flock-1 --amount 100 --wallet-secret other');
    expect((await deposits()).filter(({ operator }) => operator === cluster.gasAccount)).toHaveLength(1);
  });

  it('gives notice only for what is named, and pays it out later without a cluster', async () => {
    await fails('stake withdraw flock-0 --wallet other.json', `belongs to ${owner}`);
    expect((await succeeds('stake withdraw flock-0 --wallet owner.json')).out).toContain('flock-0 is free at');
    Object.assign(env, { MURMURATION_RPC: anvil.rpc, KUBECONFIG: join(folder, 'none') });
    const line = 'stake withdraw --chain market.json --wallet owner.json -o json';
    expect((await succeeds(line)).json).toMatchObject({ paid: '0', waiting: [{}] });
    await anvil.request('evm_increaseTime', 14 * 86_400 + 1);
    await anvil.request('evm_mine');
    expect((await succeeds(line)).json).toMatchObject({ paid: '100', waiting: [] });
    expect((await chain.balances(owner)).token).toBe(700n * TOKEN);
    expect((await deposits()).filter(({ state }) => state === 'Active')).toHaveLength(3);
  });
});

describe('a joint network', () => {
  it('deploys under its id with the seats as founders, agrees on that, and connects', async () => {
    await using joint = await ChainCluster.start('ward', a.stakeKeys);
    joint.store({ owner: 'a', seats: [{ node: 'flock-0' }] });
    joint.record = [await signed(first(a, b), a, b)];
    env.KUBECONFIG = await joint.kubeconfig(folder);
    await fails('network propose --chain market.json', 'not made for network ward');
    await rm(join(folder, 'market.json'));
    await succeeds(DEPLOY);
    const { chainId, contracts, network, endpoints } = await read('market.json');
    expect(network).toBe(agreementDigest(first(a, b)));
    expect(endpoints).toContain(`/dns/b.example/tcp/4003/p2p/${b.card.seats[0]!.peerId}`);

    const proposed = () => decodeAgreements(joint.network!.spec.agreements!).at(-1)!.agreement;
    const wait = async () => {
      joint.record = [...joint.record, await signed(proposed(), a)];
    };
    const { err, code } = await murmur('network propose --chain market.json --min-price 5', { wait });
    expect(code, err).toBe(0);
    for (const words of [contracts.stakes, 'at least 5 tokens', `chain ${chainId} is added`])
      expect(err).toContain(words);
    expect(err).not.toMatch(/^!/m);
    expect(proposed().chain).toMatchObject({ chainId, contracts, accepts: { minPrice: '5' } });

    await fails('chain connect market.json --withdrawal-address owner.json --min-price 5', 'part of the agreement');
    await succeeds('chain connect market.json --withdrawal-address owner.json');
    expect(joint.network?.spec).toMatchObject({ owner: 'a', chain: { contracts } });
  });
});

it('has run all commands of the page', () => expect(manual.unused).toEqual([]));
