import { hasAdaptivePace, servingPolicyOf } from '../../api/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';

/** At full speed, a first version takes seconds. One that takes longer than this is not worth the memory of an idle thread. */
const MAX_WAIT_MS = 60_000;

export interface FirstVersionFacts {
  /** Whether this validator computes answers for the model. */
  readonly isServedHere: boolean;
  readonly hasHadVersion: boolean;
  /** The time since this validator began to load the model for training. */
  readonly startedForMs: number;
}

/**
 * Whether the inference thread is to be started ahead of a model's first version. It takes about as long to start as a small model takes to
 * get there, and that version would start it anyway. Pure.
 */
export function awaitsFirstVersion({ spec }: CharterModel, facts: FirstVersionFacts): boolean {
  const usesThread = (spec.architecture.pretrained ?? spec.code) === undefined && servingPolicyOf(spec).kind === 'best';
  const isDueSoon = hasAdaptivePace(spec.learning) && !facts.hasHadVersion && facts.startedForMs < MAX_WAIT_MS;
  return usesThread && facts.isServedHere && isDueSoon;
}
