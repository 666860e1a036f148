import { EventEmitter, on } from 'node:events';
import { connect, createServer, type Server } from 'node:net';
import type { Duplex } from 'node:stream';
import { Agent, request } from 'undici';
import type { KubeObject, Ref } from '../../../../src/embedded/json.ts';
import type { Objects, WatchEvent, WriteOptions } from '../../../../src/embedded/objects.ts';
import type { Pods } from '../../../../src/embedded/pod-access.ts';
import type { Resource, Resources } from '../../../../src/embedded/resource.ts';
import { administrator, newCertificate, startServer } from '../../../../src/embedded/server/index.ts';
import { alreadyExists, notFound, StatusError } from '../../../../src/embedded/status-error.ts';

export const TOKEN = 'a-token-for-tests';

const kind = (plural: string, name: string, more: Partial<Resource> = {}): Resource => ({
  group: '',
  version: 'v1',
  kind: name,
  plural,
  singular: name.toLowerCase(),
  shortNames: [],
  categories: [],
  namespaced: true,
  verbs: ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete', 'deletecollection'],
  schema: { type: 'object', properties: { spec: { type: 'object', description: 'What is wanted.' } } },
  columns: [
    { name: 'Name', type: 'string', format: 'name', cell: ({ metadata }) => metadata.name },
    { name: 'Age', type: 'string', cell: (_, now) => `${now / 1000}s` },
  ],
  hasStatus: false,
  ...more,
});

export const KINDS = {
  pods: kind('pods', 'Pod', { hasStatus: true, shortNames: ['po'], categories: ['all'] }),
  services: kind('services', 'Service'),
  namespaces: kind('namespaces', 'Namespace', { namespaced: false, hasStatus: true }),
  gadgets: kind('gadgets', 'Gadget', {
    group: 'kube.test',
    version: 'v1alpha1',
    scale: { specReplicasPath: '.spec.size', statusReplicasPath: '.status.size' },
  }),
} as const;

const resources: Resources = {
  all: Object.values(KINDS),
  find: (group, version, plural) =>
    Object.values(KINDS).find((one) => one.group === group && one.version === version && one.plural === plural),
  ofKind: (_, name) => Object.values(KINDS).find((one) => one.kind === name),
};

/** One call from the server to the store. */
export interface Call {
  readonly verb: string;
  readonly kind: string;
  readonly ref?: Ref;
  readonly body?: unknown;
  readonly options?: unknown;
}

/** A store without validation. It keeps what it is given and records its calls. */
export class FakeObjects implements Objects {
  readonly calls: Call[] = [];
  readonly warnings: string[] = [];
  readonly #stored = new Map<string, KubeObject>();
  readonly #events = new EventEmitter();
  #version = 0;

  #key = ({ plural }: Resource, { namespace, name }: Ref): string => `${plural}/${namespace}/${name}`;

  /** Sends an event to the watch. */
  emit(event: WatchEvent): void {
    this.#events.emit('event', event);
  }

  put(resource: Resource, object: object, namespace = ''): KubeObject {
    this.#version += 1;
    const { metadata, ...rest } = object as KubeObject;
    const { group, version, kind } = resource;
    const stored: KubeObject = {
      ...rest,
      apiVersion: group === '' ? version : `${group}/${version}`,
      kind,
      metadata: {
        ...metadata,
        ...(namespace === '' ? {} : { namespace }),
        uid: `u${this.#version}`,
        resourceVersion: `${this.#version}`,
      },
    };
    this.#stored.set(this.#key(resource, { namespace, name: metadata.name }), stored);
    return stored;
  }

