/** Runs `make market` and checks the outcome on the chain. It also follows the steps of docs/market/trying.md. */
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { createPublicClient, erc20Abi, http, parseEther } from 'viem';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { jobsAbi } from '../../src/market/chain/compiled/jobs.ts';
import { stakesAbi } from '../../src/market/chain/compiled/stakes.ts';
import { type Address, connectChain, deploymentFileSchema } from '../../src/market/chain/index.ts';
import { ValidatorNode } from '../../src/operator/kinds.ts';
import { patient } from '../time-limits.ts';
import { tensorFlow } from '../unit/cli/pull/tensorflow.ts';
import { eventually, freePort, Home } from './cluster.ts';

const run = promisify(execFile);
const PERIOD = Math.ceil(patient(10_000) / 1000);
const TIMEOUT_MS = patient(900_000);

let home: Home;
let env: NodeJS.ProcessEnv;

const inCache = (name: string): string => join(home.folder, 'cache', name);
const json = (file: string) => JSON.parse(readFileSync(file, 'utf8'));
const sum = (amounts: readonly bigint[]): bigint => amounts.reduce((all, one) => all + one, 0n);

beforeEach(async () => {
  home = await Home.make();
  // npm fetches Anvil with the settings and the cache of this machine.
  const settings = Object.entries(process.env).filter(([name]) => /^(npm_config_|https?_proxy|no_proxy)/i.test(name));
  const npm = { npm_config_userconfig: join(homedir(), '.npmrc'), npm_config_cache: join(homedir(), '.npm') };
  env = { ...npm, ...Object.fromEntries(settings), ...home.env };
});
afterEach(async () => {
  await run('make', ['down'], { env });
  const left = ['embedded-market-west', 'chain-market', 'chain-murmuration', 'market'].map(inCache).filter(existsSync);
  await home.remove();
  expect(left).toEqual([]);
});

/** The share of all handwritten digits that a pulled model gets right. */
async function accuracyOf(folder: string): Promise<number> {
  const lines = gunzipSync(readFileSync('data/digits.csv.gz')).toString().trim().split('\n');
  const rows = lines.map((line) => line.split(',').map(Number));
  const scores = (await tensorFlow(folder)).predict(rows.map((row) => row.slice(0, 64)));
  return scores.filter((one, index) => one.indexOf(Math.max(...one)) === rows[index]![64]).length / rows.length;
}

test('a buyer pays four owners for a model, and the one that cheats is slashed', { timeout: TIMEOUT_MS }, async () => {
  const ports = `MARKET_PORTS=${await freePort(30_500)} ${await freePort(31_500)}`;
  const { stdout } = await run('make', ['market', ports, `PERIOD=${PERIOD}`], { env });
  expect(stdout).toContain('Attested. The files are those of the attested version.');
  expect(stdout).toMatch(/^west +100\.00 .* 1\.00 +75\.00 +-\d/m);
  expect(await accuracyOf(inCache('market/digits'))).toBeGreaterThan(0.9);

  const { rpc, token } = json(inCache('market/chain.json'));
  const deployment = deploymentFileSchema.parse(json(inCache('market/market.json')));
  const { stakes, jobs } = deployment.contracts;
  const chain = await connectChain({ rpc, deployment });
  const walletOf = (name: string): Address => `0x${json(inCache(`market/${name}-wallet.json`)).address}`;
  const burn = '0x000000000000000000000000000000000000dead';
  const view = await chain.view({ at: 'latest', accounts: [walletOf('buyer'), burn] });
  const job = (await chain.job(1, { at: 'latest' }))!;
  const client = createPublicClient({ transport: http(rpc) });
  const blockNumber = BigInt(view.block.number);
  const erc20 = { address: token as Address, abi: erc20Abi, blockNumber };
  const balanceOf = (account: Address) => client.readContract({ ...erc20, functionName: 'balanceOf', args: [account] });

  const [north, south, east, west] = ['north', 'south', 'east', 'west'].map((name) => {
    const { key, deposit } = view.keys.find((one) => one.deposit?.owner === walletOf(name))!;
    return { key, ...deposit!, pay: job.pays.find((one) => one.key === key)?.amount ?? 0n };
  });
  const honest = [north!, south!, east!];
  for (const one of honest) {
    expect(one).toMatchObject({ state: 'Active', amount: parseEther('100'), isJudged: false });
    expect(one.pay).toBeGreaterThan(0n);
  }
  expect(west).toMatchObject({ state: 'Slashed', amount: parseEther('99'), laterPenalty: parseEther('75'), weight: 0 });
  for (const { owner, pay } of [...honest, west!]) expect(await balanceOf(owner)).toBe(parseEther('900') + pay);
  expect(await balanceOf(walletOf('buyer'))).toBe(parseEther('1000') - job.assigned);

  const logs = { address: stakes, abi: stakesAbi, fromBlock: 0n, strict: true } as const;
  const slashes = await client.getContractEvents({ ...logs, eventName: 'Slashed' });
  expect(slashes.map(({ args }) => args.key.toLowerCase())).toEqual([west!.key]);
  expect(honest.map(({ operator }) => operator)).toContain(slashes[0]!.args.reporter.toLowerCase());
  // Only the three honest deposits had a weight, and all of them have signed. West's agreed weight still counts.
  const statements = await client.getContractEvents({ ...logs, eventName: 'StatementAccepted' });
  expect(statements.at(0)?.args.total).toBe(24_000n);
  expect(statements.at(-1)?.args).toMatchObject({ weight: 18_000n, total: 24_000n });
  const refused = await client.getContractEvents({ ...logs, address: jobs, abi: jobsAbi, eventName: 'PayRefused' });
  expect(refused).toEqual([]);

  // The contracts hold exactly the deposits and what they owe, and no token is anywhere else.
  const owedBy = (name: string) =>
    sum(view.owed.filter(({ contract }) => contract === name).map(({ amount }) => amount));
  expect(await balanceOf(stakes)).toBe(parseEther('399') + owedBy('stakes'));
  expect(await balanceOf(jobs)).toBe(owedBy('jobs'));
  const accounts = [...honest, west!].flatMap(({ owner, operator }) => [owner, operator]);
  const balances = await Promise.all(
    [...accounts, walletOf('buyer'), burn, stakes, jobs].map((one) => balanceOf(one as Address)),
  );
  expect(sum(balances)).toBe(await client.readContract({ ...erc20, functionName: 'totalSupply' }));
});

