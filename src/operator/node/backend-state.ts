import { findCondition, isGpuBackend, LOST_GPU_BACKEND, NODE_CONDITIONS, REASONS } from '../../api/index.ts';
import { validatorImage } from '../objects/pod.ts';
import { type DesiredCondition, falseCondition, trueCondition, unknownCondition } from '../reconcile/conditions.ts';
import { gpuRequestedBy } from './gpu.ts';
import type { NodeWorld } from './world.ts';

const TYPE = NODE_CONDITIONS.BackendReady;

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
  if (backend === 'onnxruntime' || backend === 'webgpu-software') {
    return falseCondition(
      TYPE,
      REASONS.GpuNotUsed,
      `A GPU was asked for (${askedBy}), but transformers run on the CPU (backend ${backend}). They need the image murmuration-gpu, ` +
        `a GPU in spec.resources.gpu, and a driver with Vulkan. The log has the cause: kubectl logs ${name} -c validator`,
    );
  }
  const problem = `A GPU was asked for (${askedBy}), but the validator trains on the CPU (backend ${backend})`;
  if (backend !== 'tensorflow') {
    const image = validatorImage(pod) ?? 'the image';
    return falseCondition(
      TYPE,
      REASONS.GpuNotUsed,
      `${problem}: TensorFlow for GPUs is not in ${image}, or cannot train. Set spec.image to murmuration-gpu of the same release. ` +
        `The log has the cause: kubectl logs ${node.metadata.name} -c validator`,
    );
  }
  const fix =
    askedBy.startsWith('spec.resources') || askedBy.startsWith('the limit')
      ? `Use the image murmuration-gpu, and see what TensorFlow says about the driver: kubectl logs ${node.metadata.name} -c validator`
      : 'Request a GPU in spec.resources.gpu, and use the image murmuration-gpu.';
  return falseCondition(TYPE, REASONS.GpuNotUsed, `${problem}: TensorFlow has found no GPU in the container. ${fix}`);
}
