/** What the status of a Model says about its code. Pure. */
import { REASONS } from '../../api/index.ts';
import type { Findings } from '../model/findings.ts';
import { isEarlyStopped, ROUNDS_COMPLETED } from '../model/improving.ts';
import type { ModelPart } from '../model/part.ts';
import { isTrainingStopped } from '../model/target-progress.ts';
import { counts, type RecentReport, type Reported } from '../model/world.ts';
import { longestRoundMs } from '../objects/effective-spec.ts';
import { type DesiredCondition, falseCondition, trueCondition } from '../reconcile/conditions.ts';
import { type Obstacle, obstacleOf } from './obstacles.ts';
import { codeStatus } from './run.ts';
import type { CodeWorld } from './world.ts';

/** Those that need a user come first. */
const ORDER: readonly Obstacle['reason'][] = [REASONS.RuntimeRefused, REASONS.CodeFailed, REASONS.WaitingForCode];

export function codePart(world: CodeWorld, reported: Reported): ModelPart {
  const code = codeStatus(reported);
  const isOver = code.finished !== undefined;
  return {
    status: { code },
    whyNotReady: (found) => (isOver && found.versions.version !== undefined ? undefined : whyNotReady(world, found)),
    learning: (found) =>
      isOver ? falseCondition('Learning', REASONS.RoundsCompleted, ROUNDS_COMPLETED) : learningCondition(world, found),
  };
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
  return { obstacle, working };
}

/** A Model is ready if it trains or has a version to pull. As for other Models, an error that needs a user goes before both. */
function whyNotReady(world: CodeWorld, found: Findings): DesiredCondition | undefined {
  const { obstacle, working } = progressOf(world, found);
  const blocked = obstacle && falseCondition('Ready', obstacle.reason, obstacle.message);
  if (obstacle !== undefined && obstacle.reason !== REASONS.WaitingForCode) return blocked;
  if (found.versions.version !== undefined || working.some(hasBegun)) return undefined;
  return blocked ?? falseCondition('Ready', REASONS.InProgress, 'No validator has evaluated the first weights yet.');
}

const hasBegun = ({ report }: RecentReport): boolean => report.loss !== null || report.age > 0;

/** Undefined if the target, early stopping or a stuck validator explains the state, as for any Model. */
function learningCondition(world: CodeWorld, found: Findings): DesiredCondition | undefined {
  const { model, now, reports, learners } = found;
  const { obstacle, working } = progressOf(world, found);
  const running = working.filter(({ report }) => report.hasEnded !== true);
  if (obstacle !== undefined && (running.length === 0 || obstacle.reason !== REASONS.WaitingForCode))
    return falseCondition('Learning', obstacle.reason, obstacle.message);
  if (reports.every(({ report }) => report.hasEnded)) {
    const message = `${reports.length} of ${learners.filter(counts).length} validators have trained all rounds. The run ends when all have, and its version is stored. If this lasts, see kubectl get vn.`;
    return falseCondition('Learning', REASONS.Pending, message);
  }
  if (isTrainingStopped(model, found.goal) || isEarlyStopped(model, found.improving)) return undefined;
  const training = running
    .filter(hasBegun)
    .filter(({ trainedAt = now }) => now - trainedAt < longestRoundMs(model.spec));
  if (training.length === 0) return obstacle && falseCondition('Learning', obstacle.reason, obstacle.message);
  const message = `${training.length} of ${reports.length} validators are training this model.`;
  return trueCondition('Learning', REASONS.Reconciled, obstacle ? `${message} ${obstacle.message}` : message);
}
