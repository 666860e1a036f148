/** Today's commands, on contracts and a file that release 0.3.0 has made. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createPublicClient, encodeFunctionData, http, keccak256, parseAbi, toBytes } from 'viem';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { checkChains } from '../../../../src/cli/chain/check-chains.ts';
import { examineContracts } from '../../../../src/cli/chain/examine-contracts.ts';
import { withConnection } from '../../../../src/client/cluster/connection.ts';
import {
  type Address,
  addressOfKey,
  type Call,
  connectChain,
  deploymentOf,
} from '../../../../src/market/chain/index.ts';
import { type Agreement, agreementDigest } from '../../../../src/network/joint/index.ts';
import { deployForTest, type TestMarket, TOKEN } from '../../market/chain/anvil.ts';
import { aHash, doubleVote, submitCall } from '../../market/chain/calls.ts';
import { anAddress } from '../../market/chain/views.ts';
import { a, b, c, d, first, next, signed } from '../../network/joint/owners.ts';
import { healthy } from '../doctor/facts.ts';
import { fakeIo } from '../fake-io.ts';
import { ChainCluster, murmurIn, typing, writeWallet } from './stage.ts';

const parties = [a, b, c, d];
const keys = parties.map(({ stakeKeys }) => stakeKeys[0]!);
const key = addressOfKey(keys[0]!.publicKey);
const ownersWithSeat = (at: number) => parties.map(({ card }) => ({ ...card, seats: [card.seats[at]!], weight: 1 }));
const founding = { ...first(...parties), owners: ownersWithSeat(0) };
const DEPLOY = 'chain deploy --deposit 100 --token $TOKEN --wallet owner.json --out new.json';
const env: Record<string, string> = {};
let market: TestMarket;
let cluster: ChainCluster;
let folder: string;

async function succeeds(line: string) {
  const end = await murmurIn(folder, env, line);
  expect(end.code, end.err).toBe(0);
  return end;
}
const send = (call: Call) => market.owner.sender.sendAndWait(call);

async function agreeOn(change: Partial<Agreement>): Promise<void> {
  const { chain: _, ...last } = next(cluster.record.at(-1)!.agreement);
  cluster.record = [...cluster.record, await signed({ ...last, ...change }, ...parties)];
}

/** The findings of `murmur doctor` about chain and contracts, while the operator follows them. */
async function findings(rpc?: string, connected: object = { status: 'True' }): Promise<string> {
  const status = { conditions: [{ type: 'ChainConnected', ...connected }], chain: { payRules: 1 } } as never;
  const [network, io] = [{ ...cluster.network!, status }, fakeIo({ env: { HOME: folder, ...env }, folder })];
  const found = await withConnection({}, io, (connection) => examineContracts(connection, network, { rpc }, io));
  return [...checkChains({ ...healthy(), networks: { value: [network] } }), ...found]
    .map(({ level, message, fix }) => `${level} ${message} ${fix}`)
    .join('\n');
}

