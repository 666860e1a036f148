import {
  type Condition,
  dataOf,
  findCondition,
  hasCommonRounds,
  hasValidationRows,
  isBestChosen,
  isPlateau,
  REASONS,
  settingsOf,
} from '../../api/index.ts';
import { median } from '../../network/trust/index.ts';
import type { Model } from '../kinds.ts';
import { effectiveSpec, isSuspended } from '../objects/effective-spec.ts';
import { type DesiredCondition, falseCondition, trueCondition, unknownCondition } from '../reconcile/conditions.ts';
import { unchangedCondition } from '../reconcile/reported-conditions.ts';
import type { Findings } from './findings.ts';
import type { FindMajority } from './majority.ts';
import { isTrainingStopped } from './target-progress.ts';

// Why training rests, as condition Learning of Models and ValidatorNodes says it.
export const BUDGET_SPENT =
  'Training has stopped because the budget of learning.privacy is spent. Validators still merge, vote and serve.';

export const EPOCHS_COMPLETED = 'Training has ended after learning.epochs. To train on, raise it, or change the data.';

export const ROUNDS_COMPLETED = 'The run has finished. Condition Learning of the Model says why, and how to train on.';

export const SUSPENDED = 'Training is suspended. It goes on where it stopped once spec.suspend of the Model is false.';

export const JOB_PAUSED =
  'Jobs are trained only while the work is paid. See status.chain.jobs of the Network, and condition Audited of the Model.';

export const TARGET_REACHED = 'Training has stopped because the target is reached and learning.stopAtTarget is true.';

export const EARLY_STOPPED =
  'Training has stopped because it no longer improves the model. ' +
  'To continue, raise learning.earlyStopping.patience, or set learning.earlyStopping.enabled to false.';

const NOT_COMPARED = unknownCondition(
  'Improving',
  REASONS.NoVersion,
  'No certified version has been measured on the validation rows yet.',
);

interface ImprovingOptions extends Pick<Findings, 'policy' | 'reports' | 'commonRounds'> {
  readonly majority: FindMajority;
  /** The recorded condition is about other data, or about weights that are gone. */
  readonly isOutdated: boolean;
}

/** Whether training still finds better versions; undefined for a model without validation rows. */
export function improvingCondition(
  model: Model,
  { policy, majority, isOutdated, reports, commonRounds }: ImprovingOptions,
): DesiredCondition | undefined {
  const spec = effectiveSpec(model);
  if (!hasValidationRows(spec, policy)) return undefined;
  const withOwnData = dataOf(spec)?.partition === 'own' ? reports : [];
  const newRowsAge = Math.max(0, ...withOwnData.map(({ report }) => report.ownDataAge ?? 0));
  // With early stopping, all take a plateau for the end of the training. So it is shown only once the result is final.
  const isCommonPlateau = hasCommonRounds(spec)
    ? commonRounds?.plateau === true && (spec.learning.earlyStopping === undefined || commonRounds.final === true)
    : undefined;
  const found = majority(({ certified, best, isResuming }) => {
    const awaitsChoice = best === undefined && isResuming && isBestChosen(spec, policy);
    if (certified === undefined || awaitsChoice) return undefined;
    if (best === undefined) return 'unknown';
    return (isCommonPlateau ?? isPlateau(spec, certified.age, best, newRowsAge)) ? 'plateau' : 'improving';
  });
  const recorded = findCondition(model, 'Improving');
  const isStale = isOutdated || (isCommonPlateau === false && recorded?.reason === REASONS.Plateau);
  if (found === undefined && !isStale && recorded !== undefined) return unchangedCondition(model, 'Improving');
  if (found === undefined || found.claim === 'unknown') return NOT_COMPARED;
  const updates = median(found.reports.map(({ report, weight }) => ({ value: report.best?.updates ?? 0, weight })));
  const best = `The best version so far has ${Math.round(updates)} updates.`;
  if (found.claim === 'improving') return trueCondition('Improving', REASONS.Reconciled, best);
  const advice =
    spec.learning.earlyStopping === undefined ? ' To stop training at this point, set learning.earlyStopping: {}.' : '';
  return falseCondition(
    'Improving',
    REASONS.Plateau,
    `Training has stopped helping: the loss on the validation rows has not fallen for ${settingsOf(spec).patience} updates or more. ${best}${advice}`,
  );
}

/** Whether validators have paused the training because it no longer improves the model. */
export const isEarlyStopped = (model: Model, improving: Pick<Condition, 'reason'> | undefined): boolean =>
  effectiveSpec(model).learning.earlyStopping !== undefined && improving?.reason === REASONS.Plateau;

export type Pause =
  | 'Suspended'
  | 'TargetReached'
  | 'EarlyStopped'
  | 'EpochsCompleted'
  | 'RoundsCompleted'
  | 'StoppedForHarm'
  | 'PrivacyBudgetSpent';

/** Why validators have paused the training of a Model, according to its status; undefined if they have not. */
export function whyPaused(model: Model): Pause | undefined {
  if (isSuspended(model)) return REASONS.Suspended;
  const reason = findCondition(model, 'Learning')?.reason;
  // Code rests only once its run is finished, whatever has ended that.
  if (model.spec.code !== undefined)
    return model.status?.code?.finished === undefined ? undefined : REASONS.RoundsCompleted;
  if (reason === REASONS.StoppedForHarm || reason === REASONS.RoundsCompleted) return reason;
  if (reason === REASONS.PrivacyBudgetSpent || reason === REASONS.EpochsCompleted) return reason;
  if (reason === REASONS.TargetReached || isTrainingStopped(model, model.status ?? {})) return REASONS.TargetReached;
  return isEarlyStopped(model, findCondition(model, 'Improving')) ? REASONS.EarlyStopped : undefined;
}
