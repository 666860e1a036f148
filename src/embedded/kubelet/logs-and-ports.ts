/** Gives the API server access to the logs and ports of running pods. */
import { existsSync } from 'node:fs';
import { connect } from 'node:net';
import type { Clock } from '../dependencies.ts';
import type { Objects } from '../objects.ts';
import type { Pod } from '../pod.ts';
import type { Pods } from '../pod-access.ts';
import { badRequest, unavailable } from '../status-error.ts';
import type { Kinds } from './kinds.ts';
import type { Kubelet } from './kubelet.ts';
import { readLog } from './logs/reader.ts';
import { logFile } from './logs/writer.ts';
import { dialErrorText } from './pod/probe.ts';
import { logFolder } from './pod/run-pod.ts';

const CONNECT_MS = 10_000;

export interface PodsOptions {
  readonly objects: Objects;
  readonly kinds: Kinds;
  readonly clock: Clock;
  readonly kubelet: Kubelet;
}

export function podsOf({ objects, kinds, clock, kubelet }: PodsOptions): Pods {
  return {
    async logs(ref, options, signal) {
      const pod = objects.get(kinds.pods, ref) as Pod;
      const { uid = '' } = pod.metadata;
      const name = containerOf(pod, options.container);
      const running = kubelet.runnerOf(uid)?.containers.find(({ spec }) => spec.name === name);
      const folder = logFolder(kubelet.folderOf(uid), name);
      const statuses = [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])];
      const status = running?.status ?? statuses.find((one) => one.name === name);
      const present = status?.restartCount ?? 0;
      // Until the next run starts, the run that ended is the current one.
      const last = existsSync(logFile(folder, present)) ? present : present - 1;
      const run = options.previous === true ? last - 1 : last;
      if (!existsSync(logFile(folder, run))) {
        if (options.previous === true) {
          throw badRequest(`previous terminated container "${name}" in pod "${ref.name}" not found`);
        }
        const why = status?.state.waiting?.reason ?? 'ContainerCreating';
        throw badRequest(`container "${name}" in pod "${ref.name}" is waiting to start: ${why}`);
      }
      const writer = run === last ? running?.writer : undefined;
      return readLog({ folder, run, writer, now: clock.now() }, options, signal);
    },

    async open(ref, port) {
      const pod = objects.get(kinds.pods, ref) as Pod;
      const host = pod.status?.podIP;
      if (host === undefined || kubelet.runnerOf(pod.metadata.uid ?? '') === undefined) {
        throw unavailable(`pod "${ref.name}" is not running, so it has no ports`);
      }
      const at = { host, port };
      return new Promise((resolve, reject) => {
        const socket = connect({ ...kubelet.locate(at), noDelay: true, timeout: CONNECT_MS });
        const refuse = (why: string): void => {
          socket.destroy();
          reject(unavailable(`error trying to reach service: ${why}`));
        };
        const failed = (error: Error): void => refuse(dialErrorText(error, at));
        const late = (): void => refuse(`dial tcp ${host}:${port}: i/o timeout`);
        socket.once('error', failed);
        socket.once('timeout', late);
        socket.once('connect', () => {
          socket.off('error', failed);
          socket.off('timeout', late);
          socket.setTimeout(0);
          resolve(socket);
        });
      });
    },
  };
}

/** Finds the requested container. @throws StatusError if a name is needed, or the pod has no such container */
function containerOf({ metadata, spec }: Pod, wanted: string | undefined): string {
  const { containers, initContainers = [] } = spec;
  const names = (of: typeof containers): string => of.map(({ name }) => name).join(' ');
  const [first] = containers;
  if (wanted === undefined || wanted === '') {
    if (containers.length === 1 && first !== undefined) return first.name;
    const inits = initContainers.length === 0 ? '' : ` or one of the init containers: [${names(initContainers)}]`;
    throw badRequest(
      `a container name must be specified for pod ${metadata.name}, choose one of: [${names(containers)}]${inits}`,
    );
  }
  if ([...initContainers, ...containers].some(({ name }) => name === wanted)) return wanted;
  throw badRequest(`container ${wanted} is not valid for pod ${metadata.name}`);
}
