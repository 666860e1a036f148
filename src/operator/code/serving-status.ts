/** Condition Serving of a Model with code, where its pods know more than the reports. Pure. */
import { REASONS } from '../../api/index.ts';
import type { Findings } from '../model/findings.ts';
import { amongServing, isAnswered } from '../model/working-condition.ts';
import { counts, recentReports } from '../model/world.ts';
import { type DesiredCondition, falseCondition } from '../reconcile/conditions.ts';
import { type Obstacle, obstacleOf } from './obstacles.ts';
import type { CodeWorld } from './world.ts';

const ON_CPU =
  'A serving pod runs the script up to where it joins, and has a GPU only if serving.resources of the runtime asks for one.';

/** @param worlds those of the predictors that are to answer */
export function whyNotServing(worlds: readonly CodeWorld[], all: Findings): DesiredCondition | undefined {
  const found = amongServing(all);
  const awake = new Set(found.learners.filter((one) => counts(one) && !one.isAsleep).map(({ node }) => node));
  const reports = recentReports(found);
  const obstacles = worlds.flatMap((world) =>
    world.trainers.flatMap((trainer): readonly Obstacle[] => {
      const { name } = trainer.node.metadata;
      const problem = reports.find(({ node }) => node === name)?.report.servingProblem;
      const ofPod = obstacleOf(world, trainer, undefined);
      const obstacle =
        ofPod ?? (problem === undefined ? undefined : ({ reason: REASONS.CodeFailed, message: problem } as const));
      return obstacle && awake.has(name) ? [{ ...obstacle, message: `${name}: ${obstacle.message}` }] : [];
    }),
  );
  const failure = obstacles.find(({ reason }) => reason !== REASONS.WaitingForCode);
  const { servedVersion, lostVersion } = { ...all.served, ...all.versions };
  if (lostVersion !== undefined) return undefined;
  if (failure === undefined)
    return obstacles[0] && servedVersion && !isAnswered(found)
      ? falseCondition('Serving', REASONS.Pending, obstacles[0].message)
      : undefined;
  const still = servedVersion && isAnswered(found) ? `Version ${servedVersion.age} answers. ` : '';
  const advice = failure.message.includes('exit code') ? `${ON_CPU} ` : '';
  return falseCondition('Serving', REASONS.ServingFailed, `${still}${advice}${failure.message}`);
}
