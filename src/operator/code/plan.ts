/** Which training pods are created and deleted. Pure. */
import { LABELS } from '../../api/index.ts';
import { controllerOf, type Existing, Pod } from '../../lib/kube/index.ts';
import { isOutOfService } from '../model/learners.ts';
import { isSuspended } from '../objects/effective-spec.ts';
import { isPodTerminal, podHashOf } from '../objects/pod.ts';
import { isConvicted } from '../objects/stake.ts';
import { isStopped, mustStop } from '../objects/stopped.ts';
import { type Action, deletion } from '../reconcile/action.ts';
import { endOf } from './ended-pod.ts';
import { buildTrainingPod, trainingPodHash } from './pod.ts';
import { isFinished } from './run.ts';
import { chooseRuntime } from './runtime.ts';
import type { CodeWorld, Trainer } from './world.ts';

/**
 * Gives each trainer one pod until the run is finished. A pod that has ended is deleted only once its successor exists, which
 * carries the number of failures on.
 */
export function planPods(world: CodeWorld): readonly Action[] {
  const names = new Set<string | undefined>(world.trainers.map(({ node }) => node.metadata.name));
  const strays = world.pods.filter((pod) => isPresent(pod) && !names.has(validatorOf(pod)));
  return [...strays.map((pod) => deletion(Pod, pod)), ...world.trainers.flatMap((one) => planTrainer(world, one))];
}

function planTrainer(world: CodeWorld, trainer: Trainer): readonly Action[] {
  const { node } = trainer;
  if (node.spec.paused) return [];
  const choice = chooseRuntime(world, node);
  const pods = podsOf(world, trainer);
  if (
    choice.is === 'refused' ||
    isFinished(world.model) ||
    isSuspended(world.model) ||
    isStopped(node) ||
    isConvicted(node)
  )
    return pods.map((pod) => deletion(Pod, pod));
  const current = currentPod(world, trainer);
  const deletions = pods.filter((pod) => pod !== current).map((pod) => deletion(Pod, pod));
  const end = current && endOf(current);
  const isDue =
    current === undefined || (end !== undefined && world.now >= end.replaceAt && !isDismissed(trainer, current));
  if (!isDue || !mayStart(world, trainer)) return deletions;
  const object = buildTrainingPod(world, trainer, choice.runtime, end?.failures ?? 0);
  // A quota may have no room for both pods, so an outdated one goes first.
  return deletions.length > 0 ? deletions : [{ do: 'create', kind: Pod, object }];
}

/** The pod that was made for the present spec and runtime. One that has not ended goes first, then the last to have ended. */
export function currentPod(world: CodeWorld, trainer: Trainer): Existing<Pod> | undefined {
  const choice = chooseRuntime(world, trainer.node);
  if (choice.is === 'refused') return undefined;
  const hash = trainingPodHash(world, trainer, choice.runtime);
  const fitting = podsOf(world, trainer)
    .filter((pod) => podHashOf(pod) === hash && controllerOf(pod)?.uid === world.model.metadata.uid)
    .toSorted((a, b) => (orderOf(a) < orderOf(b) ? -1 : 1));
  return fitting.find((pod) => !isPodTerminal(pod)) ?? fitting.at(-1);
}

/** In how many ms the next successor is due; undefined if none is waiting. */
export function untilNextPod(world: CodeWorld): number | undefined {
  const waits = world.pods.map((pod) => (endOf(pod)?.replaceAt ?? 0) - world.now).filter((ms) => ms > 0);
  return waits.length === 0 ? undefined : Math.min(...waits);
}

/** Whether the code has ended because its validator needs it no more. */
export const isDismissed = ({ hasEnded }: Trainer, pod: Pod): boolean => hasEnded && pod.status?.phase === 'Succeeded';

/** No GPU is taken for a validator that cannot use it. One that is leaving keeps its pod, since it still votes. */
const mayStart = ({ isChartered }: CodeWorld, { node }: Trainer): boolean =>
  isChartered && !isOutOfService(node) && !mustStop(node) && node.metadata.deletionTimestamp === undefined;

const podsOf = ({ pods }: CodeWorld, { node }: Trainer): readonly Existing<Pod>[] =>
  pods.filter((pod) => isPresent(pod) && validatorOf(pod) === node.metadata.name);

const isPresent = ({ metadata }: Pod): boolean => metadata.deletionTimestamp === undefined;

const validatorOf = ({ metadata }: Pod): string | undefined => metadata.labels?.[LABELS.trainingFor];

const orderOf = ({ metadata }: Pod): string => `${metadata.creationTimestamp} ${metadata.name}`;
