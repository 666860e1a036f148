import { execFile, execFileSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { KubeConfig } from '@kubernetes/client-node';
import { Tunnels } from '../../src/client/pod/tunnels.ts';
import { limit } from '../time-limits.ts';

const run = promisify(execFile);
const root = new URL('../..', import.meta.url).pathname;

/** Runs a command and returns its output. Errors include stderr. */
export async function command(file: string, args: readonly string[], input?: string): Promise<string> {
  const running = run(file, [...args], { cwd: root, maxBuffer: 64 * 1024 * 1024 });
  if (input !== undefined) running.child.stdin?.end(input);
  return (await running).stdout;
}

/** Path of a program from tools/get.sh. */
const tool = (name: string): string =>
  execFileSync('bash', ['tools/get.sh', name], { cwd: root, stdio: ['ignore', 'pipe', 'inherit'] })
    .toString()
    .trim();

export interface KubeObject {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  // biome-ignore lint/suspicious/noExplicitAny: assertions reach into statuses of every kind
  readonly spec: any;
  // biome-ignore lint/suspicious/noExplicitAny: assertions reach into statuses of every kind
  readonly status?: any;
}

/** Uses the test cluster through kubectl. */
export class Cluster {
  readonly kubeconfig: string;
  readonly namespace: string;
  readonly #kubectl: string;

  constructor(kubeconfig: string, namespace = 'default') {
    this.kubeconfig = kubeconfig;
    this.namespace = namespace;
    this.#kubectl = tool('kubectl');
  }

  in(namespace: string): Cluster {
    return new Cluster(this.kubeconfig, namespace);
  }

  kubectl(...args: string[]): Promise<string> {
    return command(this.#kubectl, ['--kubeconfig', this.kubeconfig, '-n', this.namespace, ...args]);
  }

  apply(yaml: string): Promise<string> {
    return command(
      this.#kubectl,
      ['--kubeconfig', this.kubeconfig, '-n', this.namespace, 'apply', '--server-side', '-f', '-'],
      yaml,
    );
  }

  /** Merges a change into an object. */
  patch(kind: string, name: string, change: object): Promise<string> {
    return this.kubectl('patch', kind, name, '--type=merge', '-p', JSON.stringify(change));
  }

  /** Creates the namespace if it is missing. It may exist from an earlier run. */
  async ensureNamespace(): Promise<void> {
    await this.apply(JSON.stringify({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: this.namespace } }));
  }

  async get(kind: string, name: string): Promise<KubeObject | undefined> {
    const text = await this.kubectl('get', kind, name, '-o', 'json', '--ignore-not-found');
    return text.trim() === '' ? undefined : (JSON.parse(text) as KubeObject);
  }

  async list(kind: string, selector = ''): Promise<readonly KubeObject[]> {
    const text = await this.kubectl('get', kind, '-o', 'json', ...(selector === '' ? [] : ['-l', selector]));
    return (JSON.parse(text) as { items: KubeObject[] }).items;
  }

  /** The operator's namespace. */
  get system(): Cluster {
    return this.in('murmuration-system');
  }

  /** `GET` of a pod's HTTP port through the API server. */
  pod(name: string, path: string): Promise<string> {
    return this.kubectl('get', '--raw', `/api/v1/namespaces/${this.namespace}/pods/${name}:8080/proxy${path}`);
  }

  /** Returns the status that a validator reports, which it gives only through a port forward. */
  async status(pod: string): Promise<ValidatorStatus> {
    const config = new KubeConfig();
    config.loadFromFile(this.kubeconfig);
    const tunnels = new Tunnels(config, this.namespace);
    try {
      const answer = await fetch(`http://127.0.0.1:${await tunnels.to(pod, 8080)}/status`);
      if (!answer.ok) throw new Error(await answer.text());
      return (await answer.json()) as ValidatorStatus;
    } finally {
      await tunnels.close();
    }
  }

  predict(pod: string, model: string, instances: readonly (readonly number[])[]): Promise<number[][]> {
    return this.#predict(`pods/${pod}:8080`, model, instances);
  }

  /** Asks the Service of a Model. The API server passes the request to one of its ready endpoints. */
  predictAtService(model: string, instances: readonly (readonly number[])[]): Promise<number[][]> {
    return this.#predict(`services/${model}-serving:http`, model, instances);
  }

  async #predict(target: string, model: string, instances: readonly (readonly number[])[]): Promise<number[][]> {
    const text = await this.post(target, `/v1/models/${model}:predict`, { instances });
    return (JSON.parse(text) as { predictions: number[][] }).predictions;
  }

  /** Posts JSON through the API server. @param target such as `pods/flock-0:8080` */
  post(target: string, path: string, body: object): Promise<string> {
    const url = `/api/v1/namespaces/${this.namespace}/${target}/proxy${path}`;
    const args = ['--kubeconfig', this.kubeconfig, 'create', '--raw', url, '-f', '-'];
    return command(this.#kubectl, args, JSON.stringify(body));
  }
}

/** Label selector for the operator's objects. */
export const OPERATOR = 'app.kubernetes.io/name=murmuration,app.kubernetes.io/component=operator';

/** The part of a validator's GET /status that tests use. */
export interface ValidatorStatus {
  readonly name: string;
  readonly peerId: string;
  readonly stakeKey?: string;
  readonly charterSeq: number;
  readonly peers: readonly string[];
  readonly models: readonly {
    readonly name: string;
    readonly age: number;
    readonly startedAtAge?: number;
    readonly startedFrom?: 'scratch' | 'checkpoint' | 'certified';
    readonly accuracy?: number;
    readonly isAtTarget?: true;
    readonly loss?: number;
    readonly userRows?: number;
    readonly problem?: { readonly reason: string; readonly message: string };
    readonly certified?: { readonly cid: string; readonly age: number };
  }[];
  readonly held: readonly { readonly cid: string; readonly have: number; readonly chunks: number }[];
}

/** Returns the condition of this type, or a placeholder that says it is missing. */
export function condition(
  object: KubeObject | undefined,
  type: string,
): { status: string; reason: string; message: string } {
  const found = (
    object?.status?.conditions as { type: string; status: string; reason: string; message: string }[]
  )?.find((one) => one.type === type);
  return found ?? { status: 'Missing', reason: 'Missing', message: `no condition ${type} yet` };
}

/**
 * Waits until `look` returns a value. The error message says what was missing.
 * @param within limit in seconds, longer on a slow machine
 */
export async function eventually<T>(
  what: string,
  within: number,
  look: () => Promise<T | undefined | false>,
  every = 1,
): Promise<T> {
  const isOver = limit(within * 1000);
  let last: unknown;
  for (;;) {
    try {
      const seen = await look();
      if (seen !== undefined && seen !== false) return seen;
      last = undefined;
    } catch (error) {
      last = error;
    }
    if (isOver()) {
      throw new Error(
        `waited ${within} s for ${what}, in vain${last === undefined ? '' : `; last error: ${String(last)}`}`,
      );
    }
    await sleep(every * 1000);
  }
}
