import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type ClusterPaths, clusterPaths } from '../../../../src/cli/cluster/embedded-paths.ts';
import { ensureProcess } from '../../../../src/cli/cluster/embedded-process.ts';
import { rewrite } from '../../../../src/cli/cluster/process-record.ts';
import { run } from '../../../../src/cli/run.ts';
import { checkReadable } from '../../../../src/cli/systemd/account.ts';
import { enableCommands } from '../../../../src/cli/systemd/enable-commands.ts';
import { unitFile } from '../../../../src/cli/systemd/unit-file.ts';
import { identityOf } from '../../../../src/embedded/index.ts';
import { fakeIo } from '../fake-io.ts';
import { readUnit } from './read-unit.ts';

const UNIT = 'murmuration.service';
let home: string;
let paths: ClusterPaths;
let env: Record<string, string>;

/** Lets `systemctl show` print one unit, as systemd 252 does. The values are expanded by a shell. */
function systemdHas(change: Readonly<Record<string, string>> = {}): void {
  const usual = { NRestarts: '0', WorkingDirectory: paths.folder, User: 'site', Id: UNIT, ActiveState: 'active' };
  const lines = Object.entries({ ...usual, UnitFileState: 'enabled', ...change }).map((pair) => pair.join('='));
  writeFileSync(join(home, 'systemctl'), `#!/bin/sh\necho "${lines.join('\n')}"\n`, { mode: 0o755 });
}

async function murmur(...words: readonly string[]) {
  const io = fakeIo({ env, folder: home });
  return { code: await run(words, io), out: io.written.out(), err: io.written.err() };
}

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "Ann's 100%n site "));
  env = { HOME: home, PATH: `${home}:relative:/usr/bin:/bin` };
  paths = clusterPaths('murmuration', env);
  systemdHas({ ActiveState: 'inactive', UnitFileState: 'disabled' });
});
afterEach(() => rmSync(home, { recursive: true }));

describe('murmur systemd', () => {
  it('writes a unit for the caller’s cluster, and prints how to enable it', async () => {
    const { code, out } = await murmur('systemd');
    expect(code).toBe(0);
    expect(readUnit(join(home, UNIT))).toMatchObject({
      program: process.execPath,
      args: expect.arrayContaining([expect.stringMatching(/main\.ts$/), 'cluster']),
      user: userInfo().username,
      cwd: paths.folder,
      env: { HOME: home, PATH: `${home}:/usr/bin:/bin`, MURMURATION_UNIT: UNIT },
    });
    expect(existsSync(paths.folder)).toBe(true);
    const ran = spawnSync('sh', ['-c', `sudo() { printf '%s|' "$@"; }; ${out}`], { encoding: 'utf8' }).stdout;
    expect(ran).toContain(`|${join(home, UNIT)}|/etc/systemd/system/${UNIT}|systemctl|daemon-reload|systemctl|enable|`);
  });

  it.runIf(spawnSync('systemd-analyze', ['--version']).status === 0)('writes what systemd accepts', async () => {
    env.NODE_EXTRA_CA_CERTS = '/a "b" \\c $d %e';
    await murmur('systemd');
    const { status, stderr } = spawnSync('systemd-analyze', ['verify', '--man=no', `./${UNIT}`], { cwd: home });
    expect([status, String(stderr).match(/.*murmuration.*/g)]).toEqual([0, null]);
    expect(readUnit(join(home, UNIT)).env.NODE_EXTRA_CA_CERTS).toBe(env.NODE_EXTRA_CA_CERTS);
  });

  it('keeps passwords out of the unit, and names what it has left out', async () => {
    Object.assign(env, { https_proxy: 'http://ann:hush@proxy.test', HF_TOKEN: 'hush', XDG_SESSION_ID: '1' });
    const { out, err } = await murmur('systemd');
    expect(err).toContain('lacks HTTPS_PROXY, HF_TOKEN. ');
    expect(out + err + readFileSync(join(home, UNIT), 'utf8')).not.toContain('hush');
  });

  it.each([
    [['--out', 'site.service'], 'would not find a unit named site.service'],
    [['--out', 'missing/murmuration.service'], 'cannot be written'],
    [['--user', 'a\nExecStartPre=+sh'], 'is not a user name'],
    [['--name', '../x'], 'is not a valid cluster name'],
  ])('refuses %j', async (words, message) => {
    expect((await murmur('systemd', ...words)).err).toContain(message);
    expect(existsSync(join(home, UNIT))).toBe(false);
  });

  it('replaces a unit that runs the cluster in the cache, and leaves the move to the new one', async () => {
    const cached = join(home, '.cache', 'murmuration', 'embedded-murmuration');
    mkdirSync(join(cached, 'objects'), { recursive: true });
    systemdHas({ WorkingDirectory: cached });
    expect((await murmur('systemd')).code).toBe(0);
    const unit = readUnit(join(home, UNIT));
    expect([unit.cwd, unit.env.MURMURATION_CACHE]).toEqual([paths.folder, undefined]);
    expect(clusterPaths('murmuration', env).folder).toBe(cached);
    expect((await murmur('down', '--yes')).err).toContain(`sudo systemctl disable --now ${UNIT}`);
  });

  it('does not replace the unit of another cluster, nor write a second one for this', async () => {
    systemdHas({ WorkingDirectory: '/elsewhere' });
    expect((await murmur('systemd')).err).toContain('add --out murmuration-second.service');
    expect((await murmur('systemd', '--out', 'murmuration-second.service')).code).toBe(0);
    systemdHas({ Id: 'murmuration-second.service' });
    expect((await murmur('systemd')).err).toContain('add: --out murmuration-second.service');
    expect((await murmur('systemd', '--out', 'murmuration-second.service')).code).toBe(0);
  });
});

