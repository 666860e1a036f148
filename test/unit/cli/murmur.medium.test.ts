import { execFile, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { run } from '../../../src/cli/run.ts';
import { patient } from '../../time-limits.ts';
import { fakeIo } from './fake-io.ts';

const main = fileURLToPath(new URL('../../../src/cli/main.ts', import.meta.url));
const commands = [
  ...['up', 'down', 'systemd', 'status', 'top', 'predict', 'search', 'pull', 'user join', 'user leave', 'key export'],
  ...['train', 'own-data', 'user invite', 'operator', 'validator', 'signer', 'check-gpu'],
  ...['evaluate', 'versions', 'rollback', 'promote', 'code prepare', 'code relay'],
  ...['upgrade status', 'upgrade pause', 'upgrade resume', 'upgrade undo'],
  ...['init', 'propose', 'sign', 'join', 'approve', 'status', 'block', 'leave', 'verify'].map(
    (one) => `network ${one}`,
  ),
  ...['chain start', 'chain fund', 'chain stop'],
  ...['chain wallet', 'chain deploy', 'chain connect', 'stake deposit', 'stake status', 'stake withdraw'],
  ...['job submit', 'job list', 'job status', 'job cancel'],
  ...['govern propose', 'govern list', 'govern vote', 'govern execute'],
  ...['doctor', 'logs', 'peers', 'drain', 'support-bundle', 'completion'],
];

let home: string;
beforeAll(async () => {
  home = await mkdtemp(join(tmpdir(), 'murmur-test-'));
});
afterAll(() => rm(home, { recursive: true, force: true }));

interface End {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

/** Runs a command in this process. */
async function murmur(words: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<End> {
  const io = fakeIo({ env: { PATH: process.env.PATH, HOME: home, ...env }, folder: home });
  const code = await run(words, io);
  return { code, out: io.written.out(), err: io.written.err() };
}

/** Runs `murmur` as a person does, in a home of its own: what only a process shows. */
function started(words: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<End> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [main, ...words], {
      env: { PATH: process.env.PATH, NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE, HOME: home, ...env },
      timeout: patient(20_000),
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let out = '';
    let err = '';
    child.stdout.on('data', (bytes) => {
      out += bytes;
    });
    child.stderr.on('data', (bytes) => {
      err += bytes;
    });
    child.on('error', reject);
    child.on('close', (code) => resolve({ code, out, err }));
  });
}

async function kubeconfig(server: string): Promise<string> {
  const file = join(home, `kubeconfig-${Math.random()}`);
  const config = {
    'current-context': 'there',
    contexts: [{ name: 'there', context: { cluster: 'there', user: 'me' } }],
    clusters: [{ name: 'there', cluster: { server, 'insecure-skip-tls-verify': true } }],
    users: [{ name: 'me', user: {} }],
  };
  await writeFile(file, JSON.stringify({ apiVersion: 'v1', kind: 'Config', ...config }));
  return file;
}

describe('murmur --help', () => {
  it('answers with examples first, on stdout, and code 0', async () => {
    const end = await started(['--help']);
    expect(end).toMatchObject({ code: 0, err: '' });
    expect(end.out).toMatch(/^Examples:\n {2}murmur up /);
    for (const command of commands) expect(end.out).toContain(command.split(' ')[0]);
  });

  it.each(['', 'network', 'train', 'data', 'network invite', 'network accept', 'chain connect'])(
    'has no long list under one heading in `murmur %s`',
    async (command) => {
      const { out } = await murmur([...command.split(' ').filter(Boolean), '--help']);
      const lengths = out.split('\n\n').map((group) => group.match(/^ {2}\S/gm)?.length ?? 0);
      expect(lengths.reduce((sum, length) => sum + length)).toBeGreaterThan(20);
      expect(Math.max(...lengths)).toBeLessThan(20);
    },
  );

  it.each(commands)('shows examples of `%s` before anything else', async (command) => {
    const end = await murmur([...command.split(' '), '--help']);
    expect(end.code).toBe(0);
    expect(end.out).toMatch(/^Examples:(\n {2}\S.*){2,}\n\nUsage: murmur/);
  });

  it.each([
    ['help', '--help'],
    ['help up', 'up --help'],
    ['help user join', 'user join --help'],
    ['user help join', 'user join --help'],
  ])('`%s` is the same as `%s`', async (asked, same) => {
    const [help, flag] = await Promise.all([murmur(asked.split(' ')), murmur(same.split(' '))]);
    expect(help).toEqual({ ...flag, code: 0 });
  });

  it('ends quietly where its reader has seen enough', async () => {
    const shell = ['-o', 'pipefail', '-c', `"$0" "$1" --help | head -c 1`, process.execPath, main];
    const { stdout, stderr } = await promisify(execFile)('bash', shell);
    expect([stdout, stderr]).toEqual(['E', '']);
  });

  it('loads no module but its own', async () => {
    const end = await started(['--help'], { NODE_DEBUG: 'esm' });
    expect(end.err).toContain('src/cli/program.ts');
    for (const folder of [
      'src/lib/kube/',
      'src/operator/',
      'src/validator/',
      'src/network/trust/',
      'src/network/overlay/',
    ]) {
      expect(end.err).not.toContain(folder);
    }
  });

  it('tells its version', async () => {
    expect((await murmur(['--version'])).out).toMatch(/^\d+\.\d+\.\d+\n$/);
  });
});

describe('an older Node', () => {
  const needed = JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8')).engines.node;
  const isNode = (version: string) =>
    `--import=data:text/javascript,Object.defineProperty(process,'versions',{value:{node:'${version}'}})`;

  it.each(['14.0.0', '23.11.1'])('%s is told which one is needed, whatever the command', async (version) => {
    const end = await started(['status'], { NODE_OPTIONS: isNode(version) });
    expect(end).toMatchObject({ code: 1, out: '' });
    expect(end.err).toContain(`Node ${needed.replace('>=', '')} or later is needed; this is Node ${version}`);
    expect(end.err).toMatch(/^Fix: install it/m);
  });

  it('can read the first file, which loads nothing before the check', async () => {
    const text = await readFile(main, 'utf8');
    expect(text).not.toMatch(/^import\b|\bawait\b|\?\.|\?\?/m);
  });
});

describe('misuse ends with code 2 and a way out', () => {
  const join = (...words: string[]) => ['user', 'join', 'digits', '--data', 'no.csv', ...words];
  it.each([
    ['an unknown command', ['fly'], "unknown command 'fly'"],
    ['help on an unknown command', ['help', 'user', 'fly'], "unknown command 'user fly'"],
    ['no command', [], 'Usage: murmur'],
    ['an unknown flag', ['status', '--fast'], "unknown option '--fast'"],
    ['a duration that is none', ['up', '--timeout', 'soon'], 'Write a duration such as'],
    ['a format that is none', ['status', '-o', 'xml'], 'Allowed choices are json'],
    [
      'a network without a namespace',
      ['validator', '--name', 'a', '--authority', 'x', '--network', 'n'],
      'namespace/network',
    ],
    ['an address that is none', ['operator', '--image', 'i', '--metrics-address', '8080'], ':8080'],
    ['a validator without a name', ['validator'], "'--name <name>'"],
    ['a model that is not named', ['predict', '--file', 'x.json'], "'model'"],
    ['a search in a format that is none', ['search', '-o', 'xml'], 'Allowed choices are json, wide'],
    ['a search for a novel', ['search', 'word '.repeat(60)], 'at most 256'],
    ['a pull of nothing', ['pull'], "'model'"],
    ['a pull of a version that is none', ['pull', 'digits', '--version', 'v7'], '"v7" is not the CID of a version'],
    ['a pull over something else', ['pull', 'digits', '--out', '/'], '/ exists and is not a pulled model'],
    ['a user with a name that no entry may have', join('--name', 'Jane Doe'), '"Jane Doe" is not a valid user name'],
    ['a key without a place', ['key', 'export'], "'--out <file>'"],
    ['an operator that knows no namespace', ['operator', '--image', 'i'], 'POD_NAMESPACE'],
    ['a manifest that is not there', ['up', '--manifest', 'no.yaml'], 'no.yaml cannot be read'],
    ['a context for a cluster of its own', ['up', '--context', 'prod'], '--cluster current'],
    [
      'a kubeconfig that is not there',
      ['status', '--kubeconfig', '/nowhere/config'],
      'kubeconfig /nowhere/config does not exist',
    ],
    ['a live table without a terminal', ['top'], 'murmur status'],
    ['rows that are not there', ['predict', 'digits', '--file', 'no.json'], 'no.json cannot be read'],
  ])('%s', async (_what, words, says) => {
    const end = await murmur(words);
    expect(end.err).toContain(says);
    expect(end.err).not.toMatch(/^ +at /m);
    expect(end).toMatchObject({ code: 2, out: '' });
  });

  it('as a process too', async () => {
    expect(await started(['up', '--timeout', 'soon'])).toEqual(await murmur(['up', '--timeout', 'soon']));
  });

  it('CLUSTER with another value', async () => {
    expect(await murmur(['up'], { CLUSTER: 'mine' })).toMatchObject({ code: 2 });
  });

  it('a log level that is none', async () => {
    const end = await murmur(['signer'], { LOG_LEVEL: 'loud' });
    expect(end).toMatchObject({ code: 2 });
    expect(end.err).toContain('Fix: Set it to one of trace, debug');
  });
});

describe('failure ends with code 1, in words', () => {
  it('where no cluster is known', async () => {
    const end = await started(['status']);
    expect(end.code).toBe(1);
    expect(end.err).toMatch(/^murmur: No kubeconfig was found.*\nFix: .*murmur up/);
  });

  it('where the API server does not answer', async () => {
    const end = await murmur(['status', '--kubeconfig', await kubeconfig('http://127.0.0.1:9')]);
    expect(end.code).toBe(1);
    expect(end.err).toMatch(/The API server http:\/\/127\.0\.0\.1:9 does not answer/);
    expect(end.err).not.toMatch(/^ +at /m);
  });

  it('with a stack where --debug asks for it', async () => {
    const end = await murmur(['status', '--debug', '--kubeconfig', await kubeconfig('http://127.0.0.1:9')]);
    expect(end.err).toMatch(/^ +at /m);
  });

  it('where the cluster does not know the kinds', async () => {
    const server = createServer((_request, response) => {
      response.writeHead(404, { 'content-type': 'application/json' });
      response.end(JSON.stringify({ kind: 'Status', reason: 'NotFound', code: 404, message: 'no such page' }));
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    try {
      const { port } = server.address() as AddressInfo;
      const end = await murmur(['status', '--kubeconfig', await kubeconfig(`http://127.0.0.1:${port}`)]);
      expect(end.code).toBe(1);
      expect(end.err).toContain('Murmuration is not installed in the cluster');
    } finally {
      server.close();
    }
  });
});
