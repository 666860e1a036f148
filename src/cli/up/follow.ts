/** Shows the fleet while it learns: a live table on a terminal, else one line every 10 s. */

import type { Problem } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { toCommandError } from '../../client/cluster/connection.ts';
import { listFleets, listNetworks } from '../../client/cluster/list.ts';
import { type CommandError, failed, reasonOf, timedOut } from '../../client/errors.ts';
import { duration } from '../../client/numbers.ts';
import { cut } from '../../lib/base/index.ts';
import {
  ConnectionFailed,
  DeadlineExceeded,
  InternalError,
  ServerTimeout,
  ServiceUnavailable,
  TooManyRequests,
} from '../../lib/kube/index.ts';
import { type FleetState, fleetState } from '../fleet/state.ts';
import type { Io } from '../io.ts';
import { fleetLineText, fleetText, problemsText } from '../render/fleet.ts';
import { LiveBlock } from '../render/live.ts';
import { ServingWatch } from '../versions/serving-watch.ts';
import { missingOf, stoppedShort } from './not-ready.ts';
import { ProgressWatch } from './progress-watch.ts';
import { rolloutsOf, unreadyPodsOf, unservedOf, type Wanted } from './unsettled.ts';

const POLL_MS = 1000;
const PROGRESS_INTERVAL_MS = 10_000;
/** After training has stopped, the last reports may still reach the target. */
const SETTLE_MS = 15_000;

/** The objects to wait for, and how long to wait without progress, in milliseconds. */
export interface FollowOptions extends Wanted {
  readonly timeout: number;
}

/**
 * Waits until all objects are ready and returns the last state.
 * @throws CommandError that lists what is not ready: timed out, or failed if training has stopped below the target
 */
export async function follow(connection: Connection, wanted: FollowOptions, io: Io): Promise<FleetState> {
  const startedAt = io.now();
  const show = io.err.isTTY === true ? onTerminal(io) : inLines(io);
  const watch = new ProgressWatch();
  const serving = new ServingWatch();
  let advancedAt = startedAt;
  let stoppedAt: number | undefined;
  for (;;) {
    const seen = await readState(connection, wanted, serving, io);
    const elapsed = io.now() - startedAt;
    if ('state' in seen) {
      const missing = [...missingOf(seen.state, wanted), ...seen.unsettled];
      if (watch.advances(seen.state, wanted.models)) advancedAt = io.now();
      const isStopped = stoppedShort(seen.state, wanted).length === missing.length;
      stoppedAt = isStopped ? (stoppedAt ?? io.now()) : undefined;
      const hasEnded = stoppedAt !== undefined && io.now() - stoppedAt >= SETTLE_MS;
      show(seen.state, seen.unsettled, missing.length === 0 || hasEnded);
      if (missing.length === 0) return seen.state;
      if (hasEnded) throw stoppedError(missing, stoppedShort(seen.state, wanted));
      if (io.now() - advancedAt >= wanted.timeout)
        throw timeoutError(missing, seen.state.problems, elapsed, connection.namespace);
    } else {
      if (io.now() - advancedAt >= wanted.timeout) throw seen.error;
      io.err.write(` · ${reasonOf(seen.error)} Trying again.\n`);
    }
    await io.wait(POLL_MS, io.signal);
  }
}

/** Reads the state. Errors of an API server that is temporarily unavailable are returned, all others thrown. */
async function readState(
  connection: Connection,
  wanted: Wanted,
  serving: ServingWatch,
  io: Io,
): Promise<{ readonly state: FleetState; readonly unsettled: readonly string[] } | { readonly error: unknown }> {
  const { client, namespace } = connection;
  try {
    const [listed, networks] = await Promise.all([
      listFleets(client, namespace, io.signal),
      listNetworks(client, namespace, io.signal),
    ]);
    const state = fleetState({ ...listed, networks }, client.serverTime(io.now()));
    // After a restart of the cluster, statuses say what was true before it.
    if (state.operatorAway !== undefined) return { state, unsettled: ['the operator has not updated the status yet'] };
    // Each question is asked only once those before it are settled, so that versions from before a rollout do not count as served.
    if (missingOf(state, wanted).length > 0) return { state, unsettled: [] };
    let unsettled = rolloutsOf(listed, wanted);
    if (unsettled.length === 0) unsettled = await unreadyPodsOf(connection, listed, wanted, io.signal);
    if (unsettled.length === 0) unsettled = unservedOf(listed, wanted, serving);
    return { state, unsettled };
  } catch (error) {
    io.signal.throwIfAborted();
    if (isTransient(error)) return { error: toCommandError(error, connection) };
    throw error;
  }
}

const transientErrors = [
  ConnectionFailed,
  DeadlineExceeded,
  ServiceUnavailable,
  ServerTimeout,
  TooManyRequests,
  InternalError,
];

/** Whether the API server may answer the next time. */
export const isTransient = (error: unknown): boolean => transientErrors.some((kind) => error instanceof kind);

type Show = (state: FleetState, unsettled: readonly string[], last: boolean) => void;

const waitingText = (unsettled: readonly string[]): string => `Waiting: ${unsettled.join('; ')}.`;

function onTerminal(io: Io): Show {
  const block = new LiveBlock(io.err);
  return (state, unsettled, last) => {
    const width = io.err.columns ?? 80;
    const lines = [...fleetText(state, width), ...(unsettled.length === 0 ? [] : [cut(waitingText(unsettled), width)])];
    if (last) block.finish(lines);
    else block.draw(lines);
  };
}

function inLines(io: Io): Show {
  let printedAt = Number.NEGATIVE_INFINITY;
  let known: readonly Problem[] = [];
  return (state, unsettled, last) => {
    const fresh = state.problems.filter((one) => !known.some((old) => sameProblem(old, one)));
    known = state.problems;
    for (const line of problemsText(fresh)) io.err.write(` ${line}\n`);
    if (last) io.err.write(`${fleetText(state, Number.POSITIVE_INFINITY).join('\n')}\n`);
    else if (io.now() - printedAt >= PROGRESS_INTERVAL_MS) {
      printedAt = io.now();
      io.err.write(` · ${unsettled.length === 0 ? fleetLineText(state) : waitingText(unsettled)}\n`);
    }
  };
}

/** Messages are not compared: the message of one problem may name another validator each time. */
const sameProblem = (a: Problem, b: Problem): boolean =>
  a.kind === b.kind && a.name === b.name && a.reason === b.reason;

const stoppedError = (missing: readonly string[], stopped: FleetState['models']): CommandError =>
  failed(
    `Training has ended below the target: ${missing.join('; ')}.`,
    'Everything keeps running, and the model can be used. Change learning.target, or ' +
      (stopped.some(({ budgetSpent }) => budgetSpent)
        ? 'create a new Model with more rows or a larger epsilon.'
        : `train on with a larger learning.${stopped.some(({ epochsCompleted }) => epochsCompleted) ? 'epochs' : 'earlyStopping.patience'}.`),
  );

function timeoutError(
  missing: readonly string[],
  problems: readonly Problem[],
  elapsed: number,
  namespace: string,
): CommandError {
  return timedOut(
    [`Not ready after ${duration(elapsed)}: ${missing.join('; ')}.`, ...problemsText(problems)].join('\n'),
    `Everything keeps running. To find the cause: kubectl describe vf,mdl -n ${namespace}; kubectl get events -n ${namespace}; murmur top -n ${namespace}. ` +
      'To wait longer: murmur up --timeout 30m',
  );
}
