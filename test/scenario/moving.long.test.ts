/** Networks follow docs/market/moving.md while a job runs. */

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { run } from '../../src/cli/run.ts';
import { Pod } from '../../src/lib/kube/index.ts';
import { type Address, type Chain, connectChain } from '../../src/market/chain/index.ts';
import { Model, Network } from '../../src/operator/kinds.ts';
import { stakeKeyOf } from '../../src/operator/objects/pod.ts';
import { modelText, PASSWORD, writeWallet } from '../unit/cli/chain/stage.ts';
import { fakeIo } from '../unit/cli/fake-io.ts';
import { deployForTest, startAnvil, TOKEN } from '../unit/market/chain/anvil.ts';
import { newKey } from '../unit/market/chain/calls.ts';
import { condition, eventually, freePort, Home } from './cluster.ts';

const PERIOD_SECONDS = 10;
const FUNDS = 1000n * TOKEN;
const MODEL = {
  architecture: { preset: 'logistic' },
  learning: { waitMilliseconds: 1000, earlyStopping: { enabled: false } },
  versions: { everyAge: 200 },
};
const SUBMIT = 'job submit job.yaml --budget 600 --periods 200 --price 2000 --wallet buyer.json --chain';
const ASKS = /^(chain connect|network (propose|approve|sign))|--wallet/;

