/** Runs one pod: volumes, init containers, containers, and shutdown. */

import { join } from 'node:path';
import { errorMessage } from '../../../base/index.ts';
import type { Dependencies } from '../../dependencies.ts';
import {
  type Container as ContainerSpec,
  isSidecar,
  type Mount,
  type Pod,
  type PodStatus,
  type Volume,
} from '../../pod.ts';
import type { Said } from '../events.ts';
import type { Endpoint } from '../network/files.ts';
import { VolumeProblem } from '../volumes/content.ts';
import { makeRoot } from '../volumes/root.ts';
import { accountFiles, accountPath, accountVolume, type Volumes } from '../volumes/volumes.ts';
import { aborted, pause } from '../wait.ts';
import { type CommandSetting, commandOf, probeCommand } from './command.ts';
import type { ProbeTarget } from './probe.ts';
import { Container } from './run-container.ts';
import { statusOf } from './status.ts';

/** What the kubelet provides for running a pod. */
export interface RunnerOptions extends Dependencies {
  readonly folder: string;
  readonly podIp: string;
  readonly hostIp: string;
  readonly volumes: Volumes;
  /** Settings for the commands of all containers. */
  readonly setting: () => Omit<CommandSetting, 'pod' | 'root' | 'mounts'>;
  readonly refusal: (image: string) => string | undefined;
  readonly locate: (at: Endpoint) => Endpoint;
  readonly forgetPorts: (container: string) => void;
  readonly start: ProbeTarget['start'];
  readonly tell: (pod: Pod, said: Said) => void;
  readonly write: (change: (pod: Pod) => PodStatus) => void;
  /**
   * Resolves when a ConfigMap, Secret or claim of the namespace has changed or the signal is aborted; with `again`,
   * also after a while.
   */
  readonly configChange: (signal: AbortSignal, again: boolean) => Promise<void>;
}

/** Shortest time for sidecars to end, ms, even if the grace period is used up. */
const SIDECAR_MS = 2000;

export class PodRunner {
  readonly #options: RunnerOptions;
  readonly #stop = new AbortController();
  readonly #init: readonly Container[];
  readonly #main: readonly Container[];
  #pod: Pod;
  #isOver = false;
  #isQuiet = false;
  #isPending = false;
  #isMounted = false;
  readonly #timers: (() => void)[] = [];
  /** Time by which it has to have ended, ms. */
  #deadline = Number.POSITIVE_INFINITY;

  constructor(pod: Pod, options: RunnerOptions) {
    this.#pod = pod;
    this.#options = options;
    const { initContainers = [], containers, restartPolicy = 'Always' } = pod.spec;
    const forInit = restartPolicy === 'Never' ? 'Never' : 'OnFailure';
    this.#init = initContainers.map((spec) => this.#container(spec, true, isSidecar(spec) ? 'Always' : forInit));
    this.#main = containers.map((spec) => this.#container(spec, false, restartPolicy));
  }