describe('a unit', () => {
  const options = { name: 'one', user: 'site', writable: ['/c'], folder: '/c/embedded-one', env: {} };

  it('has the paths of an installed package escaped', () => {
    expect(unitFile({ ...options, program: ['/my $node', '/50%/$HOME/main.js'] })).toContain(
      '\nExecStart="/my $node" "/50%%/$$HOME/main.js" cluster --name one\n',
    );
  });

  it('cannot get a line from a path or a variable', () => {
    expect(() => unitFile({ ...options, program: ['/node'], folder: '/a\nUser=root' })).toThrow('does not accept');
    expect(() => unitFile({ ...options, program: ['/node'], env: { TZ: '\nUser=root' } })).toThrow('does not accept');
  });
});

describe('a user of its own', () => {
  it('must be able to read the program', () => {
    const check = () => checkReadable([join(home, 'systemctl')], { name: 'site', home: '/site', kind: 'new' });
    expect(check).toThrow(`${home} is closed to other users`);
  });

  it('is created, and gets the stopped cluster of the caller', () => {
    for (const folder of [paths.folder, join(paths.kubeconfig, '..')]) mkdirSync(folder, { recursive: true });
    const key = join(paths.folder, '..', 'own-data.key');
    for (const file of [join(paths.folder, 'access.json'), paths.kubeconfig, key]) writeFileSync(file, '');
    const account = { name: 'site', home: join(home, 'site'), kind: 'new' } as const;
    const its = clusterPaths('murmuration', { HOME: account.home });
    const moved = { paths, files: [key] };
    const script = enableCommands({ file: UNIT, account, paths: its, moved, program: ['echo', 'murmur'] });
    const sudo = 'sudo() { case $1 in -u) shift 2; "$@";; mv|cp) "$@";; *) echo "$1";; esac; }';
    const { stdout } = spawnSync('sh', ['-c', `${sudo}; ${script}`], { encoding: 'utf8' });
    expect(stdout).toMatch(/^useradd\nmurmur cluster --name murmuration --stop\nchown\nsync\ninstall\n/);
    const files = [
      join(its.folder, 'access.json'),
      join(its.folder, '..', 'own-data.key'),
      paths.folder,
      paths.kubeconfig,
    ];
    expect(files.map(existsSync)).toEqual([true, true, false, false]);
  });
});

it('murmur cluster --stop ends the process of a cluster, and keeps its folder', async () => {
  mkdirSync(paths.folder, { recursive: true });
  const child = spawn('sleep', ['60']);
  const ended = once(child, 'exit');
  await rewrite(paths, { pid: child.pid!, identity: identityOf(child.pid!, paths.folder), image: 'any' });
  expect(await run(['cluster', '--stop'], fakeIo({ env, wait: async () => void (await ended) }))).toBe(0);
  expect([await ended, existsSync(paths.folder)]).toEqual([[null, 'SIGTERM'], true]);
});

describe('a cluster that belongs to systemd', () => {
  const ensure = (io = fakeIo({ env })) => ensureProcess(paths, 'new', io, () => undefined);
  const runs = (image: string) =>
    rewrite(paths, {
      pid: process.pid,
      identity: identityOf(process.pid, paths.folder),
      unit: UNIT,
      image,
      server: 'url',
    });

  beforeEach(() => void mkdirSync(paths.folder, { recursive: true }));

  it('is waited for while systemd starts it', async () => {
    systemdHas({ ActiveState: 'activating' });
    const started = await ensure(fakeIo({ env, wait: () => runs('new') }));
    expect(started).toEqual({ server: 'url', unit: UNIT, outcome: 'unchanged' });
  });

  it('is not started by a command while its unit is stopped', async () => {
    systemdHas({ ActiveState: 'inactive' });
    await expect(ensure()).rejects.toMatchObject({ fix: `Start it: sudo systemctl start ${UNIT}` });
  });

  it('is not waited for if it fails again and again', async () => {
    systemdHas({ ActiveState: 'activating', NRestarts: '$(echo >> "$HOME/asked"; wc -l < "$HOME/asked")' });
    await expect(ensure()).rejects.toThrow('does not start its cluster');
    expect(readFileSync(join(home, 'asked'))).toHaveLength(3);
  });

  it('is not restarted by another version', async () => {
    await runs('old');
    await expect(ensure()).rejects.toThrow('runs old, but this program is new');
  });

  it('is recognised if it runs a release that does not record its unit', async () => {
    systemdHas({ MainPID: `${process.pid}` });
    await rewrite(paths, { pid: process.pid, identity: identityOf(process.pid, paths.folder), image: 'old' });
    await expect(ensure()).rejects.toThrow('runs old, but this program is new');
  });

  it('is neither stopped nor deleted until its unit is disabled', async () => {
    systemdHas({ ActiveState: 'inactive' });
    for (const words of [['down'], ['cluster', '--stop']])
      expect((await murmur(...words)).err).toContain(`sudo systemctl disable --now ${UNIT}`);
    expect(existsSync(paths.folder)).toBe(true);
    systemdHas({ ActiveState: 'inactive', UnitFileState: 'disabled' });
    expect((await murmur('down', '--cluster', 'embedded')).code).toBe(0);
    expect(existsSync(paths.folder)).toBe(false);
  });

  it('keeps other users from starting a second one by mistake', async () => {
    rmSync(paths.folder, { recursive: true });
    systemdHas({ WorkingDirectory: '/var/lib/site/.cache/murmuration/embedded-murmuration' });
    await expect(ensure()).rejects.toMatchObject({ fix: expect.stringContaining('sudo -iu site') });
    expect(existsSync(paths.folder)).toBe(false);
  });
});
