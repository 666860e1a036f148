/** Sites in network namespaces without a route to any other network, with Debian's nginx and Squid. Needs root and iptables. */
import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { chmod, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { onTestFinished } from 'vitest';
import type { Links } from '../../../bench/swarm/links.ts';
import { eventually, Home } from '../cluster.ts';

export const HOST = 'seat.north.example.org';
export const PASSWORD = 'sword@fish';
/** The router of a guest, as the guest reaches it. */
export const PROXY = '192.168.76.1:3128';

export const guide = readFileSync('docs/guides/firewalls.md', 'utf8');

export class Namespace {
  readonly #name: string;

  constructor(links: Links, index: number) {
    this.#name = links.command(index, '', [])[1][2]!;
    onTestFinished(() => this.killAll());
  }

  run(words: readonly string[], options: { cwd?: string; env?: NodeJS.ProcessEnv } = {}) {
    return promisify(execFile)('ip', ['netns', 'exec', this.#name, ...words], { ...options, encoding: 'utf8' });
  }

  start(words: readonly string[], env: NodeJS.ProcessEnv): ChildProcess {
    return spawn('ip', ['netns', 'exec', this.#name, ...words], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  }

  listens(port: number): Promise<unknown> {
    const look = async () => (await this.run(['ss', '-Hltn', `sport = :${port}`])).stdout !== '';
    return eventually(`a server on port ${port}`, 30, look);
  }

  /** Only this test has started processes here. */
  killAll(): void {
    const pids = (): number[] =>
      (execFileSync('ip', ['netns', 'pids', this.#name], { encoding: 'utf8' }).match(/\d+/g) ?? []).map(Number);
    for (let left = pids(); left.length > 0; left = pids()) {
      for (const pid of left) {
        try {
          process.kill(pid, 'SIGKILL');
        } catch {
          // It has ended meanwhile.
        }
      }
    }
  }
}

export type Site = Awaited<ReturnType<typeof siteIn>>;

/** @param cwd has the files that owners mail */
export async function siteIn(links: Links, index: number, name: string, cwd: string) {
  const { folder, env } = await Home.make();
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const namespace = new Namespace(links, index);
  const probe = [process.execPath, resolve('test/scenario/firewalls/probe.ts')];
  return {
    name,
    folder,
    namespace,
    murmur: (line: string, more: NodeJS.ProcessEnv = {}) =>
      namespace.run([process.execPath, resolve('src/cli/main.ts'), ...line.split(' ')], {
        cwd,
        env: { ...env, ...more },
      }),
    traffic: async () => JSON.parse((await namespace.run([...probe, 'traffic', 'risk'], { env })).stdout),
    rounds: () => namespace.start([...probe, 'rounds', 'risk'], env),
  };
}

const PATH = { PATH: `${process.env.PATH}:/usr/sbin` };

/** With the configuration of the guide. @param folder has `tls.crt` and `tls.key` */
export async function startNginx(namespace: Namespace, folder: string): Promise<void> {
  const server = /```nginx\n([^`]+)/.exec(guide)![1]!.replaceAll('/etc/ssl/seat', folder);
  const config = join(folder, 'nginx.conf');
  const main = `daemon off; pid ${folder}/nginx.pid; error_log ${folder}/nginx.log; events {}`;
  writeFileSync(config, `${main}\nhttp { access_log off;\n${server}}\n`);
  namespace.start(['nginx', '-c', config], PATH);
  await namespace.listens(443);
}

export class Squid {
  readonly router: Namespace;
  readonly #folder: string;
  #process: ChildProcess | undefined;

  constructor(router: Namespace, folder: string) {
    this.router = router;
    this.#folder = folder;
  }

  /** @param address that of HOST @param idleSeconds after which it cuts a silent tunnel */
  async configure(user: string, address: string, idleSeconds: number): Promise<void> {
    const at = (name: string): string => join(this.#folder, name);
    mkdirSync(this.#folder);
    // Squid gives up root.
    await chmod(this.#folder, 0o777);
    writeFileSync(at('hosts'), `${address} ${HOST}\n`);
    writeFileSync(at('passwords'), `${user}:${execFileSync('openssl', ['passwd', '-apr1', PASSWORD])}`);
    const lines = [
      `http_port ${PROXY}`,
      `auth_param basic program /usr/lib/squid/basic_ncsa_auth ${at('passwords')}`,
      'acl known proxy_auth REQUIRED',
      'acl https port 443',
      'http_access deny !CONNECT',
      'http_access deny !https',
      'http_access allow known',
      `hosts_file ${at('hosts')}`,
      'dns_nameservers 127.0.0.1',
      `read_timeout ${idleSeconds} seconds`,
      'shutdown_lifetime 0 seconds',
      'logformat bytes %>Hs %>st %<st',
      `access_log stdio:${at('access.log')} bytes`,
      `cache_log ${at('cache.log')}`,
      ...['pid_filename none', 'cache deny all', 'cache_mem 0', 'pinger_enable off', 'visible_hostname proxy'],
    ];
    writeFileSync(at('squid.conf'), `${lines.join('\n')}\n`);
  }

  async start(): Promise<void> {
    this.#process = this.router.start(['squid', '-N', '-f', join(this.#folder, 'squid.conf')], PATH);
    await this.router.listens(3128);
  }

  async stop(): Promise<void> {
    this.#process?.kill();
    await once(this.#process!, 'exit');
  }

  /** The requests that have ended. Bytes are sent and received by the client. */
  log(): readonly { status: number; sent: number; received: number }[] {
    const file = join(this.#folder, 'access.log');
    return (existsSync(file) ? (readFileSync(file, 'utf8').match(/^\d+ \d+ \d+$/gm) ?? []) : []).map((line) => {
      const [status = 0, sent = 0, received = 0] = line.split(' ').map(Number);
      return { status, sent, received };
    });
  }
}
