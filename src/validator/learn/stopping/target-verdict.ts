/** Decides whether a model with `learning.stopAtTarget` is trained. Pure. See ADR 130. */
import {
  everyAgeOf,
  isClearlyShort,
  type Metrics,
  type ModelSpec,
  meets,
  metricOf,
  servingPolicyOf,
  type Target,
} from '../../../api/index.ts';
import type { ModelReport } from '../../../network/overlay/index.ts';
import type { TrainingState } from '../../training-gate.ts';
import type { ModelProgress } from '../task-progress.ts';

/** Training that is this many heights past the newest version lacks votes. */
const UNCERTIFIED_HEIGHTS = 2;

/** What is known about the version that training would leave behind if it stopped now. */
export type Outcome =
  /** There is none of the present data, or it is lost. */
  | { readonly is: 'none' }
  | { readonly is: 'unmeasured' }
  /** Its chunks have not arrived, for example because their holders are away. */
  | { readonly is: 'unavailable' }
  /** Its manifest has format 1, so it cannot be measured. */
  | { readonly is: 'undescribed' }
  | { readonly is: 'measured'; readonly metrics: Metrics };

export interface TargetFacts {
  readonly spec: ModelSpec;
  readonly target: Target;
  readonly outcome: Outcome;
  /** Of the weights in training. */
  readonly progress: ModelProgress;
  /** See ModelReport.isResuming. */
  readonly isResuming: boolean;
  readonly wasPaused: boolean;
  /** 0 before the first version. */
  readonly certifiedAge: number;
  /** What each other trainer reports about the present spec; undefined for one that is silent. */
  readonly others: readonly (ModelReport | undefined)[];
}

/** Whether the weights that answer meet the target on this validator's test rows; undefined until they are measured. */
export function ownVerdict(facts: TargetFacts): boolean | undefined {
  const { target, outcome, progress, isResuming, wasPaused } = facts;
  if (outcome.is === 'none') return false;
  if (outcome.is === 'unmeasured') return undefined;
  const inTraining = metricOf(progress, target.metric);
  if (outcome.is === 'unavailable') return isClearlyShort(target, inTraining) && progress.age > 0 ? false : undefined;
  const isMetByVersion = outcome.is === 'undescribed' || meets(target, outcome.metrics[target.metric]);
  if (!goesByTraining(facts)) return isMetByVersion;
  if ((inTraining ?? progress.loss) === undefined) return undefined;
  // Newcomers start from the version, so it has to meet the target as well.
  if (!isResuming && !wasPaused) return isMetByVersion && meets(target, inTraining);
  // The last merges still move the weights a little after the stop.
  return meets(target, inTraining) || (isMetByVersion && !isClearlyShort(target, inTraining));
}

/** A member that lies can keep the others training, but cannot pause one that misses the target. */
export function stateAtTarget(facts: TargetFacts): TrainingState {
  const own = ownVerdict(facts);
  const others = facts.others.map((report) => report && verdictIn(report, facts));
  if (own === false || others.includes(false)) return 'train';
  if (facts.wasPaused) return 'paused';
  if (own === undefined) return facts.isResuming ? 'blocked' : 'train';
  return others.includes(undefined) && needsAllVerdicts(facts) ? 'train' : 'paused';
}

const goesByTraining = ({ spec, outcome }: TargetFacts): boolean =>
  servingPolicyOf(spec).kind === 'latest' || outcome.is === 'undescribed';

/** Where validators have rows or served weights of their own, a run ends only with all of them. It stays ended without them. */
function needsAllVerdicts(facts: TargetFacts): boolean {
  const { spec, isResuming, others } = facts;
  if (others.some((report) => report?.isAtTarget)) return false;
  // The operator records the end of code for good, so a pod that restarts in the middle of a run must not presume it.
  if (spec.code !== undefined) return true;
  return !isResuming && (spec.data?.partition === 'own' || goesByTraining(facts));
}

function verdictIn(report: ModelReport, { spec, target, certifiedAge }: TargetFacts): boolean | undefined {
  if (report.meetsTarget !== undefined || report.isResuming) return report.meetsTarget;
  // Releases up to 0.5.0 send no verdict. One that trains on gets no version without the votes of those that rest.
  const value = metricOf(report, target.metric);
  const isAhead = report.age >= certifiedAge + UNCERTIFIED_HEIGHTS * everyAgeOf(spec);
  if (value !== undefined && isAhead && !report.isAtRest) return false;
  return meets(target, value) ? true : undefined;
}
