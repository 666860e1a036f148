import { type KubeObject, type OwnerReference, refOf, withoutFinalizer } from '../json.ts';
import type { Change, Objects } from '../objects.ts';
import type { Resource, Resources } from '../resource.ts';
import { type GraphNode, OwnerGraph, ownersOf, uidOf } from './owner-graph.ts';
import type { WorkQueue } from './queue.ts';

/** Finalizers that the garbage collector handles: foreground deletion, and orphaning of dependents. */
const FOREGROUND = 'foregroundDeletion';
const ORPHAN = 'orphan';

const hasFinalizer = ({ metadata }: KubeObject, finalizer: string): boolean =>
  metadata.finalizers?.includes(finalizer) === true;
const isDeletingWith = (object: KubeObject, finalizer: string): boolean =>
  object.metadata.deletionTimestamp !== undefined && hasFinalizer(object, finalizer);

/**
 * Deletes objects that have lost all their owners, as Kubernetes does. Owners are compared by uid, so a new object with
 * the same name does not count. Foreground deletion waits for blocking dependents; orphaning removes the owner
 * reference first.
 */
export class GarbageCollector {
  readonly #objects: Objects;
  readonly #resources: Resources;
  readonly #queue: WorkQueue;
  readonly #graph = new OwnerGraph();

  constructor(objects: Objects, resources: Resources, queue: WorkQueue) {
    this.#objects = objects;
    this.#resources = resources;
    this.#queue = queue;
  }

  /** Records a change, and queues the objects that it may affect. */
  onChange(resource: Resource, { type, object }: Change): void {
    const uid = uidOf(object);
    const before = type === 'deleted' ? this.#graph.get(uid) : this.#graph.set({ resource, object });
    if (type === 'deleted') {
      this.#graph.delete(object);
      for (const dependent of this.#graph.dependentsOf(uid)) this.#enqueue(dependent.object);
    } else if (ownersOf(object).length > 0 || object.metadata.deletionTimestamp !== undefined) {
      this.#enqueue(object);
    }
    // Owners may have been waiting for this object.
    for (const owner of [...ownersOf(object), ...ownersOf(before?.object ?? object)]) {
      const node = this.#graph.get(owner.uid);
      if (node !== undefined && isDeletingWith(node.object, FOREGROUND)) this.#enqueue(node.object);
    }
  }

  #enqueue(object: KubeObject): void {
    const uid = uidOf(object);
    this.#queue.add(`owners of ${uid}`, () => {
      const node = this.#graph.get(uid);
      if (node !== undefined) this.#sync(node);
    });
  }

  #sync(node: GraphNode): void {
    const { object } = node;
    if (isDeletingWith(object, ORPHAN)) this.#orphan(node);
    else if (isDeletingWith(object, FOREGROUND)) this.#deleteDependents(node);
    else if (object.metadata.deletionTimestamp === undefined) this.#attemptToDelete(node);
  }

  /** Deletes the object if it had owners and none is left. */
  #attemptToDelete(node: GraphNode): void {
    const { object } = node;
    const owners = ownersOf(object).map((reference) => ({ reference, state: this.#stateOf(node, reference) }));
    const lost = owners.filter(({ state }) => state !== 'exists').map(({ reference }) => reference.uid);
    if (lost.length === 0) return;
    if (lost.length < owners.length) {
      this.#removeOwnerReferences(node, lost);
      return;
    }
    const isOwnerWaiting = owners.some(({ state }) => state === 'waiting');
    const dependents = isOwnerWaiting ? this.#graph.dependentsOf(uidOf(object)) : [];
    const inForeground = dependents.length > 0;
    // Objects that own each other would otherwise wait for each other forever.
    if (dependents.some((dependent) => isDeletingWith(dependent.object, FOREGROUND)))
      this.#unblockOwnerReferences(node);
    const ownPolicy = hasFinalizer(object, ORPHAN) ? 'Orphan' : 'Background';
    this.#objects.delete(node.resource, refOf(object), {
      preconditions: { uid: uidOf(object) },
      propagationPolicy: inForeground || hasFinalizer(object, FOREGROUND) ? 'Foreground' : ownPolicy,
    });
  }

  /** Whether an owner exists, is gone, or is being deleted and waits for this object. */
  #stateOf(
    { resource, object }: GraphNode,
    { apiVersion, kind, name, uid }: OwnerReference,
  ): 'exists' | 'gone' | 'waiting' {
    const owners = this.#resources.ofKind(apiVersion, kind);
    // The owner cannot be looked up if its kind is not served, or if it has a namespace and the object has none.
    if (owners === undefined || (owners.namespaced && !resource.namespaced)) return 'exists';
    const namespace = owners.namespaced ? (object.metadata.namespace ?? '') : '';
    const owner = this.#objects.find(owners, { namespace, name });
    if (owner === undefined || uidOf(owner) !== uid) return 'gone';
    return isDeletingWith(owner, FOREGROUND) ? 'waiting' : 'exists';
  }

  #deleteDependents(node: GraphNode): void {
    const uid = uidOf(node.object);
    const dependents = this.#graph.dependentsOf(uid);
    for (const { object } of dependents) if (!isDeletingWith(object, FOREGROUND)) this.#enqueue(object);
    const isBlocked = dependents.some(({ object }) =>
      ownersOf(object).some((owner) => owner.uid === uid && owner.blockOwnerDeletion === true),
    );
    if (!isBlocked) this.#removeFinalizer(node, FOREGROUND);
  }

  #orphan(node: GraphNode): void {
    const uid = uidOf(node.object);
    for (const dependent of this.#graph.dependentsOf(uid)) this.#removeOwnerReferences(dependent, [uid]);
    this.#removeFinalizer(node, ORPHAN);
  }

  #removeOwnerReferences({ resource, object }: GraphNode, uids: readonly string[]): void {
    this.#objects.amend(resource, refOf(object), (present) => {
      const { ownerReferences = [], ...metadata } = present.metadata;
      const kept = ownerReferences.filter(({ uid }) => !uids.includes(uid));
      return { ...present, metadata: kept.length === 0 ? metadata : { ...metadata, ownerReferences: kept } };
    });
  }

  #unblockOwnerReferences({ resource, object }: GraphNode): void {
    this.#objects.amend(resource, refOf(object), (present) => {
      const ownerReferences = ownersOf(present).map((owner) => ({ ...owner, blockOwnerDeletion: false }));
      return { ...present, metadata: { ...present.metadata, ownerReferences } };
    });
  }

  #removeFinalizer({ resource, object }: GraphNode, finalizer: string): void {
    this.#objects.amend(resource, refOf(object), (present) => withoutFinalizer(present, finalizer));
  }
}
