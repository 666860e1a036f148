/** Follows docs/guides/hiring.md on a trial chain. The full form adds a forger, a crash of the operator and the loss of the host. */
import { type ChildProcess, execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { createTestClient, http, parseEther } from 'viem';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { enlistedName } from '../../src/api/index.ts';
import { ConfigMap, Pod } from '../../src/lib/kube/index.ts';
import { type Chain, connectChain } from '../../src/market/chain/index.ts';
import { workerInvitationText } from '../../src/network/membership/index.ts';
import { Model } from '../../src/operator/kinds.ts';
import { keyOfWork, parseWorkFile } from '../../src/worker/index.ts';
import { FULL } from '../full-form.ts';
import { patient } from '../time-limits.ts';
import { condition, eventually, Home } from './cluster.ts';

const run = promisify(execFile);
const PERIOD = Math.min(20, Math.ceil(patient(10_000) / 1000));
const [owner, stranger, ending] = [...readFileSync('docs/guides/hiring.md', 'utf8').matchAll(/```sh\n(.*?)```/gs)].map(
  ([, block]) => block!.match(/^murmur .*$/gm)!,
);
const lineWith = (text: string): string => [owner!, stranger!, ending!].flat().find((line) => line.includes(text))!;

describe('an owner who hires strangers', { timeout: patient(300_000) }, () => {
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
    const name = { start: 'TOKEN', wallet: 'OWNER', connect: 'GAS' }[words[1] ?? ''];
    if (name !== undefined) replaced[name] ??= /0x[0-9a-f]{40}/.exec(stdout)![0];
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
    expect((await status()).pay).toEqual({ price: '0.1', budget: '20', spent: '0', owed: '0' });
  });

  test.runIf(FULL)('is told why a price of nothing is refused', async () => {
    await expect(follow(lineWith(' hire ').replace('0.1', '0'))).rejects.toThrow('--price pays nothing');
  });

  test('pays a stranger for its work', async () => {
    for (const line of stranger!.slice(0, -1)) await follow(line);
    honest = start('src/cli/main.ts', lineWith(' run ').split(' ').slice(1, -1));
    chain = await connectChain({ rpc: env.MURMURATION_RPC!, deployment: fileOf('work') });
    await Promise.all([morePay(), FULL && enlist('forger').then(() => enlist('unwanted'))]);
    await eventually('the pay in the status', 60, async () => Number((await peerOf('work'))?.deposit?.paid) > 0);
    expect(await follow(lineWith(' list'))).toMatch(
      new RegExp(`DEPOSIT +EARNED +PAID.*${enlistedName(keyOfWork(fileOf('work')))}`, 's'),
    );
  });

  // The full form needs this worker until its last test.
  test.skipIf(FULL)('sees the stranger give notice', async () => {
    await follow(lineWith(' leave '));
    await eventually('its notice', 60, async () => (await peerOf('work'))?.state === 'left');
    await eventually('the notice on the chain', 60, async () => (await depositOf('work')).state === 'Leaving');
    expect(await honest).toContain('notice');
  });

  test.runIf(FULL)('burns the deposit of a forger', async () => {
    await eventually('its admission', 60, async () => (await peerOf('forger'))?.state === 'away');
    const { place } = (await viewOf('forger')).offers[0]!;
    const invitation = {
      ...place!,
      name: 'forger',
      until: new Date('2100-01-01'),
      identity: fileOf('forger').identity,
    };
    writeFileSync(join(home.folder, 'lazy.json'), workerInvitationText(invitation));
    expect(await start('tools/workers/lazy.ts', ['lazy.json'])).toContain('dropped');
    await eventually('the verdict', 120, async () => (await peerOf('forger'))?.state === 'slashed');
    expect((await depositOf('forger')).state).toBe('Slashed');
  });

  test.runIf(FULL)('gives notice to a worker that it revokes', async () => {
    const key = keyOfWork(fileOf('unwanted'));
    await follow(`murmur worker revoke digits ${enlistedName(key)}`);
    await eventually('the notice', 60, async () => !(await home.find(ConfigMap, `digits.worker.${key}`)));
    expect((await depositOf('unwanted')).state).toBe('Leaving');
  });

  test.runIf(FULL)('goes on paying after the operator has crashed and the host is gone', async () => {
    const before = await status();
    process.kill((await home.processes()).find(({ words }) => words.includes(' operator '))!.pid, 'SIGKILL');
    await home.client.delete(Pod, { namespace: 'default', name: before.host! });
    await eventually('another host', 120, async () => (await status()).host !== before.host);
    await eventually('work there', 120, async () =>
      /"tasks":[1-9]/.test(JSON.stringify(await home.status((await status()).host!))),
    );
    await morePay();
  });

  test.runIf(FULL)('has paid the accepted rows when the offer closes and the stranger withdraws', async () => {
    await follow('murmur worker hire digits --chain market.json --budget 0 --yes');
    expect(await honest).toContain('offer');
    await eventually('the last pay', 90, async () => {
      const [peer, deposit] = [await peerOf('work'), await depositOf('work')];
      if (peer?.state !== 'away' || deposit.paid !== parseEther(peer.deposit!.earned)) return false;
      // The host that was deleted may have cancelled a replay or two, of at most 1000 rows each.
      const unpaidRows = peer.rows - Number(deposit.paid / parseEther('0.0001'));
      return unpaidRows >= 0 && unpaidRows <= 2000;
    });
    await follow(lineWith(' leave '));
    await eventually('its notice', 60, async () => (await peerOf('work'))?.state === 'left');
    const anvil = createTestClient({ mode: 'anvil', transport: http(env.MURMURATION_RPC) });
    await anvil.increaseTime({ seconds: 14 * PERIOD });
    await anvil.mine({ blocks: 1 });
    await follow(lineWith(' leave '));
    // Of its three deposits, one is burnt and one not withdrawn.
    const wallet = parseEther('980') + (await depositOf('work')).paid + (await depositOf('forger')).paid;
    expect((await chain.balances(fileOf('work').owner)).token).toBe(wallet);
  });
});
