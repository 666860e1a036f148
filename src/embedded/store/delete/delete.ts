import { deepEqual } from '../../../base/index.ts';
import type { KubeObject, Ref } from '../../json.ts';
import type { Deleted, DeleteOptions, Selection } from '../../objects.ts';
import { conflict, forbidden, Refusal } from '../../refusal.ts';
import { type Resource, resourceText } from '../../resource.ts';
import type { Core } from '../core.ts';
import { list } from '../list.ts';
import { formOf } from '../stored-version.ts';
import { existing } from '../write/update.ts';
import { fateOf } from './plan.ts';

/** Namespaces that cannot be deleted. */
const IMMORTAL = ['default', 'kube-system', 'kube-public'];

/** Deletes an object, or marks it as being deleted if it has finalizers or a grace period. @throws Refusal */
export function remove(core: Core, resource: Resource, ref: Ref, options: DeleteOptions): Deleted {
  const present = existing(core, resource, ref);
  if (resourceText(resource) === 'namespaces' && IMMORTAL.includes(ref.name)) {
    throw forbidden(resource, ref.name, 'this namespace may not be deleted');
  }
  checkPreconditions(resource, present, options);
  const fate = fateOf(resource, present, options, core.clock.now());
  if (fate.outcome === 'pending') return { object: present, gone: false };
  const { table, show, store } = formOf(resource);
  if (fate.outcome === 'gone') {
    return { object: options.dryRun === true ? present : show(core.state.remove(table, store(present))), gone: true };
  }
  if (options.dryRun === true || deepEqual(fate.object, present)) return { object: fate.object, gone: false };
  return { object: show(core.state.put(table, store(fate.object))), gone: false };
}

function checkPreconditions(resource: Resource, { metadata }: KubeObject, { preconditions = {} }: DeleteOptions): void {
  const { uid, resourceVersion } = preconditions;
  const named = { ...resource, plural: resource.kind }; // as the real server has it
  if (uid !== undefined && uid !== metadata.uid) {
    const why = `the UID in the precondition (${uid}) does not match the UID in record (${metadata.uid})`;
    throw conflict(named, metadata.name, `${why}. The object might have been deleted and then recreated`);
  }
  if (resourceVersion !== undefined && resourceVersion !== metadata.resourceVersion) {
    const why = `the ResourceVersion in the precondition (${resourceVersion}) does not match the ResourceVersion in record (${metadata.resourceVersion})`;
    throw conflict(named, metadata.name, `${why}. The object might have been modified`);
  }
}

/** Deletes the selected objects and returns their last states. @throws Refusal */
export function removeAll(
  core: Core,
  resource: Resource,
  which: Selection,
  options: DeleteOptions,
): readonly KubeObject[] {
  const { items } = list(core.state, resource, which);
  for (const { metadata } of items) {
    try {
      remove(core, resource, { namespace: metadata.namespace ?? '', name: metadata.name }, options);
    } catch (error) {
      // A listener may have deleted it already.
      if (!(error instanceof Refusal && error.reason === 'NotFound')) throw error;
    }
  }
  return items;
}
