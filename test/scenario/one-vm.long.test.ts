/** North runs its cluster as docs/operations/one-vm.md says. The test stands in for systemd, and runs the ExecStart of the unit. */
import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { openSync, readdirSync, readFileSync } from 'node:fs';
import { copyFile, readFile, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { clusterPaths } from '../../src/cli/cluster/embedded-paths.ts';
import { loadKubeConfig } from '../../src/client/cluster/find-kubeconfig.ts';
import { Client, ConfigMap, Secret, Service } from '../../src/lib/kube/index.ts';
import { readUnit } from '../unit/cli/systemd/read-unit.ts';
import { eventually, freePort, Home, type ValidatorStatus } from './cluster.ts';
import { family, left } from './processes.ts';

const guide = readFileSync('docs/operations/one-vm.md', 'utf8');
const AGREEMENT = 'outcome-agreement.json';
const RESULT = /The common result is version \d+, CID \w+/;
const table = (name: string): string => resolve('samples/own-data', name);

/** The folders are at their usual places, which the commands of the guide name. */
async function owner() {
  const { folder } = await Home.make();
  const cache = join(folder, '.cache', 'murmuration');
  const data = join(folder, '.local', 'share', 'murmuration');
  const home = new Home(folder);
  const { MURMURATION_CACHE: _, ...env } = home.env;
  const ended = new AbortController();
  const options = { cwd: folder, env, signal: ended.signal };
  const processes = async () => family(JSON.parse(await readFile(clusterPaths('murmuration', env).record, 'utf8')).pid);
  const kill = async (): Promise<void> => {
    const all = await processes();
    // Nothing may notice the end of another process.
    for (const signal of ['STOP', 'KILL']) spawnSync('kill', ['-s', signal, ...all.map(({ pid }) => `${pid}`)]);
    await eventually('all processes to end', 30, async () => (await left(all)).length === 0);
  };
  onTestFinished(async () => {
    ended.abort();
    await kill().catch(() => undefined);
    await home.remove();
  });
  return {
    cache,
    data,
    processes,
    kill,
    path: (file: string) => join(folder, file),
    run: (...words: readonly string[]) =>
      promisify(execFile)(process.execPath, [resolve('src/cli/main.ts'), ...words], options),
    /** Stores the site in the cache, as release 0.6.0 does. */
    runInCache: (...words: readonly string[]) =>
      promisify(execFile)(process.execPath, [resolve('src/cli/main.ts'), ...words], {
        ...options,
        env: { ...env, MURMURATION_CACHE: cache },
      }),
    /** Runs the one command of the guide that begins with these words. */
    follow: (start: string) =>
      promisify(execFile)('sh', ['-c', new RegExp(`(?<=^\\$ )${start}.*`, 'm').exec(guide)![0]], options),
    async ask<T>(read: (client: Client) => Promise<T>): Promise<T> {
      const client = Client.from(await loadKubeConfig({}, { env, folder }));
      return read(client).finally(() => client.close());
    },
  };
}

/** All keys, the node port, and the agreements with their signatures. */
async function siteOf(client: Client) {
  const [secrets, services, maps] = await Promise.all([
    client.list(Secret),
    client.list(Service),
    client.list(ConfigMap),
  ]);
  return {
    keys: Object.fromEntries(secrets.items.map(({ metadata, data }) => [metadata.name, data])),
    ports: services.items.flatMap(({ spec }) => spec?.ports?.flatMap(({ nodePort }) => nodePort ?? []) ?? []),
    agreements: maps.items.flatMap(({ data }) => data?.['agreements.json'] ?? []),
  };
}

async function ageOf(client: Client): Promise<number> {
  const status = await client.raw('/api/v1/namespaces/default/pods/outcome-0:8080/proxy/status');
  return (status as ValidatorStatus).models[0]?.age ?? 0;
}

test('a site whose processes are killed in training rejoins by itself, and can be restored from a copy', async () => {
  const port = await freePort(31_000);
  const [north, south] = [await owner(), await owner()];
  const address = ['--address', `127.0.0.1:${port}`];
  await north.runInCache(
    'network',
    'invite',
    table('ward-a.csv'),
    '--label',
    'outcome',
    '--owner',
    'north',
    ...address,
  );
  await copyFile(north.path('outcome-invitation.json'), south.path('outcome-invitation.json'));
  await south.run('network', 'accept', 'outcome-invitation.json', table('ward-b.csv'), '--owner', 'south', '--yes');

  // The unit takes over the cluster that `invite` has started.
  const invited = await north.processes();
  await north.run('systemd');
  const { program, args, cwd, env } = readUnit(north.path('murmuration.service'));
  const boot = () => {
    const log = openSync(north.path('journal'), 'a');
    return spawn(program, args, { cwd, env, stdio: ['ignore', log, log] });
  };
  let service = boot();
  await eventually('the unit to take over', 90, async () => (await north.processes())[0]?.pid === service.pid);
  expect(await left(invited)).toEqual([]);
  expect(readdirSync(north.cache).filter((name) => /^embedded|key$/.test(name))).toEqual([]);

  await copyFile(south.path(AGREEMENT), north.path(AGREEMENT));
  const halfSigned = await readFile(north.path(AGREEMENT), 'utf8');
  const training = north.run('network', 'train', AGREEMENT, table('ward-a.csv'), '--yes');
  training.catch(() => undefined); // it is killed below
  await eventually(
    'north to sign',
    90,
    async () => (await readFile(north.path(AGREEMENT), 'utf8')).length > halfSigned.length,
  );
  await copyFile(north.path(AGREEMENT), south.path(AGREEMENT));
  const partner = south.run('network', 'train', AGREEMENT, table('ward-b.csv'));
  partner.catch(() => undefined); // it is awaited below
  const killedAt = await eventually('north to train', 240, async () => {
    const age = await north.ask(ageOf);
    return age >= 100 && age;
  });
  const site = await north.ask(siteOf);
  training.child.kill('SIGKILL');
  expect((await north.processes())[0]?.pid, 'train has used the cluster of the unit').toBe(service.pid);
  await north.kill();
  expect(site).toMatchObject({ ports: [port], agreements: [expect.stringContaining('signatures')] });
  expect(Object.keys(site.keys)).toContain('murmuration-authority');

  service = boot();
  const result = RESULT.exec((await partner).stdout)![0];
  const hasResult = async () => (await north.run('network', 'status')).stdout.includes(result);
  await eventually('north to have the same result', 60, hasResult);
  expect(await north.ask(ageOf)).toBeGreaterThan(killedAt);
  expect(await north.ask(siteOf)).toEqual(site);
  await expect(north.run('down')).rejects.toThrow('sudo systemctl disable --now murmuration.service');

  service.kill('SIGTERM');
  expect(await once(service, 'exit')).toEqual([0, null]);
  await north.follow('.*tar -c');
  for (const folder of [north.cache, north.data]) await rm(folder, { recursive: true });
  await north.follow('.*tar -x');
  service = boot();
  await eventually('the restored site to have the result', 120, hasResult);
  expect(await north.ask(siteOf)).toEqual(site);
  const predict = async ({ run }: typeof north) =>
    (await run('predict', 'outcome', '--file', table('ward-c.csv'))).stdout.match(/^\d+ +(home|admitted).*/gm);
  const answers = await eventually('the restored site to answer', 120, async () => (await predict(north)) ?? false);
  expect(answers).toEqual(await predict(south));
  await eventually('south to be connected to north', 120, async () =>
    /^north .* 1\/1 /m.test((await south.run('network', 'status')).stdout),
  );
});