  get containers(): readonly Container[] {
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
      this.#options.volumes.make(this.#pod, this.#volumes());
    } catch (error) {
      // Keep the mounted files as they are.
      if (!(error instanceof VolumeProblem)) this.#options.log.warn({ err: error }, 'could not update mounted files');
    }
  }

  /** Resolves when all its containers have ended for good. */
  async run(): Promise<void> {
    this.#report();
    const isDone = this.#main.every((container) => container.isDone);
    if (!isDone && (await this.#mount())) {
      const following = this.#followConfig();
      const sidecars: { readonly container: Container; readonly ended: Promise<unknown> }[] = [];
      if (await this.#initialize(sidecars)) await Promise.all(this.#main.map((container) => container.run()));
      await this.#endSidecars(sidecars);
      this.#stop.abort();
      await following;
    }
    for (const cancel of this.#timers) cancel();
    this.#isOver = true;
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
    const latest = clock.after(ms === 0 ? 0 : Math.max(ms, SIDECAR_MS), () => {
      for (const container of this.#init) container.kill();
    });
    this.#timers.push(late, latest);
  }

  /** Stops updating its status. */
  silence(): void {
    this.#isQuiet = true;
  }

  #volumes(): readonly Volume[] {
    const { volumes = [], automountServiceAccountToken: isWanted = true } = this.#pod.spec;
    return isWanted ? [...volumes, accountFiles] : volumes;
  }

  /** Waits for its volumes. False if it was stopped meanwhile. */
  async #mount(): Promise<boolean> {
    const { signal } = this.#stop;
    const { volumes, configChange, tell } = this.#options;
    while (!signal.aborted) {
      try {
        volumes.make(this.#pod, this.#volumes());
        this.#isMounted = true;
        return true;
      } catch (error) {
        tell(this.#pod, { type: 'Warning', reason: 'FailedMount', message: errorMessage(error) });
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
  async #initialize(sidecars: { container: Container; ended: Promise<unknown> }[]): Promise<boolean> {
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
  async #endSidecars(
    sidecars: readonly { readonly container: Container; readonly ended: Promise<unknown> }[],
  ): Promise<void> {
    const { clock } = this.#options;
    for (const { container, ended } of sidecars.toReversed()) {
      container.stop();
      const done = new AbortController();
      const left = Math.min(this.#deadline - clock.now(), this.#graceMs());
      const killing = pause(clock, Math.max(left, SIDECAR_MS), done.signal).then(() => container.kill());
      await ended;
      done.abort();
      await killing;
    }
  }

  #graceMs(): number {
    return (this.#pod.spec.terminationGracePeriodSeconds ?? 30) * 1000;
  }

  #container(spec: ContainerSpec, isInit: boolean, restarts: 'Always' | 'OnFailure' | 'Never'): Container {
    const { clock, random, log, folder, podIp, refusal, locate, start, forgetPorts, tell, configChange } =
      this.#options;
    const { name, namespace, uid } = this.#pod.metadata;
    const statuses = isInit ? this.#pod.status?.initContainerStatuses : this.#pod.status?.containerStatuses;
    const root = join(folder, 'roots', spec.name);
    const setting = (): CommandSetting => ({
      ...this.#options.setting(),
      pod: this.#pod,
      root,
      mounts: this.#mounts(spec),
    });
    return new Container(
      spec,
      {
        clock,
        random,
        log,
        isInit,
        restarts,
        podText: `${name}_${namespace}(${uid})`,
        graceSeconds: this.#graceMs() / 1000,
        refusal,
        prepare: () => {
          makeRoot(root, this.#mounts(spec), (volume) => this.#options.volumes.folderOf(volume));
          return commandOf(spec, setting());
        },
        target: {
          container: spec,
          host: podIp,
          locate,
          start,
          prepare: (command) => probeCommand(command, spec, setting()),
        },
        logFolder: logFolder(folder, spec.name),
        onChange: () => this.#report(),
        onEnd: () => forgetPorts(spec.name),
        tell: (said) => tell(this.#pod, said),
        configChange: (signal) => configChange(signal, true),
      },
      statuses?.find((status) => status.name === spec.name),
      (this.#pod.spec.initContainers ?? []).length > 0 ? 'PodInitializing' : 'ContainerCreating',
    );
  }

  #mounts({ volumeMounts = [] }: ContainerSpec): readonly Mount[] {
    const { automountServiceAccountToken: isWanted = true } = this.#pod.spec;
    const has = volumeMounts.some(({ mountPath }) => mountPath === accountPath);
    return isWanted && !has
      ? [...volumeMounts, { name: accountVolume, mountPath: accountPath, readOnly: true }]
      : volumeMounts;
  }

  /** Writes the status, once for several changes. */
  #report(): void {
    if (this.#isPending) return;
    this.#isPending = true;
    queueMicrotask(() => {
      this.#isPending = false;
      if (this.#isQuiet) return;
      const { podIp, hostIp, clock, write } = this.#options;
      const view = {
        init: this.#init.map(({ status }) => status),
        main: this.#main.map(({ status }) => status),
        podIp,
        hostIp,
        isOver: this.#isOver,
        now: clock.now(),
      };
      write((pod) => statusOf(pod, view));
    });
  }
}

export const logFolder = (folder: string, container: string): string => join(folder, 'logs', container);
