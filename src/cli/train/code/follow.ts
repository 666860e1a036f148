/** Follows a Model with code until its rounds are trained and certified. */
import {
  type Condition,
  findCondition,
  isServer,
  MODEL_CONDITIONS,
  type Model,
  REASONS,
  trainingMetricsOf,
  UNTRAINABLE,
} from '../../../api/index.ts';
import type { Connection } from '../../../client/cluster/connection.ts';
import { type Listed, listFleets } from '../../../client/cluster/list.ts';
import { failed, reasonOf, timedOut } from '../../../client/errors.ts';
import { duration } from '../../../client/numbers.ts';
import { printable } from '../../../client/pod/exchange.ts';
import { deepEqual } from '../../../lib/base/index.ts';
import { fleetState } from '../../fleet/state.ts';
import type { Io } from '../../io.ts';
import { problemsText, roundText } from '../../render/fleet.ts';
import { metricsText } from '../../render/metrics.ts';
import { isTransient } from '../../up/follow.ts';
import type { Report } from '../../up/show-steps.ts';
import { isObserved } from '../../versions/serving-watch.ts';
import { Untrainable } from '../follow.ts';
import { runStep } from '../steps.ts';
import { readTraceback } from './traceback.ts';

const POLL_MS = 500;
/** A failure may be that of the earlier code, or of one pod that is replaced. It counts once no round has followed for so long. */
const RETRY_MS = 30_000;

export interface CodeFollowOptions {
  /** How long to wait without a round, in milliseconds. */
  readonly timeout: number;
  /** Whether this command has created the Model. */
  readonly isNew: boolean;
  /** See {@link firstAgeOf}. */
  readonly firstAge: number;
}

/** Shows rounds, metrics and voters. @returns the Model at the end @throws Untrainable, CommandError */
export const followCode = (connection: Connection, model: Model, options: CodeFollowOptions, io: Io): Promise<Model> =>
  runStep(
    'training',
    io,
    (report) => untilCompleted(connection, model, options, report, io),
    (ended) => progressText(ended, options.firstAge),
  );

async function untilCompleted(
  connection: Connection,
  written: Model,
  { timeout, isNew, firstAge }: CodeFollowOptions,
  report: Report,
  io: Io,
): Promise<Model> {
  const { name } = written.metadata;
  const noted = new Set<string>();
  let [advancedAt, reached] = [io.now(), -1];
  let failingSince: number | undefined;
  let traceback: readonly string[] = [];
  for (; io.now() - advancedAt < timeout; await io.wait(POLL_MS, io.signal)) {
    const listed = await listFleets(connection.client, connection.namespace, io.signal).catch((error: unknown) => {
      if (!isTransient(error)) throw error;
      report.say(`${reasonOf(error)} Trying again.`);
    });
    if (listed === undefined) continue;
    const model = currentOf(written, listed);
    if (!isObserved(model)) continue;
    if (hasEnded(model)) return model;
    const { updates = 0, version } = model.status ?? {};
    const progress = updates + (version?.age ?? 0);
    if (progress > reached) [advancedAt, reached, failingSince] = [io.now(), progress, undefined];
    const fault = faultOf(model);
    if (fault !== undefined) {
      failingSince ??= io.now();
      // The operator replaces a failed pod, and its log goes with it.
      const read = await readTraceback(connection, model, io.signal);
      if (read.length > 0) traceback = read;
      const neverRan = isNew && updates === 0 && fault.reason === REASONS.CodeFailed && traceback.length > 0;
      if (neverRan || io.now() - failingSince >= RETRY_MS) throw failureOf(name, fault, traceback);
    }
    const nodes = listed.nodes.filter(({ spec }) => spec.network === model.spec.network && !isServer({ spec }));
    const { problems } = fleetState({ models: [model], nodes, fleets: [], shards: [] }, io.now());
    const fresh = problems.filter((one) => one.reason !== fault?.reason && !noted.has(`${one.name} ${one.reason}`));
    for (const one of fresh) noted.add(`${one.name} ${one.reason}`);
    for (const line of problemsText(fresh)) report.note(line);
    report.say(fault === undefined ? progressText(model, firstAge) : `${fault.reason}. Waiting for another attempt.`);
  }
  throw timedOut(
    `The Model ${name} has finished no round for ${duration(timeout)}. It keeps running.`,
    `See why: murmur status ${connection.where}, and murmur logs ${name} ${connection.where}. To wait longer, run this again with a larger --timeout.`,
  );
}

/** An edited Model may also stop at its target, or early. */
function hasEnded(model: Model): boolean {
  const { reason } = findCondition(model, MODEL_CONDITIONS.Learning) ?? {};
  const hasStopped = reason === REASONS.TargetReached || reason === REASONS.EarlyStopped;
  return reason === REASONS.RoundsCompleted || (hasStopped && model.status?.version !== undefined);
}

/** Ready names only one cause, so the other conditions are searched too. */
const faultOf = ({ status }: Model): Condition | undefined =>
  status?.conditions?.find(({ reason }) => reason === REASONS.VolumeFull || UNTRAINABLE.some((one) => one === reason));

function failureOf(name: string, { reason, message }: Condition, traceback: readonly string[]): Untrainable {
  const log = traceback.length === 0 ? [] : ['The log of the code ends with:', ...traceback.map((line) => `  ${line}`)];
  const fix = reason === REASONS.CodeFailed ? 'Correct the code, and run this again.' : 'Then run this again.';
  return new Untrainable('failed', [`Model ${name}: ${reason}: ${printable(message)}`, ...log].join('\n'), fix);
}

function currentOf({ metadata, spec }: Model, { models }: Listed): Model {
  const model = models.find((one) => one.metadata.uid === metadata.uid);
  if (model === undefined) throw failed(`The Model ${metadata.name} was deleted.`, 'Run this again to create it.');
  if (model.spec.code?.upload?.cid === spec.code?.upload?.cid) return model;
  throw failed(
    `Somebody else has changed the code of the Model ${metadata.name}.`,
    'If it is managed in git, commit the code.upload that --dry-run prints, and run this again.',
  );
}

/** The age from which the rounds count, as far as this command knows. Other code or settings train all their rounds again. */
export function firstAgeOf(earlier: Model | undefined, written: Model): number {
  const withoutRounds = ({ spec }: Model) => ({ ...spec.code, rounds: 0 });
  if (earlier === undefined || deepEqual(withoutRounds(earlier), withoutRounds(written))) return 0;
  return Math.max(earlier.status?.updates ?? 0, earlier.status?.version?.age ?? 0);
}

/** `round 20/20   accuracy 0.960, loss 0.140   certified by 4 of 4` */
function progressText(model: Model, firstAge: number): string {
  const { updates = 0, version, code } = model.status ?? {};
  const isCompleted = findCondition(model, MODEL_CONDITIONS.Learning)?.reason === REASONS.RoundsCompleted;
  const round = (isCompleted ? code?.rounds : undefined) ?? updates - firstAge;
  if (round <= 0 && !isCompleted) return 'waiting for the first round';
  const voters = version?.certifiedBy === undefined ? '' : `certified by ${version.certifiedBy}`;
  return [roundText(round, code?.rounds), metricsText(trainingMetricsOf(model)), voters].filter(Boolean).join('   ');
}
