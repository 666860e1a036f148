/** Follows docs/guides/hiring.md on a trial chain, up to the first pay. */
import { type ChildProcess, execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { parseEther } from 'viem';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { enlistedName } from '../../src/api/index.ts';
import { type Chain, connectChain } from '../../src/market/chain/index.ts';
import { Model } from '../../src/operator/kinds.ts';
import { keyOfWork, parseWorkFile } from '../../src/worker/index.ts';
import { patient } from '../time-limits.ts';
import { condition, eventually, Home } from './cluster.ts';

const run = promisify(execFile);
export const PERIOD = Math.min(20, Math.ceil(patient(10_000) / 1000));
const [owner, stranger, ending] = [...readFileSync('docs/guides/hiring.md', 'utf8').matchAll(/```sh\n(.*?)```/gs)].map(
  ([, block]) => block!.match(/^murmur .*$/gm)!,
);
export const lineWith = (text: string): string =>
  [owner!, stranger!, ending!].flat().find((line) => line.includes(text))!;

/** Adds the tests that every story of hiring begins with, and returns what later tests need to go on. */
export function hireStranger() {
  const replaced: Record<string, string> = { '20s': `${PERIOD}s` };
  const children: ChildProcess[] = [];
  let home: Home;
  let env: NodeJS.ProcessEnv;
  let chain: Chain;
  let honest: Promise<string>;

  /** @returns all that it has printed, also if it fails */
  function start(script: string, words: readonly string[]): Promise<string> {
    const running = run(process.execPath, [resolve(script), ...words], { cwd: home.folder, env });
    children.push(running.child);
    return running.catch((error) => error).then(({ stdout, stderr }) => stdout + stderr);
  }

  async function follow(line: string): Promise<string> {
    const words = line
      .split(' ')
      .slice(1)
      .map((word) => replaced[word] ?? word);
    if (words[0] === 'up') return (await home.done(...words)).out;
    const { stdout } = await run(process.execPath, [resolve('src/cli/main.ts'), ...words], { cwd: home.folder, env });
    env.MURMURATION_RPC ??= /MURMURATION_RPC=(\S+)/.exec(stdout)?.[1];
    return stdout;
  }

  const fileOf = (name: string) => parseWorkFile(readFileSync(join(home.folder, `${name}.json`), 'utf8'))!;
  const viewOf = (name: string) => chain.workers(fileOf(name).contract, { keys: [keyOfWork(fileOf(name))] });
  const depositOf = async (name: string) => (await viewOf(name)).deposits[0]!;
  const status = async () => (await home.find(Model, 'digits'))!.status!.workers!;
  const peerOf = async (name: string) =>
    (await status()).peers.find(({ deposit }) => deposit?.key === keyOfWork(fileOf(name)));
  const enlist = (name: string) => follow(lineWith(' enlist ').replace('work.json', `${name}.json`));
  async function morePay(): Promise<void> {
    const before = parseEther((await peerOf('work'))?.deposit?.earned ?? '0');
    await eventually('more pay', 120, async () => (await depositOf('work')).paid > before);
  }

  beforeAll(async () => {
    home = await Home.make();
    // npm fetches Anvil with the settings and the cache of this machine.
    const settings = Object.entries(process.env).filter(([name]) => /^(npm_config_|https?_proxy|no_proxy)/i.test(name));
    const npm = { npm_config_userconfig: join(homedir(), '.npmrc'), npm_config_cache: join(homedir(), '.npm') };
    env = {
      ...npm,
      ...Object.fromEntries(settings),
      ...home.env,
      NODE_COMPILE_CACHE: join(home.folder, 'cache', 'compiled'),
    };
    writeFileSync(join(home.folder, 'password.txt'), 'for a test\n');
  });
  afterAll(async () => {
    for (const child of children) child.kill();
    await home.remove();
  }, patient(60_000));

  test('publishes an offer', async () => {
    for (const line of owner!) await follow(line);
    await eventually(
      'the offer',
      60,
      async () => condition(await home.find(Model, 'digits'), 'WorkersReady').status === 'True',
    );
    // `pending` is absent until all validators have answered.
    const pay = { pending: '0', ...(await status()).pay };
    expect(pay).toEqual({ price: '0.1', budget: '20', spent: '0', owed: '0', pending: '0' });
  });

  test('pays a stranger for its work', async () => {
    for (const line of stranger!.slice(0, -1)) await follow(line);
    honest = start('src/cli/main.ts', lineWith(' run ').split(' ').slice(1, -1));
    chain = await connectChain({ rpc: env.MURMURATION_RPC!, deployment: fileOf('work') });
    await morePay();
    await eventually('the pay in the status', 60, async () => Number((await peerOf('work'))?.deposit?.paid) > 0);
    expect(await follow(lineWith(' list'))).toMatch(
      new RegExp(`DEPOSIT +EARNED +PAID.*${enlistedName(keyOfWork(fileOf('work')))}`, 's'),
    );
  });

  return {
    home: (): Home => home,
    chain: (): Chain => chain,
    rpc: (): string => env.MURMURATION_RPC!,
    /** What the honest worker has printed, once it has ended. */
    honestOutput: (): Promise<string> => honest,
    start,
    follow,
    enlist,
    morePay,
    fileOf,
    viewOf,
    depositOf,
    status,
    peerOf,
  };
}
