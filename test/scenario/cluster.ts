/** Creates and removes embedded clusters with `murmur`, and reads their state through the API. */
import { spawn } from 'node:child_process';
import { mkdir, mkdtemp, readFile, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { applyManifest, parseManifest } from '../../src/cli/up/manifest.ts';
import { loadKubeConfig } from '../../src/client/cluster/find-kubeconfig.ts';
import { Client, type Existing, type Kind, type KubeObject, Pod } from '../../src/lib/kube/index.ts';
import { isFree } from '../free-port.ts';
import { limit } from '../time-limits.ts';
import { family, type Running } from './processes.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Exit code and output of a command. */
export interface End {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

/** The part of a validator's GET /status that these tests use. */
export interface ValidatorStatus {
  readonly peerId: string;
  readonly peers: readonly string[];
  readonly models: readonly {
    readonly name: string;
    readonly age: number;
    readonly startedAtAge?: number;
    readonly startedFrom?: 'scratch' | 'checkpoint' | 'certified';
    readonly accuracy?: number;
    readonly isAtTarget?: true;
    readonly userRows?: number;
  }[];
}

interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason: string;
  readonly message: string;
}

/** Returns the condition of this type, or a placeholder that says it is missing. */
export function condition(object: { readonly status?: unknown } | undefined, type: string): Condition {
  const { conditions = [] } = (object?.status ?? {}) as { readonly conditions?: readonly Condition[] };
  return conditions.find((one) => one.type === type) ?? { type, status: 'Missing', reason: 'Missing', message: '' };
}

/** A temporary home folder with the clusters that `murmur` creates in it. */
export class Home {
  readonly folder: string;
  readonly env: Readonly<Record<string, string>>;
  /** Where commands run. */
  workingFolder = root;
  readonly #program: string;
  #client: Client | undefined;

  /** @param program the `murmur` to run: that of the checkout, or an installed one */
  constructor(
    folder: string,
    program = join(root, 'src', 'cli', 'main.ts'),
    env: Readonly<Record<string, string>> = {},
  ) {
    this.folder = folder;
    this.#program = program;
    const { PATH = '', NODE_EXTRA_CA_CERTS } = process.env;
    const certificates = NODE_EXTRA_CA_CERTS === undefined ? {} : { NODE_EXTRA_CA_CERTS };
    this.env = { HOME: folder, MURMURATION_CACHE: join(folder, 'cache'), PATH, ...certificates, ...env };
  }

  /** @param env more variables for `murmur`, and for the cluster that it starts */
  static async make(env: Readonly<Record<string, string>> = {}): Promise<Home> {
    const folder = await mkdtemp(join(tmpdir(), 'murmur-scenario-'));
    // Use what other tests have compiled; see tools/suites.sh.
    const compiled = process.env.NODE_COMPILE_CACHE;
    if (compiled !== undefined) {
      await mkdir(join(folder, 'cache'), { mode: 0o700 });
      await symlink(compiled, join(folder, 'cache', 'compiled'));
    }
    return new Home(folder, undefined, env);
  }

  /** Runs `murmur` and returns its exit code and output. */
  murmur(...words: readonly string[]): Promise<End> {
    const child = spawn(process.execPath, [this.#program, ...words], {
      cwd: this.workingFolder,
      env: this.env,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const [out, err]: [string[], string[]] = [[], []];
    child.stdout.setEncoding('utf8').on('data', (text: string) => out.push(text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => err.push(text));
    return new Promise((resolve, reject) => {
      child.on('error', reject);
      child.on('close', (code) => resolve({ code, out: out.join(''), err: err.join('') }));
    });
  }

  /** Like {@link murmur}, but fails if the command fails. */
  async done(...words: readonly string[]): Promise<End> {
    const end = await this.murmur(...words);
    if (end.code !== 0) throw new Error(`murmur ${words.join(' ')} ended with ${end.code}:\n${end.err}`);
    if (words[0] === 'up' || (words[0] === 'train' && !words.includes('--dry-run'))) await this.connect();
    return end;
  }

  /** Makes {@link client} available, once there is a cluster. */
  async connect(): Promise<void> {
    this.#client ??= Client.from(await loadKubeConfig({}, { env: this.env, folder: root }));
  }

  /** A client for the cluster with the default name. */
  get client(): Client {
    if (this.#client === undefined) throw new Error('there is no cluster yet');
    return this.#client;
  }

  /** The processes of the cluster and its pods. */
  async processes(): Promise<readonly Running[]> {
    const file = join(this.folder, 'cache', 'embedded-murmuration', 'process.json');
    const { pid } = JSON.parse(await readFile(file, 'utf8')) as { readonly pid: number };
    return family(pid);
  }

  apply(yaml: string, namespace = 'default'): Promise<unknown> {
    return applyManifest(this.client, parseManifest(yaml, 'scenario'), namespace);
  }

  find<T extends KubeObject>(kind: Kind<T>, name: string, namespace = 'default'): Promise<Existing<T> | undefined> {
    return this.client.find(kind, { namespace, name });
  }

  /** Returns the status that a validator reports. */
  status(pod: string): Promise<ValidatorStatus> {
    return this.client.raw(`/api/v1/namespaces/default/pods/${pod}:8080/proxy/status`) as Promise<ValidatorStatus>;
  }

  /** Number of container restarts in the namespace. */
  async restarts(namespace: string): Promise<number> {
    const { items } = await this.client.list(Pod, { namespace });
    const containers = items.flatMap(({ status }) => status?.containerStatuses ?? []);
    return containers.reduce((sum, { restartCount }) => sum + restartCount, 0);
  }

  async close(): Promise<void> {
    await this.#client?.close();
  }

  /** Deletes the folder, and the cluster if it still exists. */
  async remove(): Promise<void> {
    await this.close();
    // Earlier releases lack the flag.
    await new Home(this.folder, undefined, this.env).murmur('down', '--yes');
    await rm(this.folder, { recursive: true, force: true });
  }
}

/** Waits until `look` returns a value. @param seconds time limit on an idle machine */
export async function eventually<T>(
  what: string,
  seconds: number,
  look: () => Promise<T | undefined | false>,
): Promise<T> {
  const isOver = limit(seconds * 1000);
  for (;;) {
    let last: unknown;
    try {
      const seen = await look();
      if (seen !== undefined && seen !== false) return seen;
    } catch (error) {
      last = error;
    }
    if (isOver()) {
      const why = last instanceof Error ? `: ${last.message}` : '';
      throw new Error(`waited ${seconds} s for ${what}, in vain${why}`, { cause: last });
    }
    await sleep(200);
  }
}

/** A free node port. They are below the ports that the system hands out. */
export async function freePort(from: number): Promise<number> {
  for (;;) {
    const port = from + Math.floor(Math.random() * Math.min(1000, 32_768 - from));
    if (await isFree(port)) return port;
  }
}
