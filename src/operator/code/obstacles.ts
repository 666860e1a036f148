/** What keeps the code of a Model from training on a validator, and the fix. Pure. */
import { REASONS } from '../../api/index.ts';
import type { Pod } from '../../lib/kube/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import { isOutOfService } from '../model/learners.ts';
import { lacksGpu } from '../node/gpu.ts';
import { finalizerText, isImageMissing, schedulingFix, whyGated } from '../node/pod-state.ts';
import { type EndedPod, endOf } from './ended-pod.ts';
import { awaitedPredecessor, currentPod, isDismissed } from './plan.ts';
import { chooseRuntime } from './runtime.ts';
import { type CodeWorld, purposeOf, type Trainer } from './world.ts';

export interface Obstacle {
  readonly reason: 'RuntimeRefused' | 'CodeFailed' | 'WaitingForCode';
  readonly message: string;
}

/** The validator knows what the code has said, and the pod shows why it says nothing. @param report about the present spec */
export function obstacleOf(world: CodeWorld, trainer: Trainer, report: ModelReport | undefined): Obstacle | undefined {
  const choice = chooseRuntime(world, trainer.node);
  if (choice.is === 'refused') return { reason: REASONS.RuntimeRefused, message: choice.message };
  const pod = currentPod(world, trainer);
  const problem = report?.problem;
  if (problem?.reason === REASONS.CodeFailed)
    return { reason: REASONS.CodeFailed, message: pod ? `${problem.message}\n${logsOf(pod)}` : problem.message };
  if (pod === undefined) return waiting(whyNoPod(world, trainer));
  if (isDismissed(trainer, pod)) return undefined;
  const end = endOf(pod);
  if (end !== undefined) return endedObstacle(world, pod, end);
  if (pod.status?.phase !== 'Running') return waiting(whyGated(pod) ?? whyNotRunning(pod));
  if (problem?.reason !== REASONS.WaitingForCode) return undefined;
  return waiting(`Pod ${pod.metadata.name} is running, but its code has not joined yet. ${logsOf(pod)}`);
}

const waiting = (message: string): Obstacle => ({ reason: REASONS.WaitingForCode, message });

const nameOf = ({ metadata }: Pod): string => `${metadata.name} -n ${metadata.namespace}`;

const logsOf = (pod: Pod, container = 'code'): string => `See kubectl logs ${nameOf(pod)} -c ${container}`;

const quoted = (message: string | undefined): string =>
  (message ?? 'no message').trim().slice(0, 300).replace(/\.$/, '');

function whyNoPod(world: CodeWorld, trainer: Trainer): string {
  const [{ node }, pod] = [trainer, `${purposeOf(world)} pod`];
  if (node.spec.paused) return `The ValidatorNode is paused, so it gets no ${pod}. Set its paused to false.`;
  const last = awaitedPredecessor(world, trainer);
  if (last !== undefined)
    return `The next training pod waits until pod ${last.metadata.name} is gone.${finalizerText(last)}`;
  return isOutOfService(node)
    ? `The ${pod} is created once the validator is ready. See kubectl get vn.`
    : `The ${pod} is being created.`;
}

/** The words are those of pkg/kubelet/eviction/helpers.go. */
const OUT_OF_DISK = /ephemeral[- ](local )?storage/;

/** One pod can be evicted or killed for no fault of the code. */
function endedObstacle(
  { predictor }: CodeWorld,
  pod: Pod,
  { failures, replaceAt, exit, stopMessage }: EndedPod,
): Obstacle {
  const { name } = pod.metadata;
  const count = failures === 1 ? '' : ` ${failures} pods in a row have ended.`;
  const next = `${count} The next pod starts at ${new Date(replaceAt).toISOString().slice(11, 19)} UTC.`;
  const reason = failures === 1 ? REASONS.WaitingForCode : REASONS.CodeFailed;
  const stopped = `Pod ${name} was stopped: ${quoted(stopMessage)}.${next}`;
  if (OUT_OF_DISK.test(stopMessage ?? ''))
    return {
      reason,
      message: `${stopped} Downloads and /tmp are on the disk of the node. Raise ephemeral-storage in resources.requests and resources.limits of the runtime.`,
    };
  if (exit === undefined || stopMessage !== undefined)
    return waiting(`${stopped} See kubectl describe pod ${nameOf(pod)}`);
  const message = exit.isOutOfMemory
    ? `Container ${exit.container} of pod ${name} has run out of memory.${next} Raise resources.limits.memory of the runtime.`
    : `Container ${exit.container} of pod ${name} has ended with exit code ${exit.code}${predictor ? '' : ' before the training was over'}.${next} ${logsOf(pod, exit.container)}`;
  return { reason, message };
}

function whyNotRunning(pod: Pod): string {
  const { name } = pod.metadata;
  const { conditions = [], initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const scheduled = conditions.find(({ type }) => type === 'PodScheduled');
  if (scheduled?.status === 'False') {
    const fix = lacksGpu(scheduled.message ?? '')
      ? 'Add a node with a free GPU, or remove resources.gpu from the runtime.'
      : 'Add a node, or correct resources or podTemplate of the runtime.';
    return `Pod ${name} cannot be scheduled: ${quoted(scheduled.message)}. ${schedulingFix(scheduled.message ?? '', fix)}`;
  }
  const blocked = [...initContainerStatuses, ...containerStatuses].find(({ state }) => state?.waiting?.message);
  const detail = quoted(blocked?.state?.waiting?.message);
  if (isImageMissing(pod))
    return `Pod ${name} cannot pull its image: ${detail}. Correct code.image, the image of the runtime, or imagePullSecrets of the validator.`;
  if (blocked !== undefined)
    return `Container ${blocked.name} of pod ${name} cannot be created: ${detail}. Create the missing object, or correct podTemplate of the runtime.`;
  return `Pod ${name} is starting, or waits for uploaded code. If this lasts, see the condition Replicated, and kubectl describe pod ${nameOf(pod)}`;
}
