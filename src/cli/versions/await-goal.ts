/** Waits until all validators answer with the version that a rollback or a promotion has chosen. */

import {
  findCondition,
  isServed,
  isTrue,
  MODEL_CONDITIONS,
  type Model,
  REASONS,
  unattendedStateOf,
} from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { listedKinds } from '../../client/cluster/list.ts';
import { readState, WaitNotes } from '../../client/cluster/wait-notes.ts';
import { isAsleep } from '../../client/cluster/wake.ts';
import { failed, reasonOf, timedOut } from '../../client/errors.ts';
import { duration } from '../../client/numbers.ts';
import { keyOf } from '../../lib/kube/index.ts';
import type { Io } from '../io.ts';
import { isTransient } from '../up/follow.ts';
import type { Report } from '../up/show-steps.ts';
import type { Goal } from './plans.ts';
import { isObserved, ServingWatch, servingText } from './serving-watch.ts';
import { pinOf } from './stored.ts';

const POLL_MS = 250;

export interface GoalOptions {
  /** The Model after the change. */
  readonly written: Model;
  readonly goal: Goal;
  /** Milliseconds. */
  readonly timeout: number;
}

/** Whether all validators that could answer are stopped, so that waiting would not help. */
export const isUnattended = (model: Model): boolean =>
  isServed(model)
    ? model.status?.serving?.validators?.total === 0 && !isAsleep(model, 'serving')
    : findCondition(model, MODEL_CONDITIONS.Ready)?.reason === REASONS.ScaledToZero;

/** @returns the Model as it is at the end @throws CommandError */
export async function awaitGoal(
  connection: Connection,
  { written, goal, timeout }: GoalOptions,
  report: Report,
  io: Io,
): Promise<Model> {
  const { name } = written.metadata;
  const { client, where } = connection;
  const notes = new WaitNotes({ now: io.now, note: report.note });
  const watch = new ServingWatch();
  let stage = 'the operator has not seen the change yet';
  for (const end = io.now() + timeout; io.now() < end; await io.wait(POLL_MS, io.signal)) {
    try {
      const model = stillAsWritten(await client.find(listedKinds.models, keyOf(written)), written);
      if (isObserved(model)) {
        if (isUnattended(model) || (isReached(model, goal) && watch.hasArrived(model))) return model;
        throwIfNotFound(model, where);
        stage = isReached(model, goal) ? `${servingText(model)} serve it` : 'validators have not loaded it yet';
      }
      report.say(stage);
      const isSettled = isTrue(model, 'Ready') && isObserved(model);
      notes.see(
        isSettled ? unattendedStateOf([model], client.serverTime(io.now())) : await readState(connection, model, io),
      );
    } catch (error) {
      if (!isTransient(error)) throw error;
      report.say(`${reasonOf(error)} Trying again.`);
    }
  }
  throw timedOut(
    `The Model ${name} names the version, but after ${duration(timeout)} ${stage}.`,
    `The change stays. See why: murmur status ${where}`,
  );
}

function stillAsWritten(model: Model | undefined, written: Model): Model {
  const { name, uid } = written.metadata;
  if (model === undefined || model.metadata.uid !== uid) throw failed(`The Model ${name} was deleted.`);
  const choiceOf = (one: Model): string => `${pinOf(one)} ${one.spec.serving?.gate?.promoted}`;
  if (choiceOf(model) === choiceOf(written)) return model;
  throw failed(
    `Somebody else has changed which version of ${name} answers.`,
    'If the Model is managed in Git, commit the change that --dry-run prints.',
  );
}

function isReached({ status }: Model, goal: Goal): boolean {
  const { servedVersion: served, bestVersion: best, heldBack, serving } = status ?? {};
  if (goal.is === 'latest') return serving?.policy === 'latest';
  if (goal.is === 'pinned') return served?.cid === goal.cid;
  // The version that was pinned can have a higher number than the best one.
  const isBest = best === undefined || (served?.age ?? 0) <= best.age;
  return (
    served !== undefined && served.age >= goal.from && isBest && (heldBack === undefined || heldBack.age > served.age)
  );
}

function throwIfNotFound(model: Model, where: string): void {
  const serving = findCondition(model, MODEL_CONDITIONS.Serving);
  const isHopeless = serving?.reason === REASONS.VersionNotFound || serving?.reason === REASONS.ServingFailed;
  if (isHopeless && serving.observedGeneration === model.metadata.generation)
    throw failed(serving.message, `See which versions are stored: murmur versions ${model.metadata.name} ${where}`);
}
