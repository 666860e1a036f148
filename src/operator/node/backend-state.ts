import { findCondition, isGpuBackend, LOST_GPU_BACKEND, NODE_CONDITIONS, REASONS } from '../../api/index.ts';
import { validatorImage } from '../objects/pod.ts';
import { type DesiredCondition, falseCondition, trueCondition, unknownCondition } from '../reconcile/conditions.ts';
import { gpuRequestedBy } from './gpu.ts';
import type { NodeWorld } from './world.ts';

const TYPE = NODE_CONDITIONS.BackendReady;
const GPU_IMAGE = /(^|\/)murmuration-gpu([:@]|$)/;

/**
 * Condition BackendReady: False if a GPU was asked for and is not used. A validator without a working GPU trains on the CPU, so Ready
 * does not depend on this condition.
 */
export function backendCondition({
  node,
  pod,
  received,
}: Pick<NodeWorld, 'node' | 'pod' | 'received'>): DesiredCondition {
  const askedBy = gpuRequestedBy(node.spec);
  if (askedBy === undefined) return trueCondition(TYPE, REASONS.Reconciled, 'No GPU was asked for.');
  if (node.spec.backend === 'cpu') {
    return falseCondition(
      TYPE,
      REASONS.GpuNotUsed,
      `The pod gets a GPU (${askedBy}) that it does not use, because spec.backend is cpu. Remove one of the two.`,
    );
  }
  // The recorded backend may be that of an earlier pod, with another image or without a GPU.
  const isRecorded =
    pod?.metadata.uid === node.status?.podUid &&
    findCondition(node, NODE_CONDITIONS.Connected)?.reason !== REASONS.NoReports;
  const backend = received?.report.backend ?? (isRecorded ? node.status?.backend : undefined) ?? 'none';
  if (backend === 'none') return unknownCondition(TYPE, REASONS.Pending, 'The validator has not started to train yet.');
  if (isGpuBackend(backend)) return trueCondition(TYPE, REASONS.Reconciled, 'The validator computes on a GPU.');
  const { name } = node.metadata;
  if (backend === LOST_GPU_BACKEND) {
    return falseCondition(
      TYPE,
      REASONS.GpuLost,
      `The GPU has failed or run out of memory, so transformers run on the CPU. Follow the log of the validator, then run: kubectl delete pod ${name}`,
    );
  }
  const isRequested = askedBy.startsWith('spec.resources') || askedBy.startsWith('the limit');
  return falseCondition(
    TYPE,
    REASONS.GpuNotUsed,
    `A GPU was asked for (${askedBy}), but ${whyOnCpu(backend, validatorImage(pod) ?? 'the image', isRequested)} ` +
      `The log has the cause: kubectl logs ${name} -c validator`,
  );
}

/** What computes on the CPU, and what to change. It advises only what the validator does not have yet. */
function whyOnCpu(backend: string, image: string, isRequested: boolean): string {
  const isGpuImage = GPU_IMAGE.test(image);
  const steps = [
    ...(isRequested ? [] : ['Request a GPU in spec.resources.gpu.']),
    ...(isGpuImage ? [] : ['Set spec.image to murmuration-gpu of the same release.']),
  ];
  if (backend === 'onnxruntime' || backend === 'webgpu-software')
    return [`transformers run on the CPU (backend ${backend}).`, ...steps, 'The node needs a driver with Vulkan.'].join(
      ' ',
    );
  const cause =
    backend === 'tensorflow'
      ? 'TensorFlow has found no GPU in the container.'
      : isGpuImage
        ? 'TensorFlow for GPUs cannot train here.'
        : `TensorFlow for GPUs is not in ${image}, or cannot train.`;
  const hardware = 'The node needs an NVIDIA driver, and a GPU that docs/operations/gpu.md lists for TensorFlow.';
  return [`the validator trains on the CPU (backend ${backend}): ${cause}`, ...steps, hardware].join(' ');
}
