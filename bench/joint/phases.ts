/** Divides the time to a certified target into the things that the owners wait for. Pure. */
import { TrainingSpec } from '../../src/api/index.ts';
import type { Point } from '../learning/processes/curve.ts';
import { SPEC } from './manifests.ts';

/** What an owner's validator does at one moment. */
export interface Look {
  readonly age: number;
  /** Age of the newest certified version. */
  readonly certified: number;
  /** 0 until a certified version answers. */
  readonly accuracy: number;
}

/** All owners at one moment. Its accuracy is the lowest of theirs. */
export interface Moment extends Point {
  readonly looks: readonly Look[];
}

interface Phase {
  readonly until: string;
  readonly isOver: (looks: readonly Look[], target: number) => boolean;
}

const { versions } = TrainingSpec.parse(SPEC);

export const PHASES: readonly Phase[] = [
  { until: 'the last owner has taken a step', isOver: (looks) => looks.every(({ age }) => age > 0) },
  {
    until: `all have taken ${versions.everyAge} steps, the first height`,
    isOver: (looks) => looks.every(({ age, certified }) => Math.max(age, certified) >= versions.everyAge),
  },
  { until: 'all have a certificate', isOver: (looks) => looks.every(({ certified }) => certified > 0) },
  { until: 'all answer from a version', isOver: (looks) => looks.every(({ accuracy }) => accuracy > 0) },
  {
    until: 'all answer from one that meets the target',
    isOver: (looks, target) => looks.every(({ accuracy }) => accuracy >= target),
  },
];

/** The seconds of each of {@link PHASES}. They add up to the time to the target, and are not finite for a phase that never ended. */
export function phasesOf(moments: readonly Moment[], target: number): readonly number[] {
  const ends = PHASES.map(
    ({ isOver }) => moments.find(({ looks }) => isOver(looks, target))?.seconds ?? Number.POSITIVE_INFINITY,
  );
  return ends.map((end, at) => end - (ends[at - 1] ?? 0));
}