test('one owner votes by its deposits, and is paid for training and storage', { timeout: TIMEOUT_MS }, async () => {
  const guide = readFileSync('docs/market/trying.md', 'utf8').split(/^## /m);
  const lines = guide.find((text) => text.startsWith('One owner'))!.match(/^murmur .*$/gm)!;
  const replaced: Record<string, string> = {
    'flock-0=127.0.0.1:30421': `flock-0=127.0.0.1:${await freePort(30_500)}`,
  };
  await writeFile(join(home.folder, 'password.txt'), 'for a test\n');
  const connect = () =>
    connectChain({
      rpc: env.MURMURATION_RPC!,
      deployment: deploymentFileSchema.parse(json(join(home.folder, 'market.json'))),
    });

  async function follow(line: string): Promise<void> {
    const words = line
      .split(' ')
      .slice(1)
      .map((word) => replaced[word] ?? (word.startsWith('manifests/') ? resolve(word) : word));
    if (words[0] === 'up') return void (await home.done(...words));
    const { stdout } = await run(process.execPath, [resolve('src/cli/main.ts'), ...words], { cwd: home.folder, env });
    env.MURMURATION_RPC ??= /MURMURATION_RPC=(\S+)/.exec(stdout)?.[1];
  }

  const [challenge, down] = lines.slice(-2);
  for (const line of lines.slice(0, -2)) await follow(line);
  const nodes = await Promise.all([0, 1, 2].map((index) => home.find(ValidatorNode, `flock-${index}`)));
  expect(nodes.map((node) => node?.status?.stake?.votingWeight)).toEqual(['150', '100', '100']);
  expect(await accuracyOf(join(home.folder, 'job-1'))).toBeGreaterThan(0.9);

  const chain = await connect();
  await eventually('a holder of the result', 90, async () => (await chain.job(1))?.storage?.holdings.length === 1);
  await follow(challenge!);
  const { storage, assigned } = (await chain.job(1, { at: 'latest' }))!;
  expect(storage).toMatchObject({ holdings: [{ state: 'Open', openChallenges: 0 }], challenges: [] });
  expect(assigned).toBeGreaterThan(0n);
  const owner: Address = `0x${json(join(home.folder, 'owner.json')).address.slice(-40)}`;
  const paid = parseEther('650') + assigned;
  await eventually('the pay', 90, async () => (await chain.balances(owner)).token >= paid);
  await follow(down!);
});
