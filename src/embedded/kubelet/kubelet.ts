/** Runs all pods of the cluster: binds them to the node, starts them, and cleans up after deletion. */
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import type { KubeObject, Ref } from '../json.ts';
import type { Change, Selection } from '../objects.ts';
import { graceMsOf, isTerminal, type Pod } from '../pod.ts';
import { Retries } from '../retries.ts';
import { StatusError } from '../status-error.ts';
import { EventRecorder } from './events.ts';
import type { Kinds } from './kinds.ts';
import type { IpAllocator } from './network/addresses.ts';
import { type Endpoint, NetworkFiles } from './network/files.ts';
import { NodePorts } from './network/node-ports.ts';
import { ServiceRegistry } from './network/services.ts';
import { capacityOf } from './node.ts';
import type { ApiAccess, KubeletOptions } from './options.ts';
import { runsUserProgram } from './pod/command.ts';
import { inheritedEnv } from './pod/inherited-env.ts';
import { PodRunner } from './pod/run-pod.ts';
import { userEnv } from './pod/user-env.ts';
import type { Processes } from './processes.ts';
import { Scheduler } from './scheduler.ts';
import { ClaimController } from './volumes/claims.ts';
import { Volumes } from './volumes/volumes.ts';
import { ConfigReader } from './watch-config.ts';

export interface KubeletRuntimeOptions extends KubeletOptions {
  readonly kinds: Kinds;
  readonly addresses: IpAllocator;
  readonly processes: Processes;
  readonly nodeName: string;
}

const KUBERNETES_PORT = 443;

interface PodWorker {
  readonly runner: PodRunner;
  readonly podIp: string;
  readonly ended: Promise<void>;
}

export class Kubelet {
  readonly #options: KubeletRuntimeOptions;
  readonly #network: NetworkFiles;
  readonly #serviceRegistry: ServiceRegistry;
  readonly #nodePorts: NodePorts;
  readonly #config: ConfigReader;
  readonly #events: EventRecorder;
  readonly #claims: ClaimController;
  readonly #scheduler: Scheduler;
  readonly #retries: Retries;
  readonly #workers = new Map<string, PodWorker>();
  readonly #cleanups: (() => void)[] = [];
  #api: ApiAccess | undefined;
  #isSyncScheduled = false;
  #isClosing = false;

