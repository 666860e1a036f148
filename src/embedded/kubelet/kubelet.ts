/** Runs all pods of the cluster: binds them to the node, starts them, and cleans up after deletion. */
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { KubeObject, Ref } from '../json.ts';
import type { Change } from '../objects.ts';
import { isOver, type Pod } from '../pod.ts';
import { Refusal } from '../refusal.ts';
import { Retries } from '../retries.ts';
import { Events } from './events.ts';
import type { Kinds } from './kinds.ts';
import type { Addresses } from './network/addresses.ts';
import { type Endpoint, NetworkFiles } from './network/files.ts';
import { Directory } from './network/services.ts';
import { capacityOf } from './node.ts';
import type { ApiAccess, KubeletOptions } from './options.ts';
import { machineEnv } from './pod/machine-env.ts';
import { PodRunner } from './pod/run-pod.ts';
import type { Processes } from './processes.ts';
import { Scheduler } from './scheduler.ts';
import { Claims } from './volumes/claims.ts';
import { Volumes } from './volumes/volumes.ts';
import { ConfigReader } from './watch-config.ts';

export interface KubeletParts extends KubeletOptions {
  readonly kinds: Kinds;
  readonly addresses: Addresses;
  readonly processes: Processes;
  readonly nodeName: string;
}

const kubernetesPort = 443;
const usualGraceSeconds = 30;

interface Place {
  readonly runner: PodRunner;
  readonly podIp: string;
  readonly ended: Promise<void>;
}

export class Kubelet {
  readonly #parts: KubeletParts;
  readonly #network: NetworkFiles;
  readonly #directory: Directory;
  readonly #config: ConfigReader;
  readonly #events: Events;
  readonly #claims: Claims;
  readonly #scheduler: Scheduler;
  readonly #retries: Retries;
  readonly #places = new Map<string, Place>();
  readonly #ends: (() => void)[] = [];
  #api: ApiAccess | undefined;
  #isNewsDue = false;
  #isClosing = false;

  constructor(parts: KubeletParts) {
    const { objects, kinds, folder, clock, nodeName } = parts;
    this.#parts = parts;
    this.#retries = new Retries(parts);
    this.#network = new NetworkFiles(networkFolder(folder));
    this.#directory = new Directory(this.#network);
    this.#config = new ConfigReader(objects, kinds, clock);
    this.#events = new Events({ ...parts, events: kinds.events });
    this.#claims = new Claims({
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
    return this.#network.locate(at, this.#parts.addresses.ports);
  }

