/** Runs one pod: volumes, init containers, containers, and shutdown. */

import { join } from 'node:path';
import { aborted, errorMessage, pause } from '../../../lib/base/index.ts';
import type { Dependencies } from '../../dependencies.ts';
import {
  type Container as ContainerSpec,
  graceMsOf,
  isSidecar,
  type Pod,
  type PodStatus,
  type Volume,
  type VolumeMount,
} from '../../pod.ts';
import type { EventFields } from '../events.ts';
import type { Endpoint } from '../network/files.ts';
import { VolumeError } from '../volumes/content.ts';
import { makeRoot } from '../volumes/root.ts';
import {
  SERVICE_ACCOUNT_PATH,
  SERVICE_ACCOUNT_VOLUME,
  serviceAccountVolume,
  type Volumes,
} from '../volumes/volumes.ts';
import { type CommandContext, commandOf, probeCommand } from './command.ts';
import type { ProbeTarget } from './probe.ts';
import { ContainerRunner } from './run-container.ts';
import { statusOf } from './status.ts';

/** What the kubelet provides for running a pod. */
export interface PodRunnerOptions extends Dependencies {
  readonly folder: string;
  readonly podIp: string;
  readonly hostIp: string;
  readonly volumes: Volumes;
  /** Settings for the commands of all containers. */
  readonly context: () => Omit<CommandContext, 'pod' | 'root' | 'mounts'>;
  readonly imageError: (container: ContainerSpec) => string | undefined;
  readonly locate: (at: Endpoint) => Endpoint;
  readonly releasePorts: (container: string) => void;
  readonly start: ProbeTarget['start'];
  readonly recordEvent: (pod: Pod, fields: EventFields) => void;
  readonly writeStatus: (change: (pod: Pod) => PodStatus) => void;
  /**
   * Resolves when a ConfigMap, Secret or claim of the namespace has changed or the signal is aborted; with `again`,
   * also after a while.
   */
  readonly configChange: (signal: AbortSignal, again: boolean) => Promise<void>;
}

/** Minimum time for sidecars to stop, even if the grace period is over. */
const MIN_SIDECAR_GRACE_MS = 2000;

export class PodRunner {
  readonly #options: PodRunnerOptions;
  readonly #stop = new AbortController();
  readonly #init: readonly ContainerRunner[];
  readonly #main: readonly ContainerRunner[];
  #pod: Pod;
  #isTerminal = false;
  #isStatusFrozen = false;
  #isPending = false;
  #isMounted = false;
  readonly #timers: (() => void)[] = [];
  /** End of the grace period, Unix ms. */
  #deadline = Number.POSITIVE_INFINITY;

  constructor(pod: Pod, options: PodRunnerOptions) {
    this.#pod = pod;
    this.#options = options;
    const { initContainers = [], containers, restartPolicy = 'Always' } = pod.spec;
    const forInit = restartPolicy === 'Never' ? 'Never' : 'OnFailure';
    this.#init = initContainers.map((spec) => this.#container(spec, true, isSidecar(spec) ? 'Always' : forInit));
    this.#main = containers.map((spec) => this.#container(spec, false, restartPolicy));
  }

