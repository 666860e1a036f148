import { deepEqual } from '../../lib/base/index.ts';
import { asRecord, type Fields, type KubeObject, recordsIn, timeText, withoutFinalizer } from '../json.ts';
import type { Resource } from '../resource.ts';
import type { StoreContext } from './context.ts';
import { removeAll } from './delete/delete.ts';
import { CRD_CLEANUP_FINALIZER } from './delete/plan.ts';
import type { Entry } from './history.ts';

export const DEFINITIONS = 'customresourcedefinitions.apiextensions.k8s.io';

/** Returns the resources of a CustomResourceDefinition, one for each served version. */
export type ResourcesOf = (definition: KubeObject) => readonly Resource[];

/**
 * Serves the kinds of all CustomResourceDefinitions. When a definition is deleted, all objects of its kind are deleted first.
 */
export function serveDefinitions(context: StoreContext, resourcesOf: ResourcesOf): void {
  const { state } = context;
  /** Functions that stop waiting for the deletion of a kind's objects. */
  const waiting = new Map<string, () => void>();

  const register = (definition: KubeObject): void => {
    const { name, deletionTimestamp } = definition.metadata;
    context.resources.define(name, resourcesOf(definition));
    if (deletionTimestamp === undefined) accept(context, definition);
    else if (!waiting.has(name)) waiting.set(name, deleteInstances(context, definition));
  };
  const onChange = ({ object, gone }: Entry): void => {
    const { name } = object.metadata;
    if (!gone) {
      register(object);
      return;
    }
    waiting.get(name)?.();
    waiting.delete(name);
    context.resources.define(name, []);
  };
  for (const definition of state.table(DEFINITIONS).list()) register(definition);
  state.listen(DEFINITIONS, onChange);
}

/** Sets the conditions of a served definition. */
function accept({ state, clock }: StoreContext, definition: KubeObject): void {
  const spec = asRecord(definition.spec);
  const status = asRecord(definition.status);
  const versions = recordsIn(spec.versions);
  const storage = versions.filter((version) => version.storage === true).map((version) => version.name);
  const present = recordsIn(status.conditions);
  const condition = (type: string, reason: string, message: string): Fields =>
    present.find((one) => one.type === type && one.status === 'True') ?? {
      type,
      status: 'True',
      lastTransitionTime: timeText(clock.now()),
      reason,
      message,
    };
  const accepted = {
    conditions: [
      condition('NamesAccepted', 'NoConflicts', 'no conflicts found'),
      condition('Established', 'InitialNamesAccepted', 'the initial names have been accepted'),
    ],
    acceptedNames: spec.names,
    storedVersions: [...new Set([...(Array.isArray(status.storedVersions) ? status.storedVersions : []), ...storage])],
  };
  if (!deepEqual(accepted, status)) state.put(DEFINITIONS, { ...definition, status: accepted });
}

/** Deletes all objects of a kind, then its definition. */
function deleteInstances(context: StoreContext, definition: KubeObject): () => void {
  const { state } = context;
  const { name } = definition.metadata;
  const finish = (): void => {
    const present = state.table(DEFINITIONS).get(name);
    if (present === undefined || state.table(name).size > 0) return;
    const released = withoutFinalizer(present, CRD_CLEANUP_FINALIZER);
    if (released.metadata.finalizers === undefined) state.remove(DEFINITIONS, released);
    else state.put(DEFINITIONS, released);
  };
  const stop = state.listen(name, ({ gone }) => gone && finish());
  const [resource] = context.resources.all.filter(({ group, plural }) => `${plural}.${group}` === name);
  if (resource !== undefined) removeAll(context, resource, {}, {});
  finish();
  return stop;
}
