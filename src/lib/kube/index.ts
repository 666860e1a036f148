/**
 * A controller runtime for TypeScript: client, watches, caches, queue, controllers, server-side apply, leader election, events.
 * It knows nothing about validators and imports no other module but `base`. KubeConfig and the types of objects come from
 * `@kubernetes/client-node`. Other modules import only this file.
 *
 * Guarantees
 * - Level-triggered: a reconcile function gets a key and reads the current state from the caches. Changes can be coalesced, but
 *   none is lost: in the end every object has been reconciled in its last state (Reflector, Store, WorkQueue).
 * - A key is never reconciled twice at the same time, neither by one process nor by two (LeaderElector and fence).
 * - The result of a write is in the caches when the call returns, and stays there until the watch shows it or something newer
 *   (Store.recordWrite).
 * - Caches never go back in time if a server lags behind, for example after a fail-over. Older lists are rejected for a
 *   minute, and no event is delivered twice. After that minute, the server must have been restored from a backup, and is
 *   accepted (Reflector).
 * - An object is changed only if the server still has the cached version, so no deleted object is created again and no newer
 *   change is undone (apply, setStatus; delete by uid).
 * - Writes that would change nothing are not sent (apply, setStatus).
 * - Every call has a deadline and a signal, and every read has a size limit.
 *
 * Assumptions
 * - A list without a resourceVersion returns the newest state, as Kubernetes promises.
 * - resourceVersions of one kind are ordered numbers. Kubernetes guarantees this since 1.35, and all etcd-backed servers do it.
 * - Kubernetes 1.27 or later: older servers ignore the parameter for watch-list, and the list would never end.
 * - The clocks of all replicas run at about the same rate.
 *
 * Caveats
 * - Cached objects are shared. Their types are readonly, but the objects are not frozen.
 * - A write that ends in a timeout or a broken connection may have been done. Reconcile again to find out.
 * - A write that was sent just before the fence closed can arrive up to `leaseMs - renewMs` later without harm. If the network
 *   delays it even longer, the optimistic lock of the changed object protects it.
 */

export { Caches, type Stores, type WatchDeclaration } from './cache/cache.ts';
export type { IndexFunction } from './cache/indexes.ts';
export { Reflector, type ReflectorState } from './cache/reflector.ts';
export { type Change, type Delta, type ReadStore, Store, type StoreOptions } from './cache/store.ts';
export type {
  ApplyOptions,
  CallOptions,
  DeleteOptions,
  ListOptions,
  Page,
  PatchOptions,
  RawWatchEvent,
  WatchOptions,
  Written,
} from './client/calls.ts';
export { Client, type ClientOptions } from './client/client.ts';
export { type ClusterConfig, InCluster, SERVICE_ACCOUNT } from './client/cluster-config.ts';
export { retryOnConflict } from './client/conflicts.ts';
export { connectorTo, proxyText } from './client/connector.ts';
export type { RequestMeter } from './client/exchange.ts';
export { type Fence, LeaseFence, open } from './client/fence.ts';
export { HttpTransport, type Transport, type TransportRequest, type TransportResponse } from './client/transport.ts';
export * from './errors.ts';
export { Applier, type ApplyChildOptions, ApplyMemory, KindTable, shapeOf } from './manager/apply.ts';
export {
  Controller,
  type ControllerOptions,
  type OnError,
  type Reconcile,
  type ReconcileContext,
  type ReconcileResult,
  type Source,
  Wakeups,
} from './manager/controller.ts';
export { LeaderElector, type LeaderElectorOptions } from './manager/elector.ts';
export { type EventNote, type EventRecorder, EventSeriesRecorder, microTime } from './manager/events.ts';
export { type ElectionOptions, type Health, type LeaderTask, Manager, type ManagerOptions } from './manager/manager.ts';
export { type RuntimeMetrics, runtimeMetrics } from './manager/metrics.ts';
export { type AddOptions, type Priority, WorkQueue } from './manager/queue.ts';
export { difference, mergePatchOf } from './objects/difference.ts';
export * from './objects/kinds.ts';
export {
  compareVersions,
  controllerOf,
  type Existing,
  type KubeObject,
  keyOf,
  keyText,
  type ObjectKey,
  type ObjectMeta,
  type OwnerReference,
  ownerReference,
  parseKey,
  type Selector,
  selects,
} from './objects/objects.ts';
