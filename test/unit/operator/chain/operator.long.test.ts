// The operator on the embedded API server, against a real EVM. Validators are scripted.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { API_VERSION, findCondition, KEY_FILE } from '../../../../src/api/index.ts';
import { systemClock } from '../../../../src/lib/base/index.ts';
import { ConfigMap, Secret } from '../../../../src/lib/kube/index.ts';
import { addressOfKey, toHex, wantedLimits } from '../../../../src/market/chain/index.ts';
import { STATEMENTS_PROTOCOL } from '../../../../src/market/settlement/fetch-statements.ts';
import { type Agreement, agreementDigest, encodeAgreements, seatsOf } from '../../../../src/network/joint/index.ts';
import { encodeEvidence, evidenceOf, parseStakeKey, StakeKey } from '../../../../src/network/trust/index.ts';
import { Network, ValidatorNode } from '../../../../src/operator/kinds.ts';
import { LISTEN_MS } from '../../../../src/operator/reports/validator-reports.ts';
import { startEmbeddedPlane } from '../../../apiserver/embedded-plane.ts';
import { connect, installKinds } from '../../../apiserver/harness.ts';
import type { Said } from '../../../apiserver/operator/overlay.ts';
import { fleet, model, setStage } from '../../../apiserver/operator/stage.ts';
import { deployForTest, type TestMarket, TOKEN } from '../../market/chain/anvil.ts';
import { versionCid, vote } from '../../network/trust/fixtures.ts';
import { signedBy, testOwner } from '../joint/other-owners.ts';

const NODES = ['flock-0', 'flock-1', 'flock-2'];
const API_KEY = 'key-of-the-endpoint';