describe('one of four owners, with contracts of 0.3.0,', () => {
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'murmur-old-deployment-'));
    const founders = keys.map(({ publicKey }) => ({ key: addressOfKey(publicKey), limit: 6000 }));
    market = await deployForTest({ founders, network: agreementDigest(founding), release: '0.3.0' });
    await writeFile(join(folder, 'market.json'), JSON.stringify(market.deployment));
    cluster = await ChainCluster.start('ward', a.stakeKeys);
    cluster.store({ owner: 'a', seats: [{ node: 'flock-0' }] });
    cluster.record = [await signed(founding, ...parties)];
    const accepts = { minPrice: '5', maxWeights: 1000, maxJobs: 2, hosts: [] };
    await agreeOn({ chain: { ...deploymentOf(market.deployment), accepts } });
    const OWNER = await writeWallet(folder, 'owner.json');
    await market.fund(OWNER);
    Object.assign(env, {
      OWNER,
      TOKEN: market.token,
      MURMURATION_RPC: market.rpc,
      KUBECONFIG: await cluster.kubeconfig(folder),
    });
    for (const other of keys.slice(1)) await market.deposit(other);
  });
  afterAll(async () => {
    await Promise.all([market.stop(), cluster[Symbol.asyncDispose]()]);
    await rm(folder, { recursive: true, force: true });
  });

  it('is shown the risks before it is asked to deposit', async () => {
    await succeeds('chain connect market.json --withdrawal-address $OWNER --max-bond 2');
    const line = 'stake deposit --amount 100 --wallet owner.json';
    const { err } = await murmurIn(folder, env, line, { openPrompt: typing('no') });
    for (const words of [
      'it loses 76 TEST (76 %)',
      'remove you: b, c and d together',
      'contracts of 0.3.0',
      'Nothing was done',
    ])
      expect(err).toContain(words);
    expect((await succeeds(`${line} -o json`)).json.deposited).toEqual(['flock-0']);
  });

  it('is told each exposure and its fix by the doctor', async () => {
    const found = await findings();
    for (const pattern of [
      /agreed shares.*moving\.md/,
      /roles of the timelock.*moving\.md/,
      /open challenges.*moving\.md/,
      /rules of 0\.3\.0.*Upgrade validators/,
      /tiny ones.*--min-pay/,
      /old transactions.*upgrade murmur/,
    ])
      expect(found).toMatch(pattern);
    expect(found).not.toMatch(/^(error|unknown)/m);
    const unsupported = { status: 'False', reason: 'ChainUnsupported', message: '' };
    expect(await findings(undefined, unsupported)).toContain('roles of the timelock');
    expect(await findings('no address')).toMatch(/^unknown The contracts of network ward were not checked.*--rpc/m);
  });

  it('is told who has captured the timelock', async () => {
    const abi = parseAbi(['function timelock() view returns (address)', 'function grantRole(bytes32, address)']);
    const client = createPublicClient({ transport: http(market.rpc) });
    const timelock = await client.readContract({
      address: market.deployment.contracts.governance,
      abi,
      functionName: 'timelock',
    });
    // This is the call that a proposal would have the timelock make.
    const data = encodeFunctionData({
      abi,
      functionName: 'grantRole',
      args: [keccak256(toBytes('PROPOSER_ROLE')), anAddress(7)],
    });
    await market.setGas(timelock, TOKEN);
    await market.anvil.request('anvil_impersonateAccount', timelock);
    await market.anvil.request('eth_sendTransactionSync', { from: timelock, to: timelock, data });
    expect(await findings()).toMatch(new RegExp(`^error .*captured.*${anAddress(7)} is proposer`, 'm'));
  });

  it('gets its deposit, its pay and its bonds without an operator', async () => {
    const gas = market.chain.sender({ account: Buffer.from(cluster.secretText('ward-gas', 'account.key'), 'hex') });
    await market.fund(gas.address, 3n * TOKEN);
    const period = await market.skipPeriods(1);
    for (const job of [1, 2]) {
      await send(submitCall());
      await gas.sendAndWait({ do: 'take', job, key });
    }
    await market.skipPeriods(1);
    const reports = [1, 2].map((job) => ({
      job,
      work: [1000],
      pays: [{ key, amount: TOKEN }],
      abandoned: [],
      isDone: job === 1,
    }));
    const hash = aHash();
    const versions = [
      {
        job: 1,
        version: hash,
        pieceRoot: hash,
        model: hash,
        parent: hash,
        spec: hash,
        data: hash,
        pieces: 1,
        height: 1,
      },
    ];
    await send({ do: 'settle', certified: await market.certify(keys, { period, reports, versions }) });
    await send({ do: 'close', job: 1 });
    await send({ do: 'offer', job: 1, holders: 1, periods: 2, funds: 5n * TOKEN });
    await gas.sendAndWait({ do: 'hold', job: 1, key });

    const { err, json } = await succeeds('stake withdraw --all --wallet owner.json -o json');
    expect(err).toMatch(/result of job 1 must be kept.*Job 2 is not over/s);
    expect(json.paid).toBe('2');
    await send({ do: 'cancel', job: 2 });
    await market.skipPeriods(15);
    const last = await succeeds('stake withdraw --chain market.json --wallet owner.json -o json');
    expect(last.json).toMatchObject({ paid: '105', returned: '3' });
    const balances = await Promise.all([env.OWNER as Address, gas.address].map((one) => market.chain.balances(one)));
    expect(balances.map(({ token }) => token)).toEqual([10_007n * TOKEN, 3n * TOKEN]);
  });

  it('deploys again only with new keys', async () => {
    const leaving = await murmurIn(folder, env, 'network propose --remove-chain', { openPrompt: typing('no') });
    expect(leaving.err).toMatch(/chain \d+ is removed.*missed challenges cost bonds/s);
    await agreeOn({});
    expect((await murmurIn(folder, env, DEPLOY)).err).toContain('a.0, b.0, c.0, d.0 have served another deployment');
    await agreeOn({ owners: ownersWithSeat(1) });
    cluster.store({ seats: [{ node: 'flock-1' }] });
    await agreeOn({ chain: deploymentOf((await succeeds(`${DEPLOY} -o json`)).json) });
    expect((await succeeds('chain connect new.json')).err).toContain('100 TEST for a seat');
    expect(cluster.network?.spec.chain?.maxBond).toBe('2');
    expect(await findings()).toContain('ok Network ward has the contracts of 0.4.0');
  });

  it('pays the agreed deposit there, and loses by a double vote what it was told', async () => {
    const deployment = deploymentOf(cluster.network!.spec.chain!);
    const chain = await connectChain({ rpc: market.rpc, deployment });
    const sender = chain.sender({ account: market.owner.secret });
    expect((await murmurIn(folder, env, 'stake deposit --amount 99 --wallet owner.json')).err).toContain(
      'The agreed deposit of flock-1 is 100 TEST',
    );
    const { err } = await succeeds('stake deposit --wallet owner.json');
    for (const { stakeKeys } of [b, c, d])
      await sender.sendAndWait(market.depositCall(stakeKeys[1]!, { signedFor: deployment }));
    await sender.sendAndWait({ do: 'slash', evidence: doubleVote(a.stakeKeys[1]!, market.network) });
    await market.skipPeriods(15 * 24);
    const { paid } = (await succeeds('stake withdraw --wallet owner.json -o json')).json;
    expect(err).toContain(`deposited as agreed, it loses ${100 - Number(paid)} TEST`);
  });
});
