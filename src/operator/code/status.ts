/** What the status of a Model says about its code. Pure. */
import { type Predictor, REASONS } from '../../api/index.ts';
import { withEarlyEnd } from '../model/common-rounds-status.ts';
import type { Findings } from '../model/findings.ts';
import { whyNothingToPull } from '../model/lost-conditions.ts';
import type { ModelPart } from '../model/part.ts';
import { counts, type RecentReport } from '../model/world.ts';
import { longestRoundMs } from '../objects/effective-spec.ts';
import { evictionWarning } from '../queue/standing.ts';
import { type DesiredCondition, falseCondition, trueCondition } from '../reconcile/conditions.ts';
import { endCondition } from './end-condition.ts';
import { gpuCondition } from './gpu-use.ts';
import { type Obstacle, obstacleOf } from './obstacles.ts';
import { awaitedOwnersCondition } from './other-owners.ts';
import { codeStatus, type RunWorld } from './run.ts';
import type { CodeWorld } from './world.ts';

/** Those that need a user come first. */
const ORDER: readonly Obstacle['reason'][] = [REASONS.RuntimeRefused, REASONS.CodeFailed, REASONS.WaitingForCode];

export function codePart(world: CodeWorld, reported: RunWorld, predictors: Predictor[] = []): ModelPart {
  const code = codeStatus(reported);
  const isOver = code.finished !== undefined;
  return {
    status: { code: { ...code, ...(predictors.length > 0 && { predictors }) } },
    warning: unknownNodesWarning(world),
    condition: () => gpuCondition(world, code.sites ?? [], isOver),
    whyNotReady: (found) =>
      whyNotReady(world, found, isOver) ?? whyNotReproduced(code) ?? whyEndedWithoutVersion(code, found),
    learning: (found) =>
      isOver ? endCondition(code, found) : (awaitedOwnersCondition(found.reports) ?? learningCondition(world, found)),
  };
}

function unknownNodesWarning({ code, trainers }: CodeWorld): string | undefined {
  const names = trainers.map(({ node }) => node.metadata.name);
  const unknown = (code.nodeConfig ?? []).flatMap(({ node }) =>
    node === undefined || names.includes(node) ? [] : node,
  );
  if (unknown.length === 0 || names.length === 0) return undefined;
  return `code.nodeConfig has no effect for ${unknown[0]}, which is no validator of this Model: name one such as ${names[0]}.`;
}

interface Progress {
  /** The gravest obstacle, with the name of its validator in the message. */
  readonly obstacle: Obstacle | undefined;
  /** The reports of the validators whose code has joined and works. */
  readonly working: readonly RecentReport[];
}

function progressOf(world: CodeWorld, { learners, reports }: Findings): Progress {
  const counted = new Set(learners.filter(counts).map(({ node }) => node));
  const obstacles = world.trainers.flatMap((trainer) => {
    const { name } = trainer.node.metadata;
    const report = reports.find(({ node }) => node === name)?.report;
    const obstacle = counted.has(name) ? obstacleOf(world, trainer, report) : undefined;
    return obstacle === undefined ? [] : [{ name, reason: obstacle.reason, message: `${name}: ${obstacle.message}` }];
  });
  const [obstacle] = obstacles.toSorted(
    (a, b) => ORDER.indexOf(a.reason) - ORDER.indexOf(b.reason) || (a.name < b.name ? -1 : 1),
  );
  const working = reports.filter(
    ({ node, report }) => report.problem === undefined && !obstacles.some(({ name }) => name === node),
  );
  const warning = obstacle?.reason === REASONS.WaitingForCode ? evictionWarning(world.pods) : undefined;
  return {
    obstacle: obstacle && warning ? { ...obstacle, message: `${obstacle.message}\n${warning}` } : obstacle,
    working,
  };
}

/** A Model is ready if it trains or has a version to pull. As for other Models, an error that needs a user goes before both. */
function whyNotReady(world: CodeWorld, found: Findings, isOver: boolean): DesiredCondition | undefined {
  const lost = whyNothingToPull(found);
  const canPull = found.versions.version !== undefined && lost === undefined;
  const withoutVersion = lost === undefined ? undefined : falseCondition('Ready', REASONS.VersionLost, lost);
  if (isOver) return withoutVersion;
  const { obstacle, working } = progressOf(world, found);
  const blocked = obstacle && falseCondition('Ready', obstacle.reason, obstacle.message);
  if (obstacle !== undefined && obstacle.reason !== REASONS.WaitingForCode) return blocked;
  if (canPull || working.some(isTraining)) return undefined;
  const waiting = falseCondition('Ready', REASONS.InProgress, 'No validator has evaluated the first weights yet.');
  return withoutVersion ?? blocked ?? waiting;
}

function whyNotReproduced({ sites }: ReturnType<typeof codeStatus>): DesiredCondition | undefined {
  const site = sites?.find(({ mismatch }) => mismatch !== undefined);
  return site && falseCondition('Ready', REASONS.NotReproduced, `${site.name}: ${site.mismatch}`);
}

function whyEndedWithoutVersion(code: ReturnType<typeof codeStatus>, found: Findings): DesiredCondition | undefined {
  if (code.finished === undefined || found.versions.version !== undefined) return undefined;
  const end = found.commonRounds?.endedUntrained && withEarlyEnd(endCondition(code, found), found);
  return end ? { ...end, type: 'Ready' } : undefined;
}

const isTraining = ({ report }: RecentReport): boolean =>
  report.hasEnded !== true && (report.loss !== null || report.age > 0);

/** While the run is not finished. */
function learningCondition(world: CodeWorld, found: Findings): DesiredCondition {
  const { model, now, reports, learners } = found;
  const { obstacle, working } = progressOf(world, found);
  const validators = learners.filter(counts).length;
  const begun = working.filter(isTraining);
  // The others wait for good if half of all have no working code.
  const goesOn = begun.length > 0 && 2 * working.length > validators;
  if (obstacle !== undefined && (!goesOn || obstacle.reason !== REASONS.WaitingForCode))
    return falseCondition('Learning', obstacle.reason, obstacle.message);
  const training = begun.filter(({ trainedAt = now }) => now - trainedAt < longestRoundMs(model.spec)).length;
  if (training > 0) {
    const message = `${training} of ${reports.length} validators are training this model.`;
    return trueCondition('Learning', REASONS.Reconciled, obstacle ? `${message} ${obstacle.message}` : message);
  }
  if (begun.length > 0) {
    const message =
      'No round has ended within three times code.timeoutSeconds. See kubectl get vn and the logs of the pods.';
    return falseCondition('Learning', REASONS.Stuck, message);
  }
  const ended = reports.filter(({ report }) => report.hasEnded).length;
  const message =
    ended === 0
      ? 'No validator has trained this model yet.'
      : `${ended} of ${validators} validators have ended the run. It is finished when a quorum has, and its version is stored. If this lasts, see kubectl get vn.`;
  return falseCondition('Learning', REASONS.Pending, message);
}