/** Passes requests on to Anvil, unless it is down. */
async function endpointFor(rpc: string, onSend: () => Promise<void>) {
  const server = createServer(async (request, response) => {
    try {
      const body = await text(request);
      if (endpoint.isDown) throw new Error('down');
      if (body.includes('eth_sendRawTransaction')) await onSend();
      const headers = { 'content-type': 'application/json' };
      const answer = await (await fetch(rpc, { method: 'POST', headers, body })).text();
      response.writeHead(200, headers).end(answer);
    } catch {
      response.writeHead(503).end();
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  const endpoint = { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/${API_KEY}`, isDown: false };
  return endpoint;
}

async function start(clock = systemClock) {
  const plane = await startEmbeddedPlane();
  onTestFinished(plane.stop);
  await installKinds(plane);
  const stage = await setStage({ clock }, connect(plane));
  onTestFinished(stage.end);
  const overlay = () => stage.overlays.of(`${stage.namespace}/default`);
  const charter = () => overlay()?.charter;
  const weights = () =>
    charter()
      ?.members.slice(1)
      .map(({ weight }) => weight)
      .join();
  const stake = async (name: string) => (await stage.get(ValidatorNode, name))?.status?.stake;
  const network = async () => (await stage.get(Network, 'default'))!;
  const untilCondition = (type: string, reason: string) =>
    stage.until(
      `${type} has the reason ${reason}`,
      async () => findCondition(await network(), type)?.reason === reason,
    );
  const secret = (name: string, key: string, value: string) =>
    stage.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, data: { [key]: btoa(value) } });
  return { stage, overlay, charter, weights, stake, network, untilCondition, secret };
}

it('turns deposits into weights, sends each transaction once, and changes nothing while the chain is away', async () => {
  const { stage, overlay, charter, weights, stake, network, untilCondition, secret } = await start();
  let said: Said = {};
  const reported = new Set<string>();
  stage.kubelet.onRunning = ({ metadata }) => {
    const closed = charter()?.models.flatMap(({ uid, voting }) =>
      (voting ?? []).filter(({ set }) => set === '').map(({ from }) => ({ uid, from })),
    );
    if (charter()?.members.some(({ name }) => name === metadata.name)) reported.add(metadata.name);
    overlay()?.report(metadata.name, { votes: 2, closed: closed ?? [], ...said });
  };
  await stage.apply(fleet('flock', NODES.length));
  await stage.until('all have reported', async () => reported.size === NODES.length);
  await stage.apply(model('digits'));
  const keys = await Promise.all(
    NODES.map(async (name) => {
      const { data } = (await stage.get(Secret, `${name}-stake`))!;
      return new StakeKey(parseStakeKey(Buffer.from(data![KEY_FILE.stake]!, 'base64')));
    }),
  );
  const founders = wantedLimits(keys.map(({ publicKey }) => ({ stakeKey: publicKey, weight: 1 })));
  const market = await deployForTest({ founders, periodSeconds: 10 });
  onTestFinished(market.stop);
  const gas = await market.account(0n);
  /** The journal at the moment of each transaction. */
  const journals: (string | undefined)[] = [];
  const endpoint = await endpointFor(market.rpc, async () => {
    journals.push((await stage.get(ConfigMap, 'default-chain'))?.data?.journal);
  });
  const { chainId, contracts } = market.deployment;
  await secret('rpc', 'url', endpoint.url);
  await secret('gas', 'account.key', toHex(gas.secret));
  const secrets = { rpcSecretRef: { name: 'rpc' }, gasAccount: { secretRef: { name: 'gas' } } };
  await stage.apply({
    ...{ apiVersion: API_VERSION, kind: 'Network', metadata: { name: 'default' } },
    spec: { chain: { chainId, contracts, ...secrets, slashing: 'Submit' } },
  });
  await untilCondition('StatementsSettled', 'WaitingForDeposits');
  await stage.until('votes carry the name of the deployment', async () => charter()?.chain?.network === market.network);
  expect(weights()).toBe('1,1,1');

  for (const [at, key] of keys.entries()) await market.deposit(key, { amount: BigInt(500 - 100 * at) * TOKEN });
  await market.finalize();
  await stage.until('the voting set has the deposits', async () => (await stake('flock-1'))?.votingWeight === '400');
  expect(weights()).toBe('500,400,300');
  expect(await stake('flock-1')).toMatchObject({ deposit: { state: 'Active', amount: '400', limit: 1000 } });
  expect((await network()).status).toMatchObject({ ready: 'yes', chain: { deposited: '1200' } });

  const guilty = keys[2]!;
  const [one, other] = [1, 2].map((n) => vote(guilty, { network: market.network, version: versionCid(n) }));
  said = { evidence: [encodeEvidence(evidenceOf(one!, other!)!)] };
  const sent = async () => Number(await market.anvil.request('eth_getTransactionCount', gas.address, 'latest'));
  await stage.until('the evidence is in a block', async () => (await sent()) === 1);
  expect(journals[0]).toContain(`slash/${addressOfKey(guilty.publicKey)}`);

  // The block is not final yet, so a new operator has every reason to send the evidence again.
  await stage.restart();
  await stage.until('the new operator has published the charter', async () => overlay()?.running && charter());
  const period = (await market.skipPeriods(2)) - 1;
  const certified = await market.certify(keys, { period });
  overlay()!.answer = () => STATEMENTS_PROTOCOL.reply.encode([certified]);
  said = { ...said, statement: { period }, payRules: 2 };
  await stage.until('the statement is settled, and the reward for the evidence paid', async () => {
    await market.finalize();
    const isSettled = (await network()).status?.chain?.settledPeriod === period;
    return isSettled && (await market.chain.balances(gas.address)).token > 0n;
  });
  expect(await sent()).toBe(3);
  await stage.until('the key is out', async () => (await stake('flock-2'))?.deposit?.state === 'Slashed');
  await stage.until('the charter has the statement', async () => charter()?.chain?.nextPeriod === period + 1);

  endpoint.isDown = true;
  await untilCondition('ChainConnected', 'ChainUnreachable');
  await stage.restart();
  await stage.apply(model('other'));
  await stage.until('the new operator has written a charter', async () => charter()?.models.length === 2);
  expect(weights()).toBe('500,400,0');
  expect(charter()?.chain).toMatchObject({ network: market.network, nextPeriod: period + 1 });
  expect(await stake('flock-0')).toMatchObject({ deposit: { amount: '500' } });
  const { status } = await network();
  expect(status?.chain).toMatchObject({ settledPeriod: period, payRules: 2 });
  expect(JSON.stringify(status)).not.toContain(API_KEY);
  endpoint.isDown = false;
  await untilCondition('ChainConnected', 'Reconciled');
  expect(await sent()).toBe(3);
});

// In two networks, since keys cannot serve a second deployment.
it.each([
  ['uses the deployment of an agreement that has no model, and no other', true],
  ['refuses an agreed deployment with another name', false],
])('%s', async (_, hasItsName) => {
  let aheadMs = 0;
  const clock = { ...systemClock, monotonic: () => performance.now() + aheadMs };
  const { stage, charter, weights, network, untilCondition, secret } = await start(clock);
  const other = await testOwner('b');
  const list: Agreement[] = [];
  const apply = async (more: object = {}) => {
    const agreements = encodeAgreements(await Promise.all(list.map((one) => signedBy(one, other))));
    const seats = [{ node: 'flock-0' }];
    const spec = { owner: 'a', seats, agreements, approved: list.map(agreementDigest), ...more };
    return stage.apply({ apiVersion: API_VERSION, kind: 'Network', metadata: { name: 'default' }, spec });
  };
  await stage.apply(fleet('flock', 2));
  await apply();
  const card = await stage.until('there is a card', async () => (await network()).status?.card);
  const owners = [
    { ...card, weight: 2 },
    { ...other.card, weight: 1 },
  ];
  const first: Agreement = { v: 1, name: 'ward', number: 1, owners, models: [] };
  const id = agreementDigest(first);
  list.push(first);
  const founders = wantedLimits(seatsOf(first));
  const misnamed = await deployForTest({ founders, periodSeconds: 10 });
  onTestFinished(misnamed.stop);
  const market = await deployForTest({ founders, periodSeconds: 10, network: id, anvil: misnamed.anvil });
  await secret('gas', 'account.key', toHex((await market.account(0n)).secret));
  const named = ({ deployment: { chainId, contracts } }: TestMarket) => ({ chainId, contracts });
  const connectTo = (to: TestMarket) =>
    apply({ chain: { ...named(to), rpc: to.rpc, gasAccount: { secretRef: { name: 'gas' } } } });
  const agree = (on: TestMarket) =>
    list.push({ ...first, number: list.length + 1, predecessor: agreementDigest(list.at(-1)!), chain: named(on) });
  const untilSaid = (words: string) =>
    stage.until(words, async () => findCondition(await network(), 'ChainConnected')?.message.includes(words));

  await connectTo(misnamed);
  await untilSaid('Agreement 1 names no chain');
  // The operator signs a successor only after it has listened for the other owners.
  aheadMs = LISTEN_MS;
  agree(hasItsName ? market : misnamed);
  await connectTo(misnamed);
  await untilSaid(hasItsName ? 'spec.chain has another deployment' : 'whose name is not the id');
  expect(charter()?.chain).toBeUndefined();
  if (!hasItsName) return;
  await connectTo(market);
  await untilCondition('StatementsSettled', 'WaitingForDeposits');
  const chain = await stage.until('the charter names the chain', async () => charter()?.chain);
  expect(chain).toMatchObject({ network: id, keys: founders.map((one) => ({ ...one, wanted: one.limit })) });
  expect(weights()).toBe('12,0,6');
});
