/** Runs one container, with its probes and restarts. */

import { aborted, errorMessage, pause } from '../../../lib/base/index.ts';
import type { Dependencies } from '../../dependencies.ts';
import { timeText } from '../../json.ts';
import type { ContainerState, ContainerStatus, Probe, Container as Spec, Terminated } from '../../pod.ts';
import type { EventFields } from '../events.ts';
import { lastText } from '../logs/reader.ts';
import { LogWriter } from '../logs/writer.ts';
import { RestartBackoff } from './backoff.ts';
import { MissingConfigError } from './environment.ts';
import { type ProbeFailure, type ProbeTarget, probe } from './probe.ts';
import { runProbes } from './prober.ts';
import type { Command, ExitStatus, RunningProcess } from './process.ts';

export interface ContainerOptions extends Dependencies {
  readonly isInit: boolean;
  readonly restartPolicy: 'Always' | 'OnFailure' | 'Never';
  /** `name_namespace(uid)` of the pod, for messages. */
  readonly podText: string;
  readonly graceSeconds: number;
  /** Why the image of a container cannot run here, undefined if it can. */
  readonly imageError: (container: Spec) => string | undefined;
  /** Returns the command to run. @throws MissingConfigError */
  readonly prepare: () => Command;
  readonly target: ProbeTarget;
  readonly logFolder: string;
  /** Called when the status has changed. */
  readonly onChange: () => void;
  /** Called when a run has ended. */
  readonly onEnd: () => void;
  readonly recordEvent: (fields: EventFields) => void;
  /** Resolves when a ConfigMap or Secret has changed. */
  readonly configChange: (signal: AbortSignal) => Promise<void>;
}

const waiting = (reason: string, message?: string): ContainerState => ({
  waiting: { reason, ...(message === undefined ? {} : { message }) },
});

/** Length of the log excerpt in the message of a failed run, characters. */
const MAX_MESSAGE = 2048;
const IMAGE_RETRY_MS = 3000;

export class ContainerRunner {
  readonly spec: Spec;
  /** Whether it ended before this kubelet started and must not run again. */
  readonly isDone: boolean;
  readonly #options: ContainerOptions;
  readonly #backoff = new RestartBackoff();
  readonly #stop = new AbortController();
  /** Aborted when the grace period is over. */
  readonly #kill = new AbortController();
  readonly #started = Promise.withResolvers<void>();
  #status: ContainerStatus;
  #writer: LogWriter | undefined;