  find: Objects['find'] = (resource, ref) => this.#stored.get(this.#key(resource, ref));
  get: Objects['get'] = (resource, ref) => {
    const found = this.find(resource, ref);
    if (found === undefined) throw notFound(resource, ref.name);
    return found;
  };
  list: Objects['list'] = (resource, options = {}) => {
    this.calls.push({ verb: 'list', kind: resource.kind, options });
    const under = `${resource.plural}/${options.namespace === undefined ? '' : `${options.namespace}/`}`;
    const items = [...this.#stored].filter(([key]) => key.startsWith(under)).map(([, object]) => object);
    return { items, resourceVersion: `${this.#version}` };
  };
  async *watch(resource: Resource, options: object, signal: AbortSignal): AsyncGenerator<WatchEvent> {
    this.calls.push({ verb: 'watch', kind: resource.kind, options });
    for await (const [event] of on(this.#events, 'event', { signal })) yield event;
  }
  create: Objects['create'] = (resource, namespace, body, options) => {
    const { metadata } = body as KubeObject;
    const ref = { namespace, name: metadata.name };
    this.calls.push({ verb: 'create', kind: resource.kind, ref, body, options });
    if (this.find(resource, ref) !== undefined) throw alreadyExists(resource, ref.name);
    return { object: this.put(resource, body as object, namespace), created: true, warnings: this.warnings };
  };
  replace: Objects['replace'] = (resource, ref, body, options) => this.#write('replace', resource, ref, body, options);
  patch: Objects['patch'] = (resource, ref, patch, options) => this.#write('patch', resource, ref, patch, options);
  #write(verb: string, resource: Resource, ref: Ref, body: unknown, options: WriteOptions | undefined) {
    this.calls.push({ verb, kind: resource.kind, ref, body, ...(options === undefined ? {} : { options }) });
    return { object: this.get(resource, ref), created: false, warnings: this.warnings };
  }
  delete: Objects['delete'] = (resource, ref, options) => {
    const object = this.get(resource, ref);
    this.calls.push({ verb: 'delete', kind: resource.kind, ref, options });
    const gone = object.metadata.finalizers === undefined;
    if (gone) this.#stored.delete(this.#key(resource, ref));
    return { object, gone };
  };
  deleteAll: Objects['deleteAll'] = (resource, which, options) => {
    this.calls.push({ verb: 'deleteAll', kind: resource.kind, options: { which, options } });
    return this.list(resource, which).items;
  };
  amend: Objects['amend'] = (resource, ref, change) => {
    const object = this.find(resource, ref);
    const changed = object === undefined ? undefined : change(object);
    return changed === undefined ? undefined : this.put(resource, changed, ref.namespace);
  };
  follow: Objects['follow'] = () => () => undefined;
  isSynced = (): boolean => true;
  sync = (): void => undefined;
}

/** Fake pods with local ports and a given log. */
export class FakePods implements Pods {
  log: (signal: AbortSignal) => AsyncIterable<Uint8Array> = async function* () {};
  readonly asked: unknown[] = [];
  readonly #ports = new Map<number, number>();
  readonly #servers: Server[] = [];

  /** Serves this at a port of every pod. */
  async serve(port: number, onConnection: (socket: Duplex) => void): Promise<void> {
    const server = createServer({ allowHalfOpen: true }, onConnection);
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    this.#servers.push(server);
    this.route(port, (server.address() as { port: number }).port);
  }
  route(port: number, local: number): void {
    this.#ports.set(port, local);
  }
  async logs(pod: Ref, options: object, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>> {
    this.asked.push({ pod: pod.name, ...options });
    return this.log(signal);
  }
  async open(pod: Ref, port: number): Promise<Duplex> {
    const local = this.#ports.get(port);
    if (local === undefined)
      throw new StatusError(503, 'ServiceUnavailable', `dial tcp ${pod.name}:${port}: connect: connection refused`);
    return connect({ port: local, host: '127.0.0.1', allowHalfOpen: true });
  }
  close(): void {
    for (const server of this.#servers) server.close();
  }
}

/** A server with a fake store, fake pods and a fake clock, which `pass` advances. */
export async function standInServer() {
  const objects = new FakeObjects();
  const pods = new FakePods();
  const timers = new Set<() => void>();
  const log: object[] = [];
  const note = (fields: object, message: string) => void log.push({ ...fields, message });
  const certificate = newCertificate(Date.now());
  const server = await startServer({
    objects,
    pods,
    resources,
    certificate,
    credentials: administrator(TOKEN),
    clock: {
      now: () => 60_000,
      after: (_, run) => {
        timers.add(run);
        return () => timers.delete(run);
      },
    },
    random: () => 0,
    log: { debug: note, info: note, warn: note, error: note },
  });
  const dispatcher = new Agent({ allowH2: false, connect: { ca: server.ca } });
  const call = async (method: string, path: string, body?: string | object, headers: Record<string, string> = {}) => {
    const answer = await request(`${server.url}${path}`, {
      method: method as 'GET',
      dispatcher,
      headers: { authorization: `Bearer ${TOKEN}`, 'content-type': 'application/json', ...headers },
      ...(body === undefined ? {} : { body: typeof body === 'string' ? body : JSON.stringify(body) }),
    });
    const text = await answer.body.text();
    // biome-ignore lint/suspicious/noExplicitAny: answers of every kind
    let json: any;
    try {
      json = JSON.parse(text);
    } catch {
      json = undefined;
    }
    return { code: answer.statusCode, headers: answer.headers, text, json };
  };
  const close = async () => {
    await dispatcher.destroy();
    pods.close();
    await server.close();
  };
  const pass = () => {
    for (const run of timers) run();
  };
  return { server, objects, pods, resources, log, call, close, pass, dispatcher };
}
