import type { Fleet } from '../learning/processes/fleet.ts';
import { samplesOf, sum } from '../operator/parse-metrics.ts';

/** CPU seconds of a validator: of the process, and of three kinds of work in its training thread. */
export type Cpu = Readonly<Record<'all' | 'update' | 'audit' | 'merge', number>>;

/** Reads the CPU time of each validator so far. */
export function cpuOf(fleet: Fleet): Promise<Cpu[]> {
  return Promise.all(
    fleet.validators.map(async ({ url }) => {
      const text = await (await fetch(`${url}/metrics`)).text();
      const learner = samplesOf(text, 'murmuration_learner_cpu_seconds_total');
      const of = (...operations: string[]) =>
        sum(learner.filter(({ labels }) => operations.includes(labels.operation ?? '')));
      return {
        all: sum(samplesOf(text, 'process_cpu_seconds_total')),
        update: of('update'),
        audit: of('takeClaims', 'openClaim', 'repeat'),
        merge: of('merge', 'message'),
      };
    }),
  );
}

/** The CPU time that these validators have used together between two readings. Default: all of them. */
export function spent(before: readonly Cpu[], after: readonly Cpu[], validators = [...after.keys()]): Cpu {
  const of = (kind: keyof Cpu): number =>
    validators.reduce((total, at) => total + (after[at]?.[kind] ?? 0) - (before[at]?.[kind] ?? 0), 0);
  return { all: of('all'), update: of('update'), audit: of('audit'), merge: of('merge') };
}