  /** @param before its status before this kubelet started */
  constructor(spec: Spec, options: ContainerOptions, before: ContainerStatus | undefined, firstReason: string) {
    this.spec = spec;
    this.#options = options;
    const { running, terminated } = before?.state ?? {};
    const last = running === undefined ? terminated : unknownTermination(running.startedAt, options.clock.now());
    const lastState: ContainerState = last === undefined ? (before?.lastState ?? {}) : { terminated: last };
    // Init containers run again when their pod is restarted.
    this.isDone = !options.isInit && last !== undefined && isFinal(options.restartPolicy, last);
    const ranBefore = lastState.terminated !== undefined && !this.isDone;
    this.#status = {
      name: spec.name,
      state: this.isDone ? lastState : waiting(firstReason),
      lastState: this.isDone ? {} : lastState,
      ready: false,
      started: false,
      restartCount: (before?.restartCount ?? 0) + (ranBefore ? 1 : 0),
      image: spec.image ?? '',
      imageID: '',
    };
  }

  get status(): ContainerStatus {
    return this.#status;
  }

  /** Resolves when its startup probe has succeeded for the first time. */
  get started(): Promise<void> {
    return this.#started.promise;
  }

  /** The log of the current or last run. */
  get writer(): LogWriter | undefined {
    return this.#writer;
  }

  /** Resolves when it has terminated and will not restart, with its last state; undefined if it never ran. */
  async run(): Promise<Terminated | undefined> {
    const { imageError, clock, restartPolicy } = this.#options;
    const stop = this.#stop.signal;
    if (this.isDone) return this.#status.state.terminated;
    const why = imageError(this.spec);
    if (why !== undefined) {
      await this.#failImagePull(why);
      return undefined;
    }
    while (!stop.aborted) {
      const command = await this.#prepared();
      if (command === undefined) break;
      const from = clock.now();
      const end = await this.#runOnce(command);
      if (stop.aborted || isFinal(restartPolicy, end)) return end;
      await this.#backOffRestart(this.#backoff.next(clock.now() - from));
      if (!stop.aborted) this.#set({ restartCount: this.#status.restartCount + 1 });
    }
    return this.#status.state.terminated ?? this.#status.lastState.terminated;
  }

  /** Stops the container gracefully. `run` resolves when it has terminated. */
  stop(): void {
    this.#stop.abort();
  }

  /** Kills the container. */
  kill(): void {
    this.#stop.abort();
    this.#kill.abort();
  }

  #set(change: Partial<ContainerStatus>): void {
    this.#status = { ...this.#status, ...change };
    this.#options.onChange();
  }

  #recordEvent(type: EventFields['type'], reason: string, message: string): void {
    this.#options.recordEvent({
      type,
      reason,
      message,
      container: { name: this.spec.name, isInit: this.#options.isInit },
    });
  }

  /** Reports an image that cannot run here. There is no retry, since the embedded cluster cannot pull images. */
  async #failImagePull(why: string): Promise<void> {
    const { image = '' } = this.spec;
    const { signal } = this.#stop;
    this.#recordEvent('Warning', 'Failed', `Failed to pull image "${image}": ${why}`);
    this.#recordEvent('Warning', 'Failed', 'Error: ErrImagePull');
    this.#set({ state: waiting('ErrImagePull', why) });
    await pause(this.#options.clock, IMAGE_RETRY_MS, signal);
    if (signal.aborted) return;
    this.#recordEvent('Normal', 'BackOff', `Back-off pulling image "${image}"`);
    this.#recordEvent('Warning', 'Failed', 'Error: ImagePullBackOff');
    this.#set({ state: waiting('ImagePullBackOff', `Back-off pulling image "${image}": ErrImagePull: ${why}`) });
    await aborted(signal);
  }

  /** Waits for missing ConfigMaps and Secrets. Undefined if it is stopped meanwhile. */
  async #prepared(): Promise<Command | undefined> {
    const { prepare, configChange } = this.#options;
    while (!this.#stop.signal.aborted) {
      try {
        return prepare();
      } catch (error) {
        const { message } = error as Error;
        const reason = error instanceof MissingConfigError ? 'CreateContainerConfigError' : 'CreateContainerError';
        this.#recordEvent('Warning', 'Failed', `Error: ${message}`);
        this.#set({ state: waiting(reason, message) });
        await configChange(this.#stop.signal);
      }
    }
    return undefined;
  }

  async #runOnce(command: Command): Promise<Terminated> {
    const { clock, log, logFolder, target, onEnd } = this.#options;
    const { name, image } = this.spec;
    const startedAt = timeText(clock.now());
    const { restartCount } = this.#status;
    const writer = new LogWriter(logFolder, restartCount, { clock, log });
    this.#writer = writer;
    this.#recordEvent('Normal', 'Pulled', `Container image "${image}" already present on machine`);
    let running: RunningProcess;
    try {
      running = await target.start(command, (stream, bytes) => writer.write(stream, bytes));
    } catch (error) {
      writer.end();
      const message = `failed to start container "${name}": ${errorMessage(error)}`;
      this.#recordEvent('Warning', 'Failed', `Error: ${message}`);
      return this.#ended({ exitCode: 128 }, { startedAt, reason: 'StartError', message });
    }
    this.#recordEvent('Normal', 'Created', `Created container: ${name}`);
    this.#recordEvent('Normal', 'Started', `Started container ${name}`);
    this.#set({
      state: { running: { startedAt } },
      containerID: `embedded://${running.pid}`,
      imageID: `embedded://${image}`,
    });
    const over = new AbortController();
    const ending = this.#stopOnRequest(running, over.signal);
    const watching = this.#runProbes(running, over.signal);
    const end = await running.ended;
    over.abort();
    writer.end();
    onEnd();
    await Promise.all([ending, watching]);
    const text =
      this.spec.terminationMessagePolicy === 'FallbackToLogsOnError' && end.exitCode !== 0
        ? lastText(logFolder, restartCount, MAX_MESSAGE)
        : '';
    return this.#ended(end, { startedAt, ...(text === '' ? {} : { message: text }) });
  }

  #ended(
    end: ExitStatus,
    more: { readonly startedAt: string; readonly reason?: string; readonly message?: string },
  ): Terminated {
    const reason = end.exitCode === 0 ? 'Completed' : 'Error';
    const { containerID } = this.#status;
    const finishedAt = timeText(this.#options.clock.now());
    const terminated = { reason, ...end, ...more, finishedAt, ...(containerID === undefined ? {} : { containerID }) };
    this.#set({ state: { terminated }, lastState: {}, ready: false, started: false });
    return terminated;
  }

  async #backOffRestart(ms: number): Promise<void> {
    const { podText, clock } = this.#options;
    const last = this.#status.state;
    if (ms > 0) {
      const { name } = this.spec;
      this.#recordEvent('Warning', 'BackOff', `Back-off restarting failed container ${name} in pod ${podText}`);
      const message = `back-off ${goDuration(ms)} restarting failed container=${name} pod=${podText}`;
      this.#set({ state: waiting('CrashLoopBackOff', message), lastState: last });
      await pause(clock, ms, this.#stop.signal);
    } else this.#set({ lastState: last });
  }

  /** Runs the probes of one run. */
  async #runProbes(running: RunningProcess, over: AbortSignal): Promise<void> {
    const { clock, target, graceSeconds } = this.#options;
    const { name } = this.spec;
    const runProbe = (settings: Probe): Promise<ProbeFailure> => probe(settings, target, over);
    await runProbes(
      this.spec,
      {
        clock,
        runProbe,
        onStarted: () => {
          this.#set({ started: true });
          this.#started.resolve();
        },
        onReady: (ready) => {
          if (ready !== this.#status.ready) this.#set({ ready });
        },
        onFailure: (kind, failure) => this.#recordEvent('Warning', 'Unhealthy', `${kind} probe failed: ${failure}`),
        onUnhealthy: (kind) => {
          this.#recordEvent('Normal', 'Killing', `Container ${name} failed ${kind} probe, will be restarted`);
          void this.#terminate(running, graceSeconds * 1000, over);
        },
      },
      over,
    );
  }

  async #stopOnRequest(running: RunningProcess, over: AbortSignal): Promise<void> {
    await aborted(AbortSignal.any([this.#stop.signal, over]));
    if (over.aborted) return;
    this.#recordEvent('Normal', 'Killing', `Stopping container ${this.spec.name}`);
    await this.#terminate(running, undefined, over);
  }

  /** Sends SIGTERM to the process, and SIGKILL after `ms`, or when `kill` is called. */
  async #terminate(running: RunningProcess, ms: number | undefined, over: AbortSignal): Promise<void> {
    const limit = AbortSignal.any([over, this.#kill.signal]);
    await this.#runPreStopHook(limit);
    if (!limit.aborted) running.kill('SIGTERM');
    if (ms === undefined) await aborted(limit);
    else await pause(this.#options.clock, ms, limit);
    if (!over.aborted) running.kill('SIGKILL');
  }

  async #runPreStopHook(limit: AbortSignal): Promise<void> {
    const { preStop } = this.spec.lifecycle ?? {};
    const { clock, target, graceSeconds } = this.#options;
    if (preStop?.sleep !== undefined) await pause(clock, preStop.sleep.seconds * 1000, limit);
    if (preStop?.exec === undefined) return;
    const failure = await probe({ exec: preStop.exec, timeoutSeconds: graceSeconds }, target, limit);
    if (failure !== undefined) this.#recordEvent('Warning', 'FailedPreStopHook', `PreStopHook failed: ${failure}`);
  }
}

/** Whether a container with this exit code is not restarted. */
const isFinal = (restartPolicy: ContainerOptions['restartPolicy'], { exitCode }: ExitStatus): boolean =>
  restartPolicy === 'Never' || (restartPolicy === 'OnFailure' && exitCode === 0);

/** The state of a run that ended while no kubelet was running. */
const unknownTermination = (startedAt: string, now: number): Terminated => ({
  exitCode: 137,
  reason: 'ContainerStatusUnknown',
  message: 'The cluster was stopped while the container ran.',
  startedAt,
  finishedAt: timeText(now),
});

/** `10s`, `1m20s`, `5m0s`, as Go writes it. */
function goDuration(ms: number): string {
  const seconds = Math.round(ms / 1000);
  return seconds < 60 ? `${seconds}s` : `${Math.floor(seconds / 60)}m${seconds % 60}s`;
}
