import { setTimeout as sleep } from 'node:timers/promises';
import { ValidatorNode } from '../../src/operator/kinds.ts';
import { median, round } from '../figures.ts';
import type { Row } from './figures.ts';
import type { OperatorProcess } from './operator.ts';
import { answers, change, NAMESPACE, type SettledValidators } from './settled-validators.ts';

const LIMIT_MS = 60_000;

/** Measures the time from stopping the leader until the second operator handles a change that was made at that moment. */
export async function failover(
  settled: SettledValidators,
  rounds: number,
  progress: (line: string) => void,
): Promise<readonly Row[]> {
  const { stage } = settled;
  let leader = settled.operator;
  const times = { SIGKILL: [] as number[], SIGTERM: [] as number[] };
  let made = 0;
  for (let turn = 0; turn < rounds; turn += 1) {
    for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
      made += 1;
      const next: OperatorProcess = stage.operator(`operator-${made}`, [NAMESPACE]);
      await next.untilReady();
      // At a random time between two renewals of the lease.
      await sleep(2000 * Math.random());
      const seconds = await replaced(settled, leader, signal, made);
      times[signal].push(seconds);
      progress(`  ${signal}: ${seconds.toFixed(2)} s`);
      await leader.stop();
      leader = next;
      await leader.untilIdle(200);
    }
  }
  const all = (of: readonly number[]): string => of.map((one) => one.toFixed(2)).join(', ');
  const until = `until the other's first write, with ${settled.names.length} validators`;
  return [
    {
      name: 'failover_crash_s',
      value: round(Math.max(...times.SIGKILL)),
      unit: 's',
      detail: `longest of ${rounds} from SIGKILL of the leader ${until}; median ${median(times.SIGKILL).toFixed(2)} (${all(times.SIGKILL)})`,
    },
    {
      name: 'failover_term_s',
      value: round(Math.max(...times.SIGTERM)),
      unit: 's',
      detail: `longest of ${rounds} from SIGTERM ${until}; median ${median(times.SIGTERM).toFixed(2)} (${all(times.SIGTERM)})`,
    },
  ];
}

/** @returns seconds from the signal until a change is handled */
async function replaced(
  settled: SettledValidators,
  leader: OperatorProcess,
  signal: 'SIGTERM' | 'SIGKILL',
  turn: number,
): Promise<number> {
  const name = settled.names[turn] ?? '';
  const { spec } = await settled.stage.client.get(ValidatorNode, { namespace: NAMESPACE, name });
  const retain = spec.storage.retain === 'Retain' ? 'Delete' : 'Retain';
  let generation = Number.POSITIVE_INFINITY;
  const answered = settled.watch.untilNode(`the change of ${name} is answered`, LIMIT_MS, (node) => {
    return node.metadata.name === name && answers(node, generation);
  });
  const gone = leader.signal(signal);
  // The old leader has stopped processing keys, so it does not handle the change.
  await sleep(20);
  generation = (await change(settled, name, retain)).metadata.generation ?? 0;
  return ((await answered) - gone) / 1000;
}
