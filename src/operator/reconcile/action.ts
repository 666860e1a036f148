import type { AnyKind, KubeObject, ObjectKey } from '../../lib/kube/index.ts';
import { type Existing, keyOf, ownerReference } from '../../lib/kube/index.ts';

/**
 * A change that a plan asks for, as data. The actions of a plan do not depend on each other: they can run at the same time,
 * in any order, partly, or twice. Afterwards the state is observed and planned again, until the plan is empty.
 */
export type Action =
  /** Server-side apply of every field that the operator sets. Nothing is sent if the cached object has them already. */
  | { readonly do: 'apply'; readonly kind: AnyKind; readonly object: KubeObject }
  /** Merge patch that removes fields which others have added. An apply does not remove these. */
  | { readonly do: 'patch'; readonly kind: AnyKind; readonly key: ObjectKey; readonly patch: object }
  /** Create the object unless it exists already. Locks are taken and keys created in this way. */
  | { readonly do: 'create'; readonly kind: AnyKind; readonly object: KubeObject }
  /** Delete the object with this uid, never a later one of the same name. It may be gone already. */
  | {
      readonly do: 'delete';
      readonly kind: AnyKind;
      readonly key: ObjectKey;
      readonly uid: string;
      /** 0 does not wait for the kubelet. Only for a pod that a user has confirmed to be gone. */
      readonly graceSeconds?: number;
      /** The object that will replace it. If the API server would refuse that one, nothing is deleted. */
      readonly successor?: KubeObject;
    }
  /** Create a key in a new Secret. The key is generated when the action is performed, so it is never part of a plan. */
  | { readonly do: 'makeKey'; readonly which: KeyKind; readonly secret: KubeObject }
  /** Write the status now, since later actions depend on what it records. */
  | { readonly do: 'record' }
  /** Add a finalizer to the object, or remove it. Default: that of validators. */
  | {
      readonly do: 'finalizer';
      readonly kind: AnyKind;
      readonly object: KubeObject;
      readonly present: boolean;
      readonly name?: string;
    };

/** The keys of a validator. */
export type KeyKind = 'identity' | 'stake';

/** The action, if any, after which an object has a finalizer or lacks it. None can be added to a deleted object. */
export function finalizerChange(kind: AnyKind, object: KubeObject, name: string, present: boolean): readonly Action[] {
  const { finalizers = [], deletionTimestamp } = object.metadata;
  const isDue = finalizers.includes(name) !== present && !(present && deletionTimestamp !== undefined);
  return isDue ? [{ do: 'finalizer', kind, object, name, present }] : [];
}

/** The action that deletes exactly this object. */
export const deletion = (
  kind: AnyKind,
  object: Existing<KubeObject>,
  graceSeconds?: number,
): Extract<Action, { do: 'delete' }> => ({
  do: 'delete',
  kind,
  key: keyOf(object),
  uid: object.metadata.uid,
  ...(graceSeconds === undefined ? {} : { graceSeconds }),
});

/** The action that makes `owner` the controller of an object. The object keeps its status. */
export const adoption = (kind: AnyKind, object: Existing<KubeObject>, owner: Existing<KubeObject>): Action => ({
  do: 'patch',
  kind,
  key: keyOf(object),
  patch: { metadata: { ownerReferences: [ownerReference(owner)] } },
});