  get containers(): readonly ContainerRunner[] {
    return [...this.#init, ...this.#main];
  }

  /** Updates the pod object: labels and annotations may change. */
  update(pod: Pod): void {
    this.#pod = pod;
    if (this.#isMounted) this.#refresh();
  }

  /** Updates mounted files after changes of ConfigMaps or Secrets. */
  #refresh(): void {
    try {
      this.#options.volumes.setUp(this.#pod, this.#volumes());
    } catch (error) {
      // Keep the mounted files as they are.
      if (!(error instanceof VolumeError)) this.#options.log.warn({ err: error }, 'could not update mounted files');
    }
  }

  /** Resolves when all its containers have terminated and will not restart. */
  async run(): Promise<void> {
    this.#report();
    const isDone = this.#main.every((container) => container.isDone);
    if (!isDone && (await this.#mount())) {
      const following = this.#followConfig();
      const sidecars: { readonly container: ContainerRunner; readonly ended: Promise<unknown> }[] = [];
      if (await this.#initialize(sidecars)) await Promise.all(this.#main.map((container) => container.run()));
      await this.#stopSidecars(sidecars);
      this.#stop.abort();
      await following;
    }
    for (const cancel of this.#timers) cancel();
    this.#isTerminal = true;
    this.#report();
  }

  /** Stops it within `ms`. A later call can only shorten the time. */
  stop(ms: number): void {
    const { clock } = this.#options;
    const deadline = clock.now() + ms;
    if (deadline >= this.#deadline) return;
    this.#deadline = deadline;
    this.#stop.abort();
    for (const container of this.#main) container.stop();
    for (const container of this.#init) if (!isSidecar(container.spec)) container.stop();
    const late = clock.after(ms, () => {
      for (const container of this.#main) container.kill();
      for (const container of this.#init) if (!isSidecar(container.spec)) container.kill();
    });
    const latest = clock.after(ms === 0 ? 0 : Math.max(ms, MIN_SIDECAR_GRACE_MS), () => {
      for (const container of this.#init) container.kill();
    });
    this.#timers.push(late, latest);
  }

  /** Stops updating its status. */
  freezeStatus(): void {
    this.#isStatusFrozen = true;
  }

  #volumes(): readonly Volume[] {
    const { volumes = [], automountServiceAccountToken: isWanted = true } = this.#pod.spec;
    return isWanted ? [...volumes, serviceAccountVolume] : volumes;
  }

  /** Waits for its volumes. False if it was stopped meanwhile. */
  async #mount(): Promise<boolean> {
    const { signal } = this.#stop;
    const { volumes, configChange, recordEvent } = this.#options;
    while (!signal.aborted) {
      try {
        volumes.setUp(this.#pod, this.#volumes());
        this.#isMounted = true;
        return true;
      } catch (error) {
        recordEvent(this.#pod, { type: 'Warning', reason: 'FailedMount', message: errorMessage(error) });
        await configChange(signal, true);
      }
    }
    return false;
  }

  async #followConfig(): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      await this.#options.configChange(signal, false);
      if (!signal.aborted) this.#refresh();
    }
  }

  /** Runs the init containers in order. Returns whether the main containers may start. */
  async #initialize(sidecars: { container: ContainerRunner; ended: Promise<unknown> }[]): Promise<boolean> {
    for (const container of this.#init) {
      if (this.#stop.signal.aborted) return false;
      const ended = container.run();
      if (isSidecar(container.spec)) {
        sidecars.push({ container, ended });
        await Promise.race([container.started, ended, aborted(this.#stop.signal)]);
      } else if ((await ended)?.exitCode !== 0) return false;
    }
    return !this.#stop.signal.aborted;
  }

  /** Stops the sidecars in reverse order. */
  async #stopSidecars(
    sidecars: readonly { readonly container: ContainerRunner; readonly ended: Promise<unknown> }[],
  ): Promise<void> {
    const { clock } = this.#options;
    for (const { container, ended } of sidecars.toReversed()) {
      container.stop();
      const done = new AbortController();
      const left = Math.min(this.#deadline - clock.now(), graceMsOf(this.#pod));
      const killing = pause(clock, Math.max(left, MIN_SIDECAR_GRACE_MS), done.signal).then(() => container.kill());
      await ended;
      done.abort();
      await killing;
    }
  }

  #container(spec: ContainerSpec, isInit: boolean, restartPolicy: 'Always' | 'OnFailure' | 'Never'): ContainerRunner {
    const { clock, random, log, folder, podIp, imageError, locate, start, releasePorts, recordEvent, configChange } =
      this.#options;
    const { name, namespace, uid } = this.#pod.metadata;
    const statuses = isInit ? this.#pod.status?.initContainerStatuses : this.#pod.status?.containerStatuses;
    const root = join(folder, 'roots', spec.name);
    const context = (): CommandContext => ({
      ...this.#options.context(),
      pod: this.#pod,
      root,
      mounts: this.#mounts(spec),
    });
    return new ContainerRunner(
      spec,
      {
        clock,
        random,
        log,
        isInit,
        restartPolicy,
        podText: `${name}_${namespace}(${uid})`,
        graceSeconds: graceMsOf(this.#pod) / 1000,
        imageError,
        prepare: () => {
          makeRoot(root, this.#mounts(spec), (volume) => this.#options.volumes.folderOf(volume));
          return commandOf(spec, context());
        },
        target: {
          container: spec,
          host: podIp,
          locate,
          start,
          prepare: (command) => probeCommand(command, spec, context()),
        },
        logFolder: logFolder(folder, spec.name),
        onChange: () => this.#report(),
        onEnd: () => releasePorts(spec.name),
        recordEvent: (fields) => recordEvent(this.#pod, fields),
        configChange: (signal) => configChange(signal, true),
      },
      statuses?.find((status) => status.name === spec.name),
      (this.#pod.spec.initContainers ?? []).length > 0 ? 'PodInitializing' : 'ContainerCreating',
    );
  }

  #mounts({ volumeMounts = [] }: ContainerSpec): readonly VolumeMount[] {
    const { automountServiceAccountToken: isWanted = true } = this.#pod.spec;
    const has = volumeMounts.some(({ mountPath }) => mountPath === SERVICE_ACCOUNT_PATH);
    return isWanted && !has
      ? [...volumeMounts, { name: SERVICE_ACCOUNT_VOLUME, mountPath: SERVICE_ACCOUNT_PATH, readOnly: true }]
      : volumeMounts;
  }

  /** Writes the status, once for several changes. */
  #report(): void {
    if (this.#isPending) return;
    this.#isPending = true;
    queueMicrotask(() => {
      this.#isPending = false;
      if (this.#isStatusFrozen) return;
      const { podIp, hostIp, clock, writeStatus } = this.#options;
      const view = {
        init: this.#init.map(({ status }) => status),
        main: this.#main.map(({ status }) => status),
        podIp,
        hostIp,
        isTerminal: this.#isTerminal,
        now: clock.now(),
      };
      writeStatus((pod) => statusOf(pod, view));
    });
  }
}

export const logFolder = (folder: string, container: string): string => join(folder, 'logs', container);
