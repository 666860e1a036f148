import { isRecord } from '../../../lib/base/index.ts';
import { invalidValue } from '../../fields/schema/causes.ts';
import type { Fields, KubeObject, Ref } from '../../json.ts';
import { asRecord } from '../../json.ts';
import type { Patch, WriteOptions, WriteResult } from '../../objects.ts';
import type { Resource } from '../../resource.ts';
import { badRequest, invalid, notFound } from '../../status-error.ts';
import type { StoreContext } from '../context.ts';
import { patchedBy } from './patch.ts';
import { existing, update } from './update.ts';

const API_VERSION = 'autoscaling/v1';

/** Returns the Scale of an object, for `kubectl scale` and autoscalers. @throws StatusError */
export function scaleOf(resource: Resource, object: KubeObject): KubeObject {
  const { scale } = resource;
  const { name, namespace, uid, resourceVersion, creationTimestamp } = object.metadata;
  if (scale === undefined) throw notFound(resource, name);
  const selector =
    scale.labelSelectorPath === undefined ? undefined : valueAt(object, stepsOf(scale.labelSelectorPath));
  return {
    kind: 'Scale',
    apiVersion: API_VERSION,
    metadata: { name, namespace, uid, resourceVersion, creationTimestamp } as KubeObject['metadata'],
    spec: { replicas: valueAt(object, stepsOf(scale.specReplicasPath)) ?? 0 },
    status: {
      replicas: valueAt(object, stepsOf(scale.statusReplicasPath)) ?? 0,
      ...(typeof selector === 'string' && selector !== '' ? { selector } : {}),
    },
  };
}

/** Sets the number of replicas. @throws StatusError */
export function replaceScale(
  context: StoreContext,
  resource: Resource,
  ref: Ref,
  body: unknown,
  options: WriteOptions,
): WriteResult {
  const before = existing(context, resource, ref);
  if (!isRecord(body)) throw badRequest('the object provided is unrecognized (must be of type Scale)');
  const metadata = asRecord(body.metadata);
  const replicas = isRecord(body.spec) ? (body.spec.replicas ?? 0) : 0;
  if (typeof replicas !== 'number' || !Number.isInteger(replicas) || replicas < 0) {
    const path = resource.scale?.specReplicasPath ?? 'spec.replicas';
    throw invalid(resource, ref.name, [invalidValue(path, replicas, 'should be a non-negative integer')]);
  }
  const scaled = withValueAt(before, stepsOf(resource.scale?.specReplicasPath ?? ''), replicas) as KubeObject;
  const { resourceVersion = before.metadata.resourceVersion } = metadata;
  const object = { ...scaled, metadata: { ...scaled.metadata, resourceVersion } } as KubeObject;
  const written = update(context, resource, before, { object, warnings: [] }, options);
  return { ...written, object: scaleOf(resource, written.object) };
}

/** Applies a patch to the Scale. @throws StatusError */
export function patchScale(
  context: StoreContext,
  resource: Resource,
  ref: Ref,
  by: Patch,
  options: WriteOptions,
): WriteResult {
  const present = scaleOf(resource, existing(context, resource, ref));
  // A Scale has no lists, so apply is the same as a merge patch.
  const patched = patchedBy(context, resource, present, by.type === 'json' ? by : { type: 'merge', body: by.body });
  return replaceScale(context, resource, ref, patched, options);
}

const stepsOf = (path: string): readonly string[] => path.replace(/^\./, '').split('.');

function valueAt(object: unknown, steps: readonly string[]): unknown {
  return steps.reduce((at, step) => (isRecord(at) ? at[step] : undefined), object);
}

function withValueAt(object: unknown, [step, ...rest]: readonly string[], value: unknown): unknown {
  if (step === undefined) return value;
  const fields: Fields = asRecord(object);
  return { ...fields, [step]: withValueAt(fields[step], rest, value) };
}
