/** Condition BackendReady of a Model whose training pods hold a GPU. Pure. */
import { MODEL_CONDITIONS, REASONS, type ShownSite } from '../../api/index.ts';
import { type DesiredCondition, falseCondition, trueCondition, unknownCondition } from '../reconcile/conditions.ts';
import { holdsGpu } from './pod.ts';
import { chooseRuntime } from './runtime.ts';
import type { CodeWorld } from './world.ts';

const TYPE = MODEL_CONDITIONS.BackendReady;

/** @returns undefined if no pod holds a GPU, also after the run */
export function gpuCondition(
  world: CodeWorld,
  sites: readonly ShownSite[],
  isOver: boolean,
): DesiredCondition | undefined {
  const holders = world.trainers.flatMap(({ node }) => {
    const choice = chooseRuntime(world, node);
    return choice.is === 'allowed' && holdsGpu(choice.runtime) ? [node.metadata.name] : [];
  });
  if (holders.length === 0 || isOver) return undefined;
  const told = sites.filter(({ name, usesGpu }) => holders.includes(name) && usesGpu !== undefined);
  const idle = told.filter(({ usesGpu }) => !usesGpu).map(({ name }) => name);
  if (told.length === 0)
    return unknownCondition(TYPE, REASONS.Pending, 'No code has told yet whether it uses its GPU.');
  if (idle.length === 0) return trueCondition(TYPE, REASONS.Reconciled, 'The code computes on a GPU.');
  const runtime = `runtime ${world.code.runtime}`;
  return falseCondition(
    TYPE,
    REASONS.GpuNotUsed,
    `The code of ${idle.join(', ')} holds a GPU, but has trained on the CPU. Move the model to the GPU, and use an image whose framework ` +
      `is built for it. If it finds none, set this in the podTemplate of ${runtime}: on GKE, LD_LIBRARY_PATH=/usr/local/nvidia/lib64 ` +
      `for container code; on k3s, runtimeClassName: nvidia. Or remove the GPU from ${runtime}.`,
  );
}
