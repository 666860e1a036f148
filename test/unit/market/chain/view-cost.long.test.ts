import { expect, it, onTestFinished } from 'vitest';
import { addressOfKey, connectChain } from '../../../../src/market/chain/index.ts';
import { chunksOf, range } from '../../../../src/market/chain/rpc/batches.ts';
import { deployForTest, TOKEN } from './anvil.ts';
import { depositMany, newKey, submitMany } from './calls.ts';
import { startProxy } from './proxy.ts';

const [KEYS, JOBS] = [100, 50];

it(`follows ${KEYS} keys with pay in ${JOBS} jobs with at most 25 requests for a new block`, async ({ annotate }) => {
  const keys = Array.from({ length: KEYS }, newKey);
  const market = await deployForTest({ founders: keys });
  const proxy = await startProxy(market.rpc);
  onTestFinished(() => {
    proxy.stop();
    return market.stop();
  });
  const { sender } = market.owner;
  await depositMany(market, keys);
  await submitMany(market, JOBS, TOKEN);
  const addresses = keys.map((key) => addressOfKey(key.publicKey)).sort();
  const pays = addresses.map((key) => ({ key, amount: 1n }));
  await market.skipPeriods(1);
  for (const jobs of chunksOf(range(1, JOBS), 1000 / KEYS)) {
    const period = (await market.skipPeriods(1)) - 1;
    const reports = jobs.map((job) => ({ job, work: [1000], pays, abandoned: [], isDone: false }));
    await sender.sendAndWait({ do: 'settle', certified: await market.certify(keys, { period, reports }) });
  }
  const chain = await connectChain({ rpc: proxy.rpc, deployment: market.deployment });
  const measured = async (what: string) => {
    await market.finalize();
    proxy.reset();
    const before = process.cpuUsage();
    const view = await chain.view();
    const { user, system } = process.cpuUsage(before);
    await annotate(
      `${what}: ${proxy.requests.length} requests in ${proxy.posts} batches, ${(user + system) / 1e6} s of CPU`,
    );
    return view;
  };

  await measured('first view');
  const key = addresses[1]!;
  await sender.sendAndWait({ do: 'collect', job: 7, key });
  await sender.sendAndWait({ do: 'take', job: 9, key });
  const view = await measured('next view');
  expect(proxy.requests.length).toBeLessThanOrEqual(25);
  expect([view.jobs[6]?.pays[1]?.collected, view.jobs[8]?.bonds]).toMatchObject([1n, [{ key, state: 'Held' }]]);
});
