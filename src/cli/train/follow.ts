/** Follows a Model until it no longer improves. */
import {
  everyAgeOf,
  findCondition,
  isServer,
  MODEL_CONDITIONS,
  type Model,
  REASONS,
  UNTRAINABLE,
} from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { type Listed, listFleets } from '../../client/cluster/list.ts';
import { CommandError, failed, reasonOf, timedOut } from '../../client/errors.ts';
import { duration, plural } from '../../client/numbers.ts';
import { isAboutPresentData } from '../../client/train/ask-validators.ts';
import { deepEqual } from '../../lib/base/index.ts';
import { type FleetState, fleetState } from '../fleet/state.ts';
import type { Io } from '../io.ts';
import { problemsText } from '../render/fleet.ts';
import { metricText } from '../render/metrics.ts';
import { storingText } from '../render/pretrained.ts';
import { isTransient } from '../up/follow.ts';
import type { Report } from '../up/show-steps.ts';
import { inFlags } from './inspect.ts';
import { runStep } from './steps.ts';

const POLL_MS = 500;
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

/**
 * Shows the progress, and returns the Model as it is at the end.
 * @param timeout how long to wait without progress, in milliseconds
 * @throws Untrainable, CommandError
 */
export const followTraining = (connection: Connection, model: Model, timeout: number, io: Io): Promise<Model> =>
  runStep(
    'training',
    io,
    (report) => untilDone(connection, model, timeout, report, io),
    ({ spec, status }) =>
      `${spec.learning.epochs === undefined ? 'no longer improves' : 'has ended'} after ${plural(status?.updates ?? 0, 'update')}`,
  );

async function untilDone(
  connection: Connection,
  written: Model,
  timeout: number,
  report: Report,
  io: Io,
): Promise<Model> {
  const seen = new Set<string>();
  let [advancedAt, healthyAt] = [io.now(), io.now()];
  for (; io.now() - advancedAt < timeout; await io.wait(POLL_MS, io.signal)) {
    const listed = await listFleets(connection.client, connection.namespace, io.signal).catch((error: unknown) => {
      if (!isTransient(error)) throw error;
      report.say(`${reasonOf(error)} Trying again.`);
    });
    if (listed === undefined) continue;
    const model = currentOf(written, listed);
    if ((model.status?.observedGeneration ?? 0) < (model.metadata.generation ?? 0)) continue;
    if (isDone(model) && (await isAboutPresentData(connection, model, listed, io))) return model;
    const nodes = listed.nodes.filter(({ spec }) => spec.network === model.spec.network && !isServer({ spec }));
    const state = fleetState({ models: [model], nodes, fleets: [], shards: [] }, io.now());
    const fault = state.problems.find(
      ({ kind, reason }) =>
        reason === REASONS.VolumeFull || (kind === 'Model' && UNTRAINABLE.some((one) => one === reason)),
    );
    if (fault === undefined) healthyAt = io.now();
    else if (!RETRIED.includes(fault.reason) || io.now() - healthyAt >= RETRY_MS)
      throw new Untrainable('failed', `${fault.kind} ${fault.name}: ${fault.reason}: ${inFlags(fault.message)}`);
    const fresh = state.problems.filter(({ name, reason }) => !seen.has(`${name} ${reason}`));
    for (const { name, reason } of fresh) seen.add(`${name} ${reason}`);
    for (const line of problemsText(fresh)) report.note(line);
    const preparing = preparingText(state);
    const stage = `${preparing} ${progressOf(model)}`;
    if (!seen.has(stage)) advancedAt = io.now();
    seen.add(stage);
    report.say(preparing ?? trainingText(state));
  }
  throw timedOut(
    `The Model ${written.metadata.name} has made no progress for ${duration(timeout)}. It keeps running.`,
    `See why: murmur status ${connection.where}. To wait longer, run this again with a larger --timeout.`,
  );
}

/** Updates count only until the second version is overdue: without certified versions, they would never end. */
function progressOf({ spec, status }: Model): string {
  const certified = status?.version?.age ?? 0;
  return `${certified} ${Math.min(status?.updates ?? 0, certified + 2 * everyAgeOf(spec))}`;
}

function currentOf({ metadata, spec }: Model, { models }: Listed): Model {
  const model = models.find((one) => one.metadata.uid === metadata.uid);
  if (model === undefined) throw failed(`The Model ${metadata.name} was deleted.`, 'Run this again to create it.');
  if (deepEqual(model.spec.data?.source, spec.data?.source)) return model;
  throw failed(
    `Somebody else has changed the data of the Model ${metadata.name}.`,
    'If it is managed in git, commit the data.source that --dry-run prints, and run this again.',
  );
}

/** An edited Model may also stop for another reason than a plateau, or have no validation rows that could show one. */
function isDone(model: Model): boolean {
  const { version, bestVersion, servedVersion, serving } = model.status ?? {};
  const [improving, learning] = [MODEL_CONDITIONS.Improving, MODEL_CONDITIONS.Learning].map((type) =>
    findCondition(model, type),
  );
  if (version === undefined || (serving?.policy === 'best' && servedVersion?.cid !== bestVersion?.cid)) return false;
  // Until a validator has read a new own file, the status shows the plateau of the earlier one.
  const hasReadFile = findCondition(model, MODEL_CONDITIONS.Ready)?.status === 'True' && Boolean(model.status?.updates);
  if (model.spec.data?.ownFiles !== undefined && !hasReadFile) return false;
  if (learning?.reason === REASONS.TargetReached || learning?.reason === REASONS.PrivacyBudgetSpent) return true;
  if (model.spec.learning.epochs !== undefined)
    return learning?.reason === REASONS.EpochsCompleted || learning?.reason === REASONS.EarlyStopped;
  return improving === undefined || improving.reason === REASONS.Plateau;
}

function preparingText({ models: [model], validators }: FleetState): string | undefined {
  const loading = validators.find((one) => one.loading !== undefined)?.loading;
  return (model && storingText(model)) ?? loading ?? (model?.updates ? undefined : 'waiting for the first update');
}

const trainingText = ({ models }: FleetState): string =>
  models
    .flatMap(({ updates = 0, mainMetric, metrics, servedVersion: best }) => [
      plural(updates, 'update'),
      metricText(mainMetric, metrics),
      ...(best?.metrics[mainMetric] === undefined ? [] : [`best version: ${metricText(mainMetric, best.metrics)}`]),
    ])
    .join(', ');
