import { z } from 'zod';
import type { ValidatorNode } from '../kinds.ts';

/**
 * Whether an extended resource is a GPU or a part of one: `nvidia.com/gpu`, `nvidia.com/gpu.shared`, `nvidia.com/mig-1g.5gb`,
 * `gpu.intel.com/i915`.
 */
export const isGpuResource = (name: string): boolean => name.includes('/') && /gpu|\/mig-/i.test(name);

/** Scheduler messages about ResourceClaims; "no new claims to deallocate" is part of every message and means nothing. */
const NO_DEVICE =
  /resource ?claim|cannot allocate all claims|trying to allocate devices|device class \S+ does not exist/i;

/**
 * Whether the scheduler found no node because of the GPU. Its messages are those of the plugins noderesources (fit.go) and
 * dynamicresources (dynamicresources.go).
 */
export const lacksGpu = (message: string): boolean =>
  NO_DEVICE.test(message) ||
  [...message.matchAll(/insufficient ([^\s,]+)/gi)].some(([, resource = '']) => isGpuResource(resource));

/** The parts of a pod template that can ask for a GPU. */
const templateSpecSchema = z.looseObject({
  containers: z.array(
    z.looseObject({
      name: z.string(),
      env: z.array(z.looseObject({ name: z.string(), value: z.unknown().optional() })).nullish(),
      resources: z.looseObject({ limits: z.record(z.string(), z.unknown()).nullish() }).nullish(),
    }),
  ),
});

/** The setting that requests a GPU, for messages; undefined if none does. Read from the spec, since cached pods are trimmed. */
export function gpuRequestedBy({ backend, resources, podTemplate }: ValidatorNode['spec']): string | undefined {
  if (resources.gpu !== undefined) return 'spec.resources.gpu';
  const patch = podTemplate?.spec === undefined ? undefined : templateSpecSchema.safeParse(podTemplate.spec).data;
  const container = patch?.containers.find(({ name }) => name === 'validator');
  const limit = Object.keys({ ...resources.limits, ...container?.resources?.limits }).find(isGpuResource);
  if (limit !== undefined) return `the limit ${limit}`;
  if (backend === 'gpu') return 'spec.backend';
  const chosen = container?.env?.find(({ name }) => name === 'MURMURATION_BACKEND')?.value;
  return chosen === 'tensorflow-gpu' ? 'MURMURATION_BACKEND' : undefined;
}
