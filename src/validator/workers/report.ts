import { MAX_REPORTED_WORKERS, peerIdSuffix, type WorkersReport } from '../../network/overlay/index.ts';
import type { WorkerBook } from './book.ts';

export type WorkerState = WorkersReport['peers'][number]['state'];

/** In the order of a report, whose end may be cut. */
export const WORKER_STATES: readonly WorkerState[] = ['working', 'probation', 'loading', 'waiting', 'dropped', 'away'];

const MAX_PROBLEM = 300;

export function workersReportOf(
  states: ReadonlyMap<string, WorkerState>,
  book: WorkerBook,
  problem: string | undefined,
): WorkersReport {
  const peers = [...states].map(([peer, state]) => {
    const { passed, dropped, ...counts } = book.of(peer);
    return { key: peerIdSuffix(peer), state, ...counts, ...(dropped && { reason: dropped }) };
  });
  const those = (state: WorkerState): typeof peers => peers.filter((one) => one.state === state);
  const { tasks, rows, replays } = book.total;
  return {
    connected: peers.length - those('away').length - those('dropped').length,
    working: those('working').length,
    tasks,
    rows,
    replays,
    dropped: those('dropped').map(({ key }) => key),
    peers: WORKER_STATES.flatMap(those).slice(0, MAX_REPORTED_WORKERS),
    ...(problem !== undefined && { problem: problem.slice(0, MAX_PROBLEM) }),
  };
}
