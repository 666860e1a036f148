/** Follows a Model until it no longer improves. */

import {
  everyAgeOf,
  findCondition,
  MODEL_CONDITIONS,
  type Model,
  type ModelEvaluation,
  mainMetricOf,
  parseMetrics,
  REASONS,
  specOf,
  trainingMetricsOf,
  UNTRAINABLE,
} from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import type { Listed } from '../../client/cluster/list.ts';
import { CommandError, timedOut } from '../../client/errors.ts';
import { duration, plural } from '../../client/numbers.ts';
import { ProxyForbidden } from '../../client/pod/exchange.ts';
import { ONLY_SERVED } from '../../client/predict/fetch-evaluation.ts';
import { presentEvaluation } from '../../client/train/ask-validators.ts';
import { heightAfterLoss } from '../../network/membership/index.ts';
import type { FleetState } from '../fleet/state.ts';
import type { Io } from '../io.ts';
import { metricText } from '../render/metrics.ts';
import { storingText } from '../render/pretrained.ts';
import type { Report } from '../up/show-steps.ts';
import { endRollback, type Rollback } from './after-rollback.ts';
import { type Ending, endingOf, finalVersionOf, hasStopped } from './ending.ts';
import { inFlags } from './inspect.ts';
import { ModelWatch } from './model-watch.ts';
import { refusalIn } from './outdated.ts';
import { runStep } from './steps.ts';

/** Validators try again after these, so they count only if they last. */
const RETRIED: readonly string[] = [
  REASONS.DataUnreachable,
  REASONS.DataChanged,
  REASONS.HubUnreachable,
  REASONS.TrainerCrashed,
  REASONS.VolumeFull,
];
const RETRY_MS = 45_000;

/** Validators cannot train the Model as it is. */
export class Untrainable extends CommandError {}

export interface FollowOptions {
  /** How long to wait without progress, in milliseconds. */
  readonly timeout: number;
  /** The rollback that the new data end. */
  readonly rollback?: Rollback | undefined;
}

/** A Model whose training has ended. */
export interface Trained {
  readonly model: Model;
  readonly ending: Exclude<Ending['is'], 'waiting'>;
  /** That of the best version. Absent if the weights in training answer, or if validators do not tell. */
  readonly evaluation?: ModelEvaluation;
}

/** Shows the progress, until the best version answers on all validators or is known not to. @throws Untrainable, CommandError */
export const followTraining = (
  connection: Connection,
  model: Model,
  options: FollowOptions,
  io: Io,
): Promise<Trained> =>
  runStep(
    'training',
    io,
    (report) => untilDone(connection, model, options, report, io),
    ({ model }) => endText(model),
  );

function endText(model: Model): string {
  const reason = findCondition(model, MODEL_CONDITIONS.Learning)?.reason;
  const { updates, version, privacy } = model.status ?? {};
  // A short common round adds as many updates as a whole one, so they can exceed the steps.
  if (reason === REASONS.PrivacyBudgetSpent && privacy !== undefined) {
    const [spent, { steps = 0 } = {}] = [plural(privacy.spentSteps, 'step'), model.spec.learning.privacy];
    return privacy.spentSteps < steps
      ? `has ended with the budgets of the other owners, after ${spent} of its own ${steps}`
      : `has spent its privacy budget of ${spent}`;
  }
  const after = `after ${plural(updates || (version?.age ?? 0), 'update')}`;
  if (reason === REASONS.TargetReached) return `has reached its target ${after}`;
  return `${model.spec.learning.epochs === undefined ? 'no longer improves' : 'has ended'} ${after}`;
}

async function untilDone(
  connection: Connection,
  written: Model,
  { timeout, rollback }: FollowOptions,
  report: Report,
  io: Io,
): Promise<Trained> {
  const watch = new ModelWatch(written, report, io);
  let healthyAt = io.now();
  let awaited: string | undefined;
  for await (const { model, listed, state } of watch.looks(connection, timeout)) {
    const ended = rollback && (await endRollback(connection, { model, listed, rollback }, io));
    if (ended !== undefined) {
      report.note(ended);
      continue;
    }
    const measured = hasStopped(model) ? await measure(connection, model, listed, io) : undefined;
    const ending = measured && endingOf(model);
    const settled = watch.settle(ending);
    if (settled !== undefined) return { model, ending: settled, ...measured };
    awaited = ending?.is === 'waiting' ? ending.text : undefined;
    const fault = state.problems.find(
      ({ kind, reason }) =>
        reason === REASONS.VolumeFull || (kind === 'Model' && UNTRAINABLE.some((one) => one === reason)),
    );
    const refusal = refusalIn(model);
    if (fault === undefined && refusal === undefined) healthyAt = io.now();
    // Validators that are being upgraded soon know the field.
    if (refusal !== undefined && io.now() - healthyAt >= RETRY_MS)
      throw new Untrainable('failed', refusal.message, refusal.fix);
    if (fault !== undefined && (!RETRIED.includes(fault.reason) || io.now() - healthyAt >= RETRY_MS))
      throw new Untrainable('failed', `${fault.kind} ${fault.name}: ${fault.reason}: ${inFlags(fault.message)}`);
    watch.note(state.problems);
    const preparing = awaited ?? preparingText(state);
    watch.reach(`${preparing} ${progressOf(model)}`);
    report.say(watch.awaitedMembers ?? preparing ?? trainingText(model));
  }
  throw timedOut(
    `The Model ${written.metadata.name} has made no progress for ${duration(timeout)}${awaited === undefined ? '' : `: ${awaited}`}. It keeps running. ${watch.awaitedMembers ?? ''}`.trim(),
    `See why: murmur status ${connection.where}. To wait longer, run this again with a larger --timeout.`,
  );
}

/** Evaluates the last version. @returns undefined while the status is still about the earlier data */
async function measure(
  connection: Connection,
  model: Model,
  listed: Listed,
  io: Io,
): Promise<Pick<Trained, 'evaluation'> | undefined> {
  const cid = finalVersionOf(model);
  if (cid === undefined) return {};
  const result = await presentEvaluation(connection, model, listed, cid, io).catch((error: unknown) => {
    if (!(error instanceof ProxyForbidden)) throw error;
  });
  if (result === undefined) return {};
  if ('value' in result) return { evaluation: result.value };
  // Validators of release 0.4.0 tell nothing about the best version while another one is pinned.
  const isUntold = model.status?.serving?.policy === 'pinned' && result.code === ONLY_SERVED;
  return isUntold ? {} : undefined;
}

/** Updates count only until the second version is overdue: without certified versions, they would never end. */
function progressOf(model: Model): string {
  const [spec, { status }] = [specOf(model), model];
  const lost = status?.lostVersion;
  const certified = status?.version?.age ?? (lost === undefined ? 0 : heightAfterLoss(lost.age, spec));
  return `${certified} ${Math.min(status?.updates ?? 0, certified + 2 * everyAgeOf(spec))}`;
}

function preparingText({ models: [model], validators }: FleetState): string | undefined {
  const loading = validators.find((one) => one.loading !== undefined)?.loading;
  return (model && storingText(model)) ?? loading ?? (model?.updates ? undefined : 'waiting for the first update');
}

function trainingText(model: Model): string {
  const metric = mainMetricOf(model.spec);
  const best = parseMetrics(model.status?.bestVersion?.metrics);
  return [
    plural(model.status?.updates ?? 0, 'update'),
    metricText(metric, trainingMetricsOf(model), model.status?.classes),
    ...(best[metric] === undefined ? [] : [`best version: ${metricText(metric, best, model.status?.classes)}`]),
  ].join(', ');
}
