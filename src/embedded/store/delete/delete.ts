import { deepEqual } from '../../../lib/base/index.ts';
import { type KubeObject, type Ref, refOf } from '../../json.ts';
import type { DeleteOptions, DeleteResult, Selection } from '../../objects.ts';
import { type Resource, resourceText } from '../../resource.ts';
import { conflict, forbidden, StatusError } from '../../status-error.ts';
import type { StoreContext } from '../context.ts';
import { list } from '../list.ts';
import { conversionOf } from '../stored-version.ts';
import { existing } from '../write/update.ts';
import { planDeletion } from './plan.ts';

/** Namespaces that cannot be deleted. */
const IMMORTAL = ['default', 'kube-system', 'kube-public'];

/** Deletes an object, or marks it as being deleted if it has finalizers or a grace period. @throws StatusError */
export function remove(context: StoreContext, resource: Resource, ref: Ref, options: DeleteOptions): DeleteResult {
  const present = existing(context, resource, ref);
  if (resourceText(resource) === 'namespaces' && IMMORTAL.includes(ref.name)) {
    throw forbidden(resource, ref.name, 'this namespace may not be deleted');
  }
  checkPreconditions(resource, present, options);
  const plan = planDeletion(resource, present, options, context.clock.now());
  if (plan.outcome === 'pending') return { object: present, gone: false };
  const { table, fromStorage, toStorage } = conversionOf(resource);
  if (plan.outcome === 'gone') {
    return {
      object: options.dryRun === true ? present : fromStorage(context.state.remove(table, toStorage(present))),
      gone: true,
    };
  }
  if (options.dryRun === true || deepEqual(plan.object, present)) return { object: plan.object, gone: false };
  return { object: fromStorage(context.state.put(table, toStorage(plan.object))), gone: false };
}

function checkPreconditions(resource: Resource, { metadata }: KubeObject, { preconditions = {} }: DeleteOptions): void {
  const { uid, resourceVersion } = preconditions;
  const named = { ...resource, plural: resource.kind }; // as in the messages of Kubernetes
  if (uid !== undefined && uid !== metadata.uid) {
    const why = `the UID in the precondition (${uid}) does not match the UID in record (${metadata.uid})`;
    throw conflict(named, metadata.name, `${why}. The object might have been deleted and then recreated`);
  }
  if (resourceVersion !== undefined && resourceVersion !== metadata.resourceVersion) {
    const why = `the ResourceVersion in the precondition (${resourceVersion}) does not match the ResourceVersion in record (${metadata.resourceVersion})`;
    throw conflict(named, metadata.name, `${why}. The object might have been modified`);
  }
}

/** Deletes the selected objects and returns their last states. @throws StatusError */
export function removeAll(
  context: StoreContext,
  resource: Resource,
  which: Selection,
  options: DeleteOptions,
): readonly KubeObject[] {
  const { items } = list(context.state, resource, which);
  for (const object of items) {
    try {
      remove(context, resource, refOf(object), options);
    } catch (error) {
      // A listener may have deleted it already.
      if (!(error instanceof StatusError && error.reason === 'NotFound')) throw error;
    }
  }
  return items;
}