/** Owners with a cluster each, a buyer, a chain, and one folder for the files of all. */
async function startWorld(names: readonly string[], network: string) {
  const anvil = await startAnvil({ blockSeconds: 1 });
  onTestFinished(() => anvil.stop());
  const { token, fund } = await deployForTest({ founders: [newKey()], anvil });
  const shared = await Home.make();
  onTestFinished(() => shared.remove());
  const { folder } = shared;
  const replicas = 2 / names.length;
  const fleet = {
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'ValidatorFleet',
    metadata: { name: 'flock' },
    spec: { replicas, template: { spec: { network } } },
  };
  const files = { 'fleet.yaml': JSON.stringify(fleet), 'job.yaml': modelText(MODEL), 'password.txt': PASSWORD };
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
  const up = ['up', '--cluster', 'embedded', '--manifest', join(folder, 'fleet.yaml')];
  const owners: { name: string; home: Home; wallet: Address }[] = [];
  for (const name of names) {
    const home = await Home.make();
    onTestFinished(() => home.remove());
    owners.push({ name, home, wallet: await writeWallet(folder, `${name}-wallet.json`) });
  }
  await Promise.all(owners.map(({ home }) => home.done(...up)));
  const buyer = await writeWallet(folder, 'buyer.json');
  for (const account of [buyer, ...owners.map(({ wallet }) => wallet)]) await fund(account, FUNDS);

  /** Runs a command without a terminal. Its files get the name of the owner, and a deployment short periods. */
  async function murmur(who: string, line: string): Promise<string> {
    const own: Record<string, string> = { 'owner.json': `${who}-wallet.json`, saved: `${who}-saved`, $TOKEN: token };
    const words = line.split(' ').map((word) => own[word] ?? word);
    if (ASKS.test(line)) words.push('--yes');
    if (line.includes('--wallet')) words.push('--password-file', 'password.txt');
    if (line.startsWith('chain deploy')) words.push('--period', `${PERIOD_SECONDS}s`);
    const { home = shared } = owners.find(({ name }) => name === who) ?? {};
    const env = { ...home.env, MURMURATION_RPC: anvil.rpc };
    if (line === 'network approve')
      await eventually('the proposal', 120, async () => (await home.find(Network, network))?.status?.pending?.[0]);
    const io = fakeIo({ env, folder, now: Date.now, wait: (ms) => setTimeout(ms) });
    expect(await run(words, io), `${who}: ${line}\n${io.written.err()}`).toBe(0);
    const stdout = io.written.out();
    if (/^network (approve|join)/.test(line)) await untilAgreed();
    if (line.startsWith('key revoke')) await untilRekeyed(home, words[2]!, stdout);
    return stdout;
  }

  const untilAgreed = () =>
    eventually('the agreement to reach all owners', 120, async () => {
      const all = await Promise.all(owners.map(({ home }) => home.find(Network, network)));
      return all.every((one) => condition(one, 'Ready').status === 'True' && !one?.status?.pending?.length);
    });

  return {
    anvil,
    owners,
    buyer,
    fund,
    murmur,
    connect: async (file: string) =>
      connectChain({ rpc: anvil.rpc, deployment: JSON.parse(await readFile(join(folder, file), 'utf8')) }),
    /** Runs the commands in a step of the guide that are for these owners. */
    async follow(step: number): Promise<void> {
      const guide = await readFile('docs/market/moving.md', 'utf8');
      const other = names.length === 1 ? 'In a joint network' : 'With one owner';
      const parts = guide
        .split(/^## /m)
        .find((text) => text.startsWith(`${step}.`))!
        .split(/^### /m);
      const text = parts.filter((part) => !part.startsWith(other)).join('');
      for (const [, who, line] of text.matchAll(/^(\w+)\$ murmur (.*)$/gm))
        for (const name of who === 'each' ? names : [...names, 'buyer'].filter((one) => one === who))
          await murmur(name, line!);
    },
  };
}
type World = Awaited<ReturnType<typeof startWorld>>;

const untilRekeyed = (home: Home, name: string, output: string) =>
  eventually(`${name} to run with its new key`, 180, async () => {
    const pod = await home.find(Pod, name);
    return pod && output.includes(`new key ${stakeKeyOf(pod)}`) && condition(pod, 'Ready').status === 'True';
  });

/** Waits until job 1 has a result and both bonds, and the chain has paid for a period that begins after now. */
async function untilPaid(chain: Chain): Promise<void> {
  const { period } = await chain.view({ at: 'latest' });
  const before = await eventually('a statement', 300, async () => {
    const job = (await chain.job(1, { at: 'latest' }))!;
    return job.pricedIn > period && job;
  });
  await eventually('more pay', 300, async () => {
    const { collected, result, bonds } = (await chain.job(1, { at: 'latest' }))!;
    return collected > before.assigned && bonds.length === 2 && result;
  });
}

/** @returns the gas accounts */
async function connectAndDeposit({ owners, murmur, fund }: World, flags = ''): Promise<Address[]> {
  const accounts: Address[] = [];
  for (const { name, wallet } of owners) {
    const { gasAccount } = JSON.parse(
      await murmur(name, `chain connect market.json --withdrawal-address ${wallet} -o json${flags}`),
    );
    await fund(gasAccount, FUNDS);
    await murmur(name, 'stake deposit --amount 100 --wallet owner.json');
    accounts.push(gasAccount);
  }
  return accounts;
}

async function move(world: World, gasAccounts: readonly Address[]): Promise<void> {
  const { anvil, owners, buyer, murmur, follow } = world;
  const { name, home } = owners[0]!;
  const modelOf = (model: string) =>
    eventually(`a version of ${model}`, 180, async () => {
      const found = await home.find(Model, model);
      return (
        found?.status?.version && { ...found.status.version, metadata: found.metadata, lost: found.status.lostVersion }
      );
    });
  const old = await world.connect('market.json');
  await murmur('buyer', `${SUBMIT} market.json`);
  await untilPaid(old);
  await expect(
    murmur(name, 'chain deploy --keep-name --deposit 100 --token $TOKEN --wallet owner.json --out new.json'),
  ).rejects.toThrow('have served another deployment');

  const [before, oldJob] = [await modelOf('digits'), await modelOf('job-1')];
  await follow(1);
  await follow(2);
  const moved = await modelOf('digits');
  expect([moved.metadata.uid, moved.lost]).toEqual([before.metadata.uid, undefined]);
  expect(moved.age).toBeGreaterThanOrEqual(before.age);
  await eventually('a version of the new keys', 180, async () => (await modelOf('digits')).age > moved.age);
  await murmur(name, 'pull digits --out moved');

  const next = await world.connect('new.json');
  await murmur('buyer', `${SUBMIT} new.json`);
  await untilPaid(next);
  expect((await modelOf('job-1')).metadata.annotations).not.toEqual(oldJob.metadata.annotations);

  for (const owner of owners) await new Home(owner.home.folder).done('down', '--yes');
  await anvil.request('evm_increaseTime', 14 * PERIOD_SECONDS);
  await anvil.request('evm_mine');
  await follow(3);
  const accounts = [buyer, ...gasAccounts, ...owners.map(({ wallet }) => wallet)];
  const balances = await Promise.all(
    [...accounts, ...Object.values(next.deployment.contracts)].map((one) => next.balances(one)),
  );
  expect(balances.reduce((sum, { token }) => sum + token, 0n)).toBe(BigInt(accounts.length) * FUNDS);
}

test('one owner moves with its Model and all tokens', async () => {
  const world = await startWorld(['owner'], 'default');
  await world.murmur('owner', 'chain deploy --token $TOKEN --wallet owner.json --out market.json');
  const gasAccounts = await connectAndDeposit(
    world,
    ` --min-price 100 --expose NodePort --address flock-0=127.0.0.1:${await freePort(30_500)}`,
  );
  await world.owners[0]!.home.apply(modelText({ ...MODEL, shards: { replicas: 2 } }));
  await move(world, gasAccounts);
});

test('a joint network moves with its Model and all tokens', async () => {
  const world = await startWorld(['north', 'south'], 'post');
  const { murmur } = world;
  await murmur(
    'north',
    `network init post --owner north --expose NodePort --address flock-0=127.0.0.1:${await freePort(31_500)}`,
  );
  await murmur('south', 'network init post --owner south');
  await murmur('north', 'network propose north.json south.json --model job.yaml --out post.json');
  for (const name of ['north', 'south']) await murmur(name, 'network sign post.json');
  await murmur('north', 'network join post.json');
  await murmur('north', 'chain deploy --deposit 100 --token $TOKEN --wallet owner.json --out market.json');
  await murmur('north', 'network propose --chain market.json --min-price 100');
  await murmur('south', 'network approve');
  await move(world, await connectAndDeposit(world));
});
