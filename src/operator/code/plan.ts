/** Which training pods or serving pods are created and deleted. Pure. */
import type { Runtime } from '../../api/index.ts';
import { controllerOf, type Existing, Pod } from '../../lib/kube/index.ts';
import { isOutOfService } from '../model/learners.ts';
import { isSuspended } from '../objects/effective-spec.ts';
import { isPodTerminal, isPresent, podHashOf } from '../objects/pod.ts';
import { isConvicted } from '../objects/stake.ts';
import { isStopped, mustStop } from '../objects/stopped.ts';
import { type Applicant, isMisplaced, placesOf } from '../queue/groups.ts';
import { inPlace, type Place, placeOf, roleOf } from '../queue/queued-pod.ts';
import { planStandings } from '../queue/standing.ts';
import { type Action, deletion } from '../reconcile/action.ts';
import { earlierFailures, endOf, hasCodeSucceeded, planSidecarStop } from './ended-pod.ts';
import { buildTrainingPod, trainingPodHash } from './pod.ts';
import { isFinished } from './run.ts';
import { chooseRuntime } from './runtime.ts';
import { type CodeWorld, type Trainer, validatorOf } from './world.ts';

interface Duty {
  readonly trainer: Trainer;
  /** Undefined if the trainer must have no pod. */
  readonly runtime: Runtime | undefined;
}

/**
 * Gives each trainer one pod until the run is finished, or while its predictor is served. A pod that has ended is deleted only once its successor exists, which
 * carries the number of failures on.
 */
export function planPods(world: CodeWorld): readonly Action[] {
  const names = new Set<string | undefined>(world.trainers.map(({ node }) => node.metadata.name));
  const strays = world.pods.filter((pod) => isPresent(pod) && !names.has(validatorOf(pod)));
  const duties = world.trainers.map((trainer) => ({ trainer, runtime: runtimeToRun(world, trainer) }));
  const places = placesOf({
    owner: world.model.metadata,
    applicants: duties.flatMap((duty) => applicantOf(world, duty) ?? []),
    pods: world.pods,
    isComplete: true,
  });
  return [
    ...strays.map((pod) => deletion(Pod, pod)),
    ...duties.flatMap((duty) => planTrainer(world, duty, places.get(duty.trainer.node.metadata.name))),
    ...planStandings(world.pods),
  ];
}

/** @param place where its pod belongs, if the runtime has a queue and no pod is admitted yet */
function planTrainer(world: CodeWorld, { trainer, runtime }: Duty, place: Place | undefined): readonly Action[] {
  if (trainer.node.spec.paused) return [];
  const pods = podsOf(world, trainer);
  if (runtime === undefined) return pods.map((pod) => deletion(Pod, pod));
  const create = (failures: number): Action => ({
    do: 'create',
    kind: Pod,
    object: inPlace(buildTrainingPod(world, trainer, runtime, failures), place),
  });
  const current = currentPod(world, trainer);
  const deletions = pods.filter((pod) => pod !== current).map((pod) => deletion(Pod, pod));
  // A quota may have no room for both pods, so an outdated one goes first.
  if (deletions.length > 0) return deletions;
  const stop = current === undefined ? [] : planSidecarStop(current);
  if (!mayStart(world, trainer) || awaitedPredecessor(world, trainer) !== undefined) return stop;
  if (current === undefined) return [create(0)];
  if (isMisplaced(current, place)) return [deletion(Pod, current), create(earlierFailures(current))];
  const end = endOf(current);
  const isDue = end !== undefined && world.now >= end.replaceAt && !isDismissed(trainer, current);
  const holdsPlace = runtime.queue !== undefined && !isPodTerminal(current);
  return isDue && !holdsPlace ? [...stop, create(end.failures)] : stop;
}

function runtimeToRun(world: CodeWorld, { node }: Trainer): Runtime | undefined {
  const hasNoWork = world.predictor === undefined && (isFinished(world.model) || isSuspended(world.model));
  if (hasNoWork || isStopped(node) || isConvicted(node)) return undefined;
  const choice = chooseRuntime(world, node);
  return choice.is === 'allowed' ? choice.runtime : undefined;
}

/** A validator that is not ready yet applies too. Otherwise the first one to be ready would take a GPU, and wait with it for the others. */
function applicantOf(world: CodeWorld, { trainer, runtime }: Duty): Applicant | undefined {
  const { node } = trainer;
  if (node.spec.paused || runtime?.queue === undefined || isLeaving(trainer)) return undefined;
  const pod = currentPod(world, trainer);
  if (pod !== undefined && isDismissed(trainer, pod)) return undefined;
  const role = roleOf(buildTrainingPod(world, trainer, runtime, 0), runtime.queue);
  return { name: node.metadata.name, queue: runtime.queue, role, pod };
}

/** A deleted pod that still has its place in a group. Kueue would delete a successor as one pod too many. */
export const awaitedPredecessor = ({ pods }: CodeWorld, { node }: Trainer): Pod | undefined =>
  pods.find((pod) => !isPresent(pod) && validatorOf(pod) === node.metadata.name && placeOf(pod) !== undefined);

/** The pod that was made for the present spec and runtime. One that has not ended goes first, then the last to have ended. */
export function currentPod(world: CodeWorld, trainer: Trainer): Existing<Pod> | undefined {
  const choice = chooseRuntime(world, trainer.node);
  if (choice.is === 'refused') return undefined;
  const hash = trainingPodHash(world, trainer, choice.runtime);
  const fitting = podsOf(world, trainer)
    .filter((pod) => podHashOf(pod) === hash && controllerOf(pod)?.uid === world.model.metadata.uid)
    .toSorted((a, b) => (orderOf(a) < orderOf(b) ? -1 : 1));
  return fitting.find((pod) => endOf(pod) === undefined) ?? fitting.at(-1);
}

/** In how many ms the next successor is due; undefined if none is waiting. */
export function untilNextPod(world: CodeWorld): number | undefined {
  const waits = world.pods.map((pod) => (endOf(pod)?.replaceAt ?? 0) - world.now).filter((ms) => ms > 0);
  return waits.length === 0 ? undefined : Math.min(...waits);
}

/** Whether the code has ended because its validator needs it no more. */
export const isDismissed = ({ hasEnded }: Trainer, pod: Pod): boolean =>
  hasEnded && (pod.status?.phase === 'Succeeded' || hasCodeSucceeded(pod));

/** No GPU is taken for a validator that cannot use it. One that is leaving keeps its pod, since it still votes. */
const mayStart = ({ isChartered }: CodeWorld, trainer: Trainer): boolean =>
  isChartered && !isOutOfService(trainer.node) && !isLeaving(trainer);

const isLeaving = ({ node }: Trainer): boolean => mustStop(node) || node.metadata.deletionTimestamp !== undefined;

const podsOf = ({ pods }: CodeWorld, { node }: Trainer): readonly Existing<Pod>[] =>
  pods.filter((pod) => isPresent(pod) && validatorOf(pod) === node.metadata.name);

const orderOf = ({ metadata }: Pod): string => `${metadata.creationTimestamp} ${metadata.name}`;
