/** The runtime as serving pods have it. They can run for months, so they hold a GPU only if `serving` asks for one. Pure. */
import type { Runtime } from '../../api/index.ts';
import { defined, isRecord } from '../../lib/base/index.ts';
import { isGpuResource } from '../node/gpu.ts';

export function servingRuntimeOf({ serving, queue: _, resources, podTemplate, ...runtime }: Runtime): Runtime {
  const { gpu: _gpu, ...amounts } = resources ?? {};
  const { resourceClaims: _claims, ...spec } = podTemplate?.spec ?? {};
  return {
    ...runtime,
    resources: serving?.resources ?? (withoutGpus(amounts) as Runtime['resources']),
    ...defined({ podTemplate: serving?.podTemplate ?? (podTemplate && { ...podTemplate, spec: inContainers(spec) }) }),
  };
}

function withoutGpus({ claims: _, ...resources }: Readonly<Record<string, unknown>>): object {
  const kept = (amounts: unknown): unknown =>
    isRecord(amounts) ? Object.fromEntries(Object.entries(amounts).filter(([name]) => !isGpuResource(name))) : amounts;
  return Object.fromEntries(Object.entries(resources).map(([kind, amounts]) => [kind, kept(amounts)]));
}

function inContainers(spec: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const changed = (one: unknown): unknown =>
    isRecord(one) && isRecord(one.resources) ? { ...one, resources: withoutGpus(one.resources) } : one;
  const lists = ['containers', 'initContainers'].flatMap((name) =>
    Array.isArray(spec[name]) ? [[name, spec[name].map(changed)]] : [],
  );
  return { ...spec, ...Object.fromEntries(lists) };
}