  /** Folder with a pod's logs, volumes and container folders. */
  folderOf(uid: string): string {
    return join(this.#parts.folder, 'pods', uid);
  }

  runnerOf(uid: string): PodRunner | undefined {
    return this.#places.get(uid)?.runner;
  }

  async start(): Promise<void> {
    const { objects, kinds, folder, api } = this.#parts;
    this.#network.clear();
    this.#removeOldFolders(join(folder, 'pods'));
    this.#claims.start();
    this.#ends.push(() => this.#claims.close(), this.#config.start());
    // Handle the change after all other listeners have seen it.
    const pods = objects.follow(kinds.pods, (change) => queueMicrotask(() => this.#see(change)));
    const others = [kinds.services, kinds.nodes, kinds.claims].map((kind) =>
      objects.follow(kind, () => this.#newsDue()),
    );
    this.#ends.push(pods, ...others);
    void api.then((access) => this.#reach(access));
  }

  /** Stops all pods within their grace periods. They run again when the cluster is restarted. */
  async close(): Promise<void> {
    this.#isClosing = true;
    const ending = [...this.#places].map(async ([uid, { runner, ended }]) => {
      runner.silence();
      runner.stop(this.#graceMs(this.#podOf(uid)));
      await ended;
    });
    await Promise.all(ending);
    for (const end of this.#ends) end();
    this.#retries.end();
    this.#parts.addresses.close();
    this.#parts.processes.close();
  }

  /** Called when the API server is ready, so that pods can start. */
  #reach(access: ApiAccess): void {
    const { objects, kinds, addresses } = this.#parts;
    this.#api = access;
    const host = addresses.host;
    this.#retries.run('address of the API server', () => {
      this.#network.publish('kubernetes.default', [host]);
      this.#network.route({ host, port: kubernetesPort }, access, 'kubernetes');
    });
    for (const pod of objects.list(kinds.pods).items) this.#see({ type: 'applied', object: pod });
  }

  #see({ type, object }: Change): void {
    const pod = object as Pod;
    const { uid = '', deletionTimestamp, deletionGracePeriodSeconds = 0 } = pod.metadata;
    this.#newsDue();
    const place = this.#places.get(uid);
    if (type === 'deleted') {
      place?.runner.silence();
      place?.runner.stop(0);
      if (place === undefined) this.#forget(pod);
      return;
    }
    if (place !== undefined) {
      place.runner.update(pod);
      if (deletionTimestamp !== undefined) place.runner.stop(deletionGracePeriodSeconds * 1000);
      return;
    }
    const isMine = pod.spec.nodeName === this.#parts.nodeName;
    if (!isMine || this.#api === undefined || this.#isClosing) return;
    if (deletionTimestamp !== undefined) this.#remove(pod);
    else if (!isOver(pod)) this.#start(pod, this.#api);
  }

  #start(pod: Pod, api: ApiAccess): void {
    const { uid = '' } = pod.metadata;
    const podIp = this.#parts.addresses.take();
    const runner = this.#runner(pod, podIp, api);
    const ended = runner.run().then(
      () => this.#ended(pod, podIp),
      (error: unknown) => this.#parts.log.error({ err: error, pod: pod.metadata.name }, 'a pod could not be run'),
    );
    this.#places.set(uid, { runner, podIp, ended });
  }

  /** Called when all containers of a pod have ended. */
  async #ended(pod: Pod, podIp: string): Promise<void> {
    // Write its last status before removing it.
    await new Promise((resolve) => queueMicrotask(() => resolve(undefined)));
    const { uid = '' } = pod.metadata;
    this.#places.delete(uid);
    this.#network.forget(podIp);
    this.#parts.addresses.giveBack(podIp);
    if (this.#isClosing) return;
    const now = this.#podOf(uid);
    if (now === undefined) this.#forget(pod);
    else if (now.metadata.deletionTimestamp !== undefined) this.#remove(now);
    this.#releaseClaims(pod);
    this.#newsDue();
  }

  #remove(pod: Pod): void {
    const { uid = '', name, namespace = '' } = pod.metadata;
    const { objects, kinds } = this.#parts;
    this.#retries.run(`removal of pod ${uid}`, () => {
      try {
        objects.delete(kinds.pods, { namespace, name }, { gracePeriodSeconds: 0, preconditions: { uid } });
      } catch (error) {
        // It has been removed meanwhile.
        if (!(error instanceof Refusal && error.code < 500)) throw error;
      }
    });
  }

  /** Deletes everything stored for a pod after the object is gone. */
  #forget(pod: Pod): void {
    const { uid = '' } = pod.metadata;
    if (uid === '') return;
    rmSync(this.folderOf(uid), { recursive: true, force: true });
    this.#events.forget(uid);
    this.#releaseClaims(pod);
  }

  #releaseClaims({ metadata: { namespace = '' }, spec: { volumes = [] } }: Pod): void {
    for (const { persistentVolumeClaim: claim } of volumes) {
      if (claim !== undefined) this.#claims.look({ namespace, name: claim.claimName });
    }
  }

  #uses({ namespace, name }: Ref): boolean {
    return this.#parts.objects.list(this.#parts.kinds.pods, { namespace }).items.some((object) => {
      const pod = object as Pod;
      const isNamed = pod.spec.volumes?.some(({ persistentVolumeClaim: claim }) => claim?.claimName === name) === true;
      return isNamed && (this.#places.has(pod.metadata.uid ?? '') || !isOver(pod));
    });
  }

  #podOf(uid: string): Pod | undefined {
    return this.#parts.objects.list(this.#parts.kinds.pods).items.find(({ metadata }) => metadata.uid === uid) as
      | Pod
      | undefined;
  }

  #graceMs(pod: Pod | undefined): number {
    return (pod?.spec.terminationGracePeriodSeconds ?? usualGraceSeconds) * 1000;
  }

  /** Schedules one update of bindings and service names for all changes of this moment. */
  #newsDue(): void {
    if (this.#isNewsDue || this.#isClosing) return;
    this.#isNewsDue = true;
    queueMicrotask(() => {
      this.#isNewsDue = false;
      const { objects, kinds } = this.#parts;
      this.#retries.run('bindings of pods', () => this.#scheduler.placeAll());
      this.#retries.run('names of services', () =>
        this.#directory.update(objects.list(kinds.services).items, objects.list(kinds.pods).items as readonly Pod[]),
      );
    });
  }

  #removeOldFolders(folder: string): void {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const known = new Set(this.#parts.objects.list(this.#parts.kinds.pods).items.map(({ metadata }) => metadata.uid));
    for (const uid of readdirSync(folder)) {
      if (!known.has(uid)) rmSync(join(folder, uid), { recursive: true, force: true });
    }
  }

  #runner(pod: Pod, podIp: string, api: ApiAccess): PodRunner {
    const { objects, kinds, folder, program, env, addresses, processes } = this.#parts;
    const { name, namespace = '', uid = '' } = pod.metadata;
    const config = this.#config.of(namespace);
    const hostIp = addresses.host;
    const account = { namespace, name: pod.spec.serviceAccountName ?? 'default' };
    const podFolder = this.folderOf(uid);
    const isSame = (object: KubeObject): boolean => object.metadata.uid === uid;
    return new PodRunner(pod, {
      ...this.#parts,
      folder: podFolder,
      podIp,
      hostIp,
      volumes: new Volumes({
        folder: join(podFolder, 'volumes'),
        setting: () => ({ config, podIp, hostIp, ca: api.ca, token: () => api.token(account) }),
        claimFolder: (claim) => this.#claims.folderOf({ namespace, name: claim }),
      }),
      setting: () => ({
        program,
        api,
        machine: machineEnv(env),
        network: { folder: networkFolder(folder), ports: addresses.ports },
        compiled: join(folder, 'compiled'),
        config,
        podIp,
        hostIp,
        allocatable: capacityOf(),
      }),
      refusal: (image) => (program.images(image) ? undefined : otherImage(program.name)),
      locate: (at) => this.locate(at),
      forgetPorts: (container) => this.#network.forget(podIp, container),
      start: (command, onOutput) => processes.start(command, onOutput),
      tell: (about, said) => this.#events.tell(kinds.pods, about, said),
      write: (change) =>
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

const otherImage = (program: string): string =>
  `the embedded cluster can only run images of ${program}; a kind cluster runs any image`;
