/** Formats the workers of Models. Pure. */
import type { WorkerStatus, WorkersStatus } from '../../api/index.ts';
import { count, duration, plural } from '../../client/numbers.ts';
import { printable } from '../../client/pod/exchange.ts';
import { table } from './table.ts';

const PAY_COLUMNS = [
  { head: 'DEPOSIT', cell: ({ deposit }: WorkerStatus) => deposit?.amount ?? '-' },
  { head: 'EARNED', cell: ({ deposit }: WorkerStatus) => deposit?.earned ?? '-' },
  { head: 'PAID', cell: ({ deposit }: WorkerStatus) => deposit?.paid ?? '-' },
];

/** `2 working, 3 of 4 connected, 1 dropped  (120 tasks, 14 replays, host flock-0)` */
export function workersText({
  working,
  connected,
  invited,
  dropped,
  tasks,
  replays,
  host,
  pay,
}: WorkersStatus): string {
  const states = `${working} working, ${connected} of ${invited} connected${dropped > 0 ? `, ${dropped} dropped` : ''}`;
  return `${states}  (${plural(tasks, 'task')}, ${plural(replays, 'replay')}, ${host ? `host ${host}` : 'no host'})${pay ? `, ${pay.spent} of ${pay.budget} tokens spent in this period` : ''}`;
}

/** @param now unix ms */
export function workersTable(
  workers: readonly (WorkerStatus & { readonly model: string })[],
  now: number,
): readonly string[] {
  const lines = table(
    [
      { head: 'MODEL', cell: ({ model }) => model },
      { head: 'WORKER', cell: ({ name }) => name },
      { head: 'STATE', cell: ({ state }) => state },
      { head: 'TASKS', cell: ({ tasks }) => count(tasks) },
      { head: 'ROWS', cell: ({ rows }) => count(rows) },
      {
        head: 'EXPIRES',
        cell: ({ until, deposit }) =>
          !deposit && Date.parse(until) > now ? `in ${duration(Date.parse(until) - now)}` : '-',
      },
      ...(workers.some(({ deposit }) => deposit) ? PAY_COLUMNS : []),
    ],
    workers,
  );
  const notes = workers.flatMap(({ name, state, reason }) => {
    if (state === 'outdated')
      return `! The invitation of ${name} is older than its host's key. Revoke it, and invite again.`;
    return reason === undefined
      ? []
      : `! ${name} ${state === 'pending' ? 'is not admitted' : 'was dropped'}: ${printable(reason)}.`;
  });
  return [...lines, ...notes];
}
