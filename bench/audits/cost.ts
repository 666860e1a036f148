import { grid } from '../figures.ts';
import { Fleet } from '../learning/processes/fleet.ts';
import type { Folders } from '../learning/processes/folders.ts';
import type { TaskName } from '../learning/tasks.ts';
import { type Cpu, cpuOf, spent } from './cpu.ts';
import { modelOf } from './models.ts';
import { creditIn, viewsOf } from './views.ts';

/** As in manifests/audits.yaml. */
const VALIDATORS = 4;
const GOAL_PERCENT = 15;

/** CPU microseconds for each training step of a fleet, in one part of a run. */
export interface Cost {
  readonly task: TaskName;
  readonly updates: string;
  readonly without: Cpu;
  readonly audited: Cpu;
}

/**
 * Runs a fleet with audits and one without at the same time, so that both meet the same machine.
 * @param marks numbers of updates of each validator after which the CPU time is read
 * @throws if less than 90 % of the work is credited, since unclaimed work is cheaper
 */
export async function measureCost(task: TaskName, marks: readonly number[], folders: Folders, signal: AbortSignal) {
  const start = (isAudited: boolean) =>
    Fleet.start({ validators: VALIDATORS, model: modelOf(task, isAudited), ...folders.next(task), signal });
  await using plain = await start(false);
  await using checked = await start(true);
  const { localSteps } = modelOf(task).spec.learning;
  const costs: Cost[] = [];
  let done = 0;
  for (const mark of marks) {
    const steps = (mark - done) * localSteps * VALIDATORS;
    const train = async (fleet: Fleet): Promise<Cpu> => {
      const before = await cpuOf(fleet);
      fleet.go(mark);
      await fleet.finished();
      const seconds = spent(before, await cpuOf(fleet));
      return Object.fromEntries(Object.entries(seconds).map(([kind, value]) => [kind, (value * 1e6) / steps])) as Cpu;
    };
    const [without, audited] = await Promise.all([train(plain), train(checked)]);
    costs.push({ task, updates: `${done + 1} to ${mark}`, without, audited });
    done = mark;
  }
  const views = await viewsOf(checked);
  const least = Math.min(...views.map(({ name }) => creditIn(views, name).credited));
  if (least < 0.9 * done * localSteps)
    throw new Error(`only ${least} of ${done * localSteps} steps of an honest validator are credited for ${task}`);
  return costs;
}

export function costTable(costs: readonly Cost[]): string {
  const rest = ({ all, update, audit, merge }: Cpu): number => all - update - audit - merge;
  return grid(
    ['model', 'updates', 'more', `<= ${GOAL_PERCENT} %`, 'all', 'training', 'repeating', 'exchange', 'rest'],
    costs.map(({ task, updates, without, audited }) => {
      const both = (of: (cpu: Cpu) => number): string => `${of(without).toFixed(0)} / ${of(audited).toFixed(0)}`;
      const percent = 100 * (audited.all / without.all - 1);
      const kinds = (['all', 'update', 'audit', 'merge'] as const).map((kind) => both((cpu) => cpu[kind]));
      return [task, updates, `${percent.toFixed(1)} %`, percent <= GOAL_PERCENT ? 'yes' : 'NO', ...kinds, both(rest)];
    }),
  );
}
