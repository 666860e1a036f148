import { mkdtemp, realpath, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Fields, KubeObject } from '../../../../src/embedded/json.ts';
import { kubernetesResources } from '../../../../src/embedded/kinds/index.ts';
import { type KubeletOptions, type RunningKubelet, startKubelet } from '../../../../src/embedded/kubelet/index.ts';
import type { Pod, PodSpec } from '../../../../src/embedded/pod.ts';
import type { Resource } from '../../../../src/embedded/resource.ts';
import { openStore, type Store } from '../../../../src/embedded/store/index.ts';

const clock = {
  now: Date.now,
  after(ms: number, run: () => void) {
    const timer = setTimeout(run, ms);
    return () => clearTimeout(timer);
  },
};

/** The image that containers of tests run. */
export const image = 'script:1';

export const isReady = (pod: Pod | undefined): boolean =>
  pod?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true;

/** The warnings and errors that the kubelet logged. */
export const loggedErrors: string[] = [];
const logError = (fields: object, message: string): void => {
  const { err } = fields as { readonly err?: Error };
  loggedErrors.push(`${message}: ${err?.stack ?? JSON.stringify(fields)}`);
};

/** A kubelet and its objects. Containers run their one argument as JavaScript. */
export class TestCluster {
  readonly folder: string;
  readonly objects: Store;
  readonly kubelet: RunningKubelet;

  constructor(folder: string, objects: Store, kubelet: RunningKubelet) {
    this.folder = folder;
    this.objects = objects;
    this.kubelet = kubelet;
  }

  kind(plural: string): Resource {
    return this.objects.resources.find('', 'v1', plural)!;
  }

  create(plural: string, name: string, fields: Fields): KubeObject {
    const resource = this.kind(plural);
    const body = { apiVersion: 'v1', kind: resource.kind, metadata: { name }, ...fields };
    return this.objects.create(resource, resource.namespaced ? 'default' : '', body).object;
  }

  pod(name: string): Pod | undefined {
    return this.objects.find(this.kind('pods'), { namespace: 'default', name }) as Pod | undefined;
  }

  run(name: string, spec: PodSpec): void {
    this.create('pods', name, { metadata: { name, labels: { app: name } }, spec });
  }

  /** Resolves when the pod meets the condition. */
  until(name: string, is: (pod: Pod | undefined) => boolean): Promise<Pod> {
    return new Promise((resolve) => {
      const check = (): void => {
        const pod = this.pod(name);
        if (!is(pod)) return;
        end();
        resolve(pod as Pod);
      };
      const end = this.objects.follow(this.kind('pods'), () => queueMicrotask(check));
      queueMicrotask(check);
    });
  }

  reasons(name: string): readonly string[] {
    return this.objects
      .list(this.kind('events'))
      .items.filter((one) => (one.involvedObject as Fields).name === name)
      .map(({ reason }) => String(reason));
  }

  async logs(name: string, options: Parameters<RunningKubelet['logs']>[1] = {}): Promise<string> {
    const parts = await this.kubelet.logs({ namespace: 'default', name }, options, AbortSignal.timeout(60_000));
    let text = '';
    for await (const part of parts) text += Buffer.from(part).toString('utf8');
    return text;
  }

  async close(): Promise<void> {
    await this.kubelet.close();
    await this.objects.close();
    await rm(this.folder, { recursive: true, force: true });
  }
}

export async function startCluster(
  options: Partial<KubeletOptions> & { readonly objects?: Store } = {},
): Promise<TestCluster> {
  const folder = options.folder ?? (await realpath(await mkdtemp(join(tmpdir(), 'kubelet-'))));
  const dependencies = { clock, random: Math.random, log: { debug() {}, info() {}, warn: logError, error: logError } };
  const objects =
    options.objects ?? (await openStore({ resources: kubernetesResources(), resourcesOf: () => [], ...dependencies }));
  const kubelet = await startKubelet({
    ...dependencies,
    objects,
    resources: objects.resources,
    program: {
      name: 'script',
      command: [process.execPath, '--input-type=module', '-e'],
      images: (name) => name === image,
    },
    api: Promise.resolve({ host: '127.0.0.1', port: 1, ca: 'CA', token: ({ name }) => `token-of-${name}` }),
    env: process.env,
    ...options,
    folder: join(folder, 'kubelet'),
  });
  return new TestCluster(folder, objects, kubelet);
}