  constructor(options: KubeletRuntimeOptions) {
    const { objects, kinds, folder, clock, nodeName } = options;
    this.#options = options;
    this.#retries = new Retries(options);
    this.#network = new NetworkFiles(networkFolder(folder));
    this.#serviceRegistry = new ServiceRegistry(this.#network);
    this.#config = new ConfigReader(objects, kinds, clock);
    this.#events = new EventRecorder({ ...options, events: kinds.events });
    const locate = (at: Endpoint) => this.locate(at);
    this.#nodePorts = new NodePorts({ ...options, events: this.#events, retries: this.#retries, locate });
    this.#claims = new ClaimController({
      objects,
      claims: kinds.claims,
      events: this.#events,
      retries: this.#retries,
      folder: join(folder, 'claims'),
      isUsed: (claim) => this.#uses(claim),
    });
    this.#scheduler = new Scheduler({ objects, kinds, clock, nodeName, events: this.#events });
  }

  /** The real address of a pod's port. */
  locate(at: Endpoint): Endpoint {
    return this.#network.locate(at, this.#options.addresses.ports);
  }

  /** Folder with a pod's logs, volumes and container folders. */
  folderOf(uid: string): string {
    return join(this.#options.folder, 'pods', uid);
  }

  runnerOf(uid: string): PodRunner | undefined {
    return this.#workers.get(uid)?.runner;
  }

  async start(): Promise<void> {
    const { objects, kinds, folder, api } = this.#options;
    this.#network.clear();
    this.#removeOldFolders(join(folder, 'pods'));
    this.#claims.start();
    this.#cleanups.push(() => this.#claims.close(), this.#config.start());
    // Handle the change after all other listeners have seen it.
    const pods = objects.follow(kinds.pods, (change) => queueMicrotask(() => this.#syncPod(change)));
    const others = [kinds.services, kinds.nodes, kinds.claims].map((kind) =>
      objects.follow(kind, () => this.#scheduleSync()),
    );
    this.#cleanups.push(pods, ...others);
    void api.then((access) => this.#onApiReady(access));
  }

  /** Stops all pods within their grace periods. They run again when the cluster is restarted. */
  async close(): Promise<void> {
    this.#isClosing = true;
    const ending = [...this.#workers].map(async ([uid, { runner, ended }]) => {
      runner.freezeStatus();
      runner.stop(graceMsOf(this.#podOf(uid)));
      await ended;
    });
    await Promise.all(ending);
    for (const end of this.#cleanups) end();
    this.#nodePorts.close();
    this.#retries.stop();
    this.#options.addresses.close();
    this.#options.processes.close();
  }

  /** Called when the API server is ready, so that pods can start. */
  #onApiReady(access: ApiAccess): void {
    this.#api = access;
    const { host } = this.#options.addresses;
    this.#retries.run('address of the API server', () => {
      this.#network.publish('kubernetes.default', [host]);
      this.#network.route({ host, port: KUBERNETES_PORT }, access, 'kubernetes');
    });
    for (const pod of this.#pods()) this.#syncPod({ type: 'applied', object: pod });
  }

  #syncPod({ type, object }: Change): void {
    const pod = object as Pod;
    const { uid = '', deletionTimestamp, deletionGracePeriodSeconds = 0 } = pod.metadata;
    this.#scheduleSync();
    const worker = this.#workers.get(uid);
    if (type === 'deleted') {
      worker?.runner.freezeStatus();
      worker?.runner.stop(0);
      if (worker === undefined) this.#cleanUp(pod);
      return;
    }
    if (worker !== undefined) {
      worker.runner.update(pod);
      if (deletionTimestamp !== undefined) worker.runner.stop(deletionGracePeriodSeconds * 1000);
      return;
    }
    const isMine = pod.spec.nodeName === this.#options.nodeName;
    if (!isMine || this.#api === undefined || this.#isClosing) return;
    if (deletionTimestamp !== undefined) this.#remove(pod);
    else if (!isTerminal(pod)) this.#start(pod, this.#api);
  }

  #start(pod: Pod, api: ApiAccess): void {
    const { uid = '' } = pod.metadata;
    const podIp = this.#options.addresses.allocate();
    const runner = this.#runner(pod, podIp, api);
    const ended = runner.run().then(
      () => this.#ended(pod, podIp),
      (error: unknown) => this.#options.log.error({ err: error, pod: pod.metadata.name }, 'could not run a pod'),
    );
    this.#workers.set(uid, { runner, podIp, ended });
  }

  /** Called when all containers of a pod have ended. */
  async #ended(pod: Pod, podIp: string): Promise<void> {
    // Write its last status before removing it.
    await new Promise((resolve) => queueMicrotask(() => resolve(undefined)));
    const { uid = '' } = pod.metadata;
    this.#workers.delete(uid);
    this.#network.forget(podIp);
    this.#options.addresses.release(podIp);
    if (this.#isClosing) return;
    const now = this.#podOf(uid);
    if (now === undefined) this.#cleanUp(pod);
    else if (now.metadata.deletionTimestamp !== undefined) this.#remove(now);
    this.#releaseClaims(pod);
    this.#scheduleSync();
  }

  #remove(pod: Pod): void {
    const { uid = '', name, namespace = '' } = pod.metadata;
    const { objects, kinds } = this.#options;
    this.#retries.run(`removal of pod ${uid}`, () => {
      try {
        objects.delete(kinds.pods, { namespace, name }, { gracePeriodSeconds: 0, preconditions: { uid } });
      } catch (error) {
        // It has been removed meanwhile.
        if (!(error instanceof StatusError && error.code < 500)) throw error;
      }
    });
  }

  /** Deletes everything stored for a pod after the object is gone. */
  #cleanUp(pod: Pod): void {
    const { uid = '' } = pod.metadata;
    if (uid === '') return;
    rmSync(this.folderOf(uid), { recursive: true, force: true });
    this.#events.forget(uid);
    this.#releaseClaims(pod);
  }

  #releaseClaims({ metadata: { namespace = '' }, spec: { volumes = [] } }: Pod): void {
    for (const { persistentVolumeClaim: claim } of volumes) {
      if (claim !== undefined) this.#claims.sync({ namespace, name: claim.claimName });
    }
  }

  #uses({ namespace, name }: Ref): boolean {
    return this.#pods({ namespace }).some((pod) => {
      const isNamed = pod.spec.volumes?.some(({ persistentVolumeClaim: claim }) => claim?.claimName === name) === true;
      return isNamed && Boolean(pod.spec.nodeName) && (this.#workers.has(pod.metadata.uid ?? '') || !isTerminal(pod));
    });
  }

  #pods(which?: Selection): readonly Pod[] {
    return this.#options.objects.list(this.#options.kinds.pods, which).items as readonly Pod[];
  }

  #podOf(uid: string): Pod | undefined {
    return this.#pods().find(({ metadata }) => metadata.uid === uid);
  }

  /** Schedules one update of bindings and service names for all changes in this tick. */
  #scheduleSync(): void {
    if (this.#isSyncScheduled || this.#isClosing) return;
    this.#isSyncScheduled = true;
    queueMicrotask(() => {
      this.#isSyncScheduled = false;
      const { objects, kinds } = this.#options;
      this.#retries.run('bindings of pods', () => this.#scheduler.scheduleAll());
      this.#retries.run('node ports of services', () => this.#nodePorts.update());
      this.#retries.run('names of services', () =>
        this.#serviceRegistry.update(objects.list(kinds.services).items, this.#pods()),
      );
    });
  }

  #removeOldFolders(folder: string): void {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const known = new Set(this.#pods().map(({ metadata }) => metadata.uid));
    for (const uid of readdirSync(folder)) {
      if (!known.has(uid)) rmSync(join(folder, uid), { recursive: true, force: true });
    }
  }

  #runner(pod: Pod, podIp: string, api: ApiAccess): PodRunner {
    const { objects, kinds, folder, program, env, addresses, processes } = this.#options;
    const { name, namespace = '', uid = '' } = pod.metadata;
    const config = this.#config.of(namespace);
    const hostIp = addresses.host;
    const account = { namespace, name: pod.spec.serviceAccountName ?? 'default' };
    const podFolder = this.folderOf(uid);
    const isSame = (object: KubeObject): boolean => object.metadata.uid === uid;
    return new PodRunner(pod, {
      ...this.#options,
      folder: podFolder,
      podIp,
      hostIp,
      volumes: new Volumes({
        folder: join(podFolder, 'volumes'),
        context: () => ({ config, podIp, hostIp, ca: api.ca, token: () => api.token(account) }),
        beforeWrite: () => objects.sync(),
        claimFolder: (claim) => this.#claims.folderOf({ namespace, name: claim }),
      }),
      context: () => ({
        program,
        api,
        hostEnv: inheritedEnv(env),
        userEnv: userEnv(env, availableParallelism()),
        network: { folder: networkFolder(folder), ports: addresses.ports },
        compileCache: join(folder, 'compiled'),
        config,
        podIp,
        hostIp,
        allocatable: capacityOf(),
      }),
      imageError: (container) =>
        program.images(container.image ?? '') || runsUserProgram(container, program)
          ? undefined
          : unsupportedImage(program.name),
      locate: (at) => this.locate(at),
      releasePorts: (container) => this.#network.forget(podIp, container),
      start: async (command, onOutput) => {
        objects.sync();
        return processes.start(command, onOutput);
      },
      recordEvent: (about, fields) => this.#events.record(kinds.pods, about, fields),
      writeStatus: (change) =>
        this.#retries.run(`status of pod ${uid}`, () =>
          objects.amend(kinds.pods, { namespace, name }, (now) =>
            isSame(now) ? { ...now, status: change(now as Pod) } : undefined,
          ),
        ),
      configChange: (signal, again) => this.#config.changed(namespace, signal, again),
    });
  }
}

const networkFolder = (folder: string): string => join(folder, 'network');

const unsupportedImage = (program: string): string =>
  `the embedded cluster can only run images of ${program}; a kind cluster runs any image`;
