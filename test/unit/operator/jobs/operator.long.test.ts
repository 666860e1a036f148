// The operator on the embedded API server, against a real EVM. Validators are scripted.
import { randomBytes } from 'node:crypto';
import { expect, it, onTestFinished } from 'vitest';
import { findCondition, KEY_FILE } from '../../../../src/api/index.ts';
import { Secret } from '../../../../src/lib/kube/index.ts';
import { addressOfKey, toHex } from '../../../../src/market/chain/index.ts';
import { encodeJobSpec } from '../../../../src/network/joint/index.ts';
import { parseStakeKey, StakeKey } from '../../../../src/network/trust/index.ts';
import { Model, Network } from '../../../../src/operator/kinds.ts';
import { startEmbeddedPlane } from '../../../apiserver/embedded-plane.ts';
import { connect, installKinds } from '../../../apiserver/harness.ts';
import { fleet, setStage } from '../../../apiserver/operator/stage.ts';
import { deployForTest, TOKEN } from '../../market/chain/anvil.ts';

const NODES = ['flock-0', 'flock-1'];

/** A network with one place, a job that it accepts, and one that it refuses. Its validators report this age of every model. */
async function startNetwork(age: number) {
  const plane = await startEmbeddedPlane();
  onTestFinished(plane.stop);
  await installKinds(plane);
  const stage = await setStage({}, connect(plane));
  onTestFinished(stage.end);
  const overlay = () => stage.overlays.of(`${stage.namespace}/default`);
  const charter = () => overlay()?.charter;
  const jobs = async () => (await stage.get(Network, 'default'))?.status?.chain?.jobs ?? [];
  stage.kubelet.onRunning = ({ metadata }) => {
    const models = (charter()?.chain?.work ?? []).flatMap(({ model: uid, isPaused }) =>
      uid === undefined ? [] : { uid, age, loss: 1, accuracy: 0.5, divergence: 0, ...(isPaused && { isPaused }) },
    );
    overlay()?.report(metadata.name, { votes: 2, models });
  };
  await stage.apply(fleet('flock', NODES.length));
  await stage.until('all are members', async () => charter()?.members.length === NODES.length + 1);
  const keys = await Promise.all(
    NODES.map(async (name) => {
      const { data } = (await stage.get(Secret, `${name}-stake`))!;
      return new StakeKey(parseStakeKey(Buffer.from(data![KEY_FILE.stake]!, 'base64')));
    }),
  );
  const market = await deployForTest({ founders: keys, periodSeconds: 10 });
  onTestFinished(market.stop);
  const gas = await market.account(0n);
  const tokens = async () => (await market.chain.balances(gas.address)).token;
  const untilFinal = (what: string, check: () => Promise<unknown>) =>
    stage.until(what, async () => Boolean((await market.finalize()) ?? (await check())));
  for (const key of keys) await market.deposit(key, { operator: gas.address });
  const submit = (source: object, price = 5n) =>
    market.owner.sender.sendAndWait({
      ...{ do: 'submit', salt: toHex(randomBytes(32)), maxFee: 0, funds: 10n * TOKEN, peerId: 'buyer' },
      terms: { pay: 'audits', work: 1000, periods: 100, firstPrice: price * TOKEN, maxPrice: 9n * TOKEN },
      spec: encodeJobSpec({ data: { source } }),
    });
  for (const source of [{ builtin: 'digits' }, { configMap: { name: 'ours' } }]) await submit(source);
  const data = { 'account.key': btoa(toHex(gas.secret)) };
  await stage.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'gas' }, data });
  const { chainId, contracts } = market.deployment;
  const accepts = { minPrice: '1', maxWeights: 9999, maxJobs: 1, hosts: ['*.data.test'] };
  await stage.apply({
    ...{ apiVersion: 'murmuration.dev/v1alpha1', kind: 'Network', metadata: { name: 'default' } },
    spec: { chain: { rpc: market.rpc, chainId, contracts, accepts, gasAccount: { secretRef: { name: 'gas' } } } },
  });
  return { stage, market, keys, gas, accepts, charter, jobs, tokens, submit, untilFinal };
}

it('remembers a job that is outbid before it trains, and gives it its place back', async () => {
  const { market, charter, submit, untilFinal } = await startNetwork(0);
  const interrupted = () => charter()?.chain?.interrupted ?? [];
  await untilFinal('the job has a Model', async () => charter()?.models[0]);

  await submit({ builtin: 'digits' }, 9n);
  await untilFinal('it is outbid', async () => interrupted()[0]);
  const [outbid] = interrupted();
  expect(outbid).toEqual({ id: 1, seconds: expect.any(Number) });

  await market.owner.sender.sendAndWait({ do: 'cancel', job: 3 });
  await market.skipPeriods(2);
  await untilFinal('it has its place again', async () => interrupted()[0]?.resumedAt);
  expect(interrupted()[0]).toMatchObject(outbid!);
  expect(charter()?.chain?.work[0]).toMatchObject({ id: 1, isPaused: false });
});

it('takes a job from its submission to the deletion of its Model', async () => {
  const { stage, market, keys, gas, accepts, charter, jobs, tokens, untilFinal } = await startNetwork(10);
  await untilFinal('the job is trained without a bond', async () => charter()?.models[0] && (await jobs())[0]?.message);
  expect(await jobs()).toMatchObject([
    { id: 1, model: 'job-1', phase: 'Training', message: expect.stringContaining(gas.address) },
    { id: 2, phase: 'Refused', message: expect.stringContaining('data.source.configMap') },
  ]);
  const { uid } = (await stage.get(Model, 'job-1'))!.metadata;
  expect(charter()).toMatchObject({
    models: [{ uid, generation: 1, spec: { learning: { audit: {} } } }],
    chain: { hosts: accepts.hosts, maxWeights: 9999, work: [{ id: 1, model: uid, isPaused: false }] },
  });

  await market.fund(gas.address, 2n * TOKEN);
  await untilFinal('both keys have bonds', async () => charter()?.chain?.work[0]?.bonded.length === 2);
  await market.owner.sender.sendAndWait({ do: 'cancel', job: 1 });
  const period = (await market.skipPeriods(2)) - 1;
  const pays = [{ key: addressOfKey(keys[0]!.publicKey), amount: 5n }];
  const reports = [{ job: 1, work: new Array(period).fill(1000), pays, abandoned: [], isDone: false }];
  await market.owner.sender.sendAndWait({ do: 'settle', certified: await market.certify(keys, { period, reports }) });
  await untilFinal('the job is closed and the bonds are back', async () => (await tokens()) === 2n * TOKEN);
  await untilFinal('the charter has it', async () => charter()?.chain?.work[0]?.bonded.length === 0);
  expect(charter()?.chain?.work).toMatchObject([{ model: uid, isPaused: true, isClosed: true }]);
  expect((await stage.get(Model, 'job-1'))?.metadata).toMatchObject({ uid, generation: 1 });
  expect(findCondition((await stage.get(Model, 'job-1'))!, 'Stalled')?.status).toBe('False');

  await market.skipPeriods(362);
  await stage.until('its Model is deleted', async () => (await stage.get(Model, 'job-1')) === undefined);
  expect(charter()).toMatchObject({ models: [], chain: { work: [] } });
});
