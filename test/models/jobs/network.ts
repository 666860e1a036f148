/** The smallest network that pays for jobs: one owner with two validators on an embedded cluster, and a chain on loopback. */

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { run } from '../../../src/cli/run.ts';
import { connectChain, deploymentFileSchema } from '../../../src/market/chain/index.ts';
import { generateStakeKey, StakeKey } from '../../../src/network/trust/index.ts';
import { freePort, Home } from '../../scenario/cluster.ts';
import { fakeIo } from '../../unit/cli/fake-io.ts';
import { deployForTest, startAnvil } from '../../unit/market/chain/anvil.ts';

export interface NetworkOptions {
  /** The URL of the hub's mirror. */
  readonly mirror: string;
  readonly hosts: readonly string[];
  readonly periodSeconds: number;
}

const fleetWith = (mirror: string): string => `
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata: {name: flock}
spec:
  replicas: 2
  template:
    spec:
      network: default
      resources: {requests: {cpu: 100m, memory: 2Gi}, limits: {memory: 4Gi}}
      storage: {size: 3Gi}
      podTemplate: {spec: {containers: [{name: validator, env: [{name: HF_ENDPOINT, value: "${mirror}"}]}]}}
`;

/** @param opened gets all that has to be stopped */
export async function startNetwork({ mirror, hosts, periodSeconds }: NetworkOptions, opened: AsyncDisposableStack) {
  const anvil = opened.adopt(await startAnvil(), (one) => one.stop());
  const home = opened.adopt(await Home.make(), (one) => one.remove());
  const { folder } = home;

  /** Runs a command in this process, and returns its JSON. */
  async function murmur(line: string) {
    const env = { ...home.env, MURMURATION_RPC: anvil.rpc };
    const io = fakeIo({ folder, env, now: Date.now, wait: (ms, signal) => sleep(ms, undefined, { signal }) });
    const answers = line.includes('--wallet') ? ['--password-file', 'password.txt', '--yes'] : [];
    const code = await run([...line.split(' '), ...answers, '-o', 'json'], io);
    if (code !== 0) throw new Error(`murmur ${line} ended with ${code}:\n${io.written.err()}`);
    return JSON.parse(io.written.out());
  }

  await writeFile(join(folder, 'password.txt'), 'for a test\n');
  await writeFile(join(folder, 'fleet.yaml'), fleetWith(mirror));
  await home.done('up', '--cluster', 'embedded', '--manifest', join(folder, 'fleet.yaml'));
  const { token, fund } = await deployForTest({ anvil, founders: [new StakeKey(generateStakeKey())] });
  const { address: owner } = await murmur('chain wallet owner.json --password-file password.txt');
  const { address: buyer } = await murmur('chain wallet buyer.json --password-file password.txt');
  for (const account of [owner, buyer]) await fund(account);
  // Transactions are still mined at once, which saves a second for each.
  const miner = setInterval(() => anvil.request('evm_mine').catch(() => clearInterval(miner)), 500);
  opened.defer(() => clearInterval(miner));
  await murmur(`chain deploy --token ${token} --period ${periodSeconds}s --out market.json --wallet owner.json`);
  const policy = `--min-price 100 --hosts ${hosts.join()}`;
  const exposed = `--expose NodePort --address flock-0=127.0.0.1:${await freePort(30_500)}`;
  const { gasAccount } = await murmur(
    `chain connect market.json --withdrawal-address ${owner} ${policy} ${exposed} --yes`,
  );
  await fund(gasAccount);
  await murmur('stake deposit --amount 100 --wallet owner.json');
  const deployment = deploymentFileSchema.parse(JSON.parse(await readFile(join(folder, 'market.json'), 'utf8')));
  return { home, murmur, chain: await connectChain({ rpc: anvil.rpc, deployment }) };
}
