/** Finds and follows the logs of training pods. A replaced pod has another name, so they are found by their labels. */
import { LABELS } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { compareNames } from '../../lib/base/index.ts';
import { Pod } from '../../lib/kube/index.ts';
import type { Io } from '../io.ts';
import { followLog, type Position } from './follow-log.ts';
import type { LogRequest } from './read-lines.ts';

const CONTAINER = 'code';
/** How often new pods are looked for. */
const POLL_MS = 1000;

/** The log of one container. */
export interface Log {
  /** Shown before its lines. */
  readonly name: string;
  readonly request: LogRequest;
}

/** Selects the training pods of these Models, and those of these validators. */
export interface TrainingChoice {
  readonly models: readonly string[];
  readonly validators: readonly string[];
  /** Selects their serving pods instead. */
  readonly areServing?: boolean;
}

export const keyOf = ({ request }: Log): string => `${request.pod}/${request.container}`;

/** The logs of the chosen pods, named `model/validator`. Until the code starts, that of the init container says why. */
export async function trainingLogs(
  { client, namespace }: Connection,
  { models, validators, areServing }: TrainingChoice,
  signal: AbortSignal,
): Promise<readonly Log[]> {
  if (models.length + validators.length === 0) return [];
  const selector = { labels: { 'app.kubernetes.io/name': `murmuration-${areServing ? 'serving' : 'training'}` } };
  const { items } = await client.list(Pod, { namespace, selector, signal });
  const ofValidator = areServing ? LABELS.servingFor : LABELS.trainingFor;
  return items
    .flatMap(({ metadata: { name: pod, labels = {} }, status }): Log[] => {
      const { [LABELS.trainingModel]: model = '', [ofValidator]: validator = '' } = labels;
      if (!models.includes(model) && !validators.includes(validator)) return [];
      const preparing = status?.initContainerStatuses?.find(
        ({ state, started }) => state?.terminated?.exitCode !== 0 && (started !== true || status.phase === 'Pending'),
      );
      return [{ name: `${model}/${validator}`, request: { namespace, pod, container: preparing?.name ?? CONTAINER } }];
    })
    .sort((a, b) => compareNames(a.name, b.name));
}

export interface FollowOptions {
  readonly find: () => Promise<readonly Log[]>;
  /** Where to continue a log. */
  readonly positionOf: (log: Log) => Position;
  readonly print: (log: Log, text: string) => void;
}

/** Follows the logs that `find` returns, as they come and go, until the signal is aborted. */
export async function followChanging(
  { transport }: Connection,
  { find, positionOf, print }: FollowOptions,
  { wait, signal }: Pick<Io, 'wait' | 'signal'>,
): Promise<void> {
  const followed = new Map<string, { readonly stop: AbortController; readonly ended: Promise<void> }>();
  const follow = async (log: Log, stop: AbortSignal): Promise<void> => {
    for await (const { text } of followLog(transport, log.request, positionOf(log), { wait, signal: stop })) {
      print(log, text);
    }
  };
  const keepOnly = async (logs: readonly Log[]): Promise<void> => {
    for (const [key, { stop, ended }] of followed) {
      if (logs.some((log) => keyOf(log) === key)) continue;
      stop.abort();
      await ended;
      followed.delete(key);
    }
  };
  while (!signal.aborted) {
    // While the API server does not answer, the known logs are tried again, as those of validators are.
    const logs = await find().catch(() => undefined);
    if (logs !== undefined) await keepOnly(logs);
    for (const log of logs ?? []) {
      if (followed.has(keyOf(log))) continue;
      const stop = new AbortController();
      followed.set(keyOf(log), { stop, ended: follow(log, stop.signal) });
    }
    await wait(POLL_MS, signal).catch(() => undefined);
  }
  await keepOnly([]);
}
