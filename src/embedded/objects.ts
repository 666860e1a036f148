/**
 * The interface of the object store: get, list, watch, create, update, patch and delete. The server, kubelet and
 * controllers use it.
 */
import type { KubeObject, Ref } from './json.ts';
import type { Resource } from './resource.ts';

/** Options of a write request. */
export interface WriteOptions {
  /** Validates and answers the request without storing anything. */
  readonly dryRun?: boolean;
  /** The owner of changed fields, recorded in `managedFields`. */
  readonly fieldManager?: string;
  /** How to treat unknown fields. Default: Warn. */
  readonly fieldValidation?: 'Ignore' | 'Warn' | 'Strict';
  /** Changes only this subresource. `scale` takes and returns an `autoscaling/v1` Scale. */
  readonly subresource?: 'status' | 'scale';
}

/** The result of a write. */
export interface WriteResult {
  readonly object: KubeObject;
  readonly created: boolean;
  /** Sent as `Warning` headers. */
  readonly warnings: readonly string[];
}

/** A patch from a client. `apply` is server-side apply, which creates missing objects. */
export type Patch =
  | { readonly type: 'json'; readonly operations: unknown }
  | { readonly type: 'merge' | 'strategic'; readonly body: unknown }
  | { readonly type: 'apply'; readonly body: unknown; readonly force: boolean };

/** Selects objects. */
export interface Selection {
  /** Default: all namespaces. */
  readonly namespace?: string;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
}

export interface ListOptions extends Selection {
  readonly limit?: number;
  readonly continue?: string;
  readonly resourceVersion?: string;
  readonly resourceVersionMatch?: string;
}

/** One page of a list. */
export interface Page {
  readonly items: readonly KubeObject[];
  readonly resourceVersion: string;
  readonly continue?: string;
  readonly remainingItemCount?: number;
}

export interface WatchOptions extends Selection {
  /** Start after this version. Default or "0": start with the existing objects as ADDED. */
  readonly resourceVersion?: string;
  readonly sendInitialEvents?: boolean;
  readonly allowWatchBookmarks?: boolean;
  /** The watch ends after this time, with a bookmark if there is progress to report. */
  readonly timeoutSeconds?: number;
}

/** One event of a watch. ERROR contains a Status and is the last event. */
export interface WatchEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR';
  readonly object: Readonly<Record<string, unknown>>;
}

export interface DeleteOptions {
  readonly dryRun?: boolean;
  readonly gracePeriodSeconds?: number;
  readonly propagationPolicy?: 'Foreground' | 'Background' | 'Orphan';
  readonly preconditions?: { readonly uid?: string; readonly resourceVersion?: string };
}

/** The result of a deletion. The object still exists while finalizers or a grace period delay it. */
export interface DeleteResult {
  readonly object: KubeObject;
  readonly gone: boolean;
}

/** A change, for components of the cluster. */
export interface Change {
  readonly type: 'applied' | 'deleted';
  readonly object: KubeObject;
}

/**
 * A write is visible at once, and survives a power cut after `sync`. Whatever lets objects have an effect outside of this process calls that
 * first: answers, watches, mounted files, new processes, and the deletion of volumes.
 */
export interface Durability {
  /** Whether `sync` has nothing to do. Statuses, events and leases do not count. */
  isSynced(): boolean;
  /** Blocks until all writes are on the disk. @throws StatusError */
  sync(): void;
}

/**
 * All objects of the cluster. Every method except `watch` is synchronous, so reading and writing are atomic. All methods throw
 * {@link StatusError} with the messages of Kubernetes.
 */
export interface Objects extends Durability {
  get(resource: Resource, ref: Ref, subresource?: 'status' | 'scale'): KubeObject;
  list(resource: Resource, options?: ListOptions): Page;
  watch(resource: Resource, options: WatchOptions, signal: AbortSignal): AsyncIterable<WatchEvent>;
  create(resource: Resource, namespace: string, body: unknown, options?: WriteOptions): WriteResult;
  replace(resource: Resource, ref: Ref, body: unknown, options?: WriteOptions): WriteResult;
  patch(resource: Resource, ref: Ref, patch: Patch, options?: WriteOptions): WriteResult;
  delete(resource: Resource, ref: Ref, options?: DeleteOptions): DeleteResult;
  deleteAll(resource: Resource, which: Selection, options?: DeleteOptions): readonly KubeObject[];

  /** For components of the cluster: the object, or undefined instead of an error. */
  find(resource: Resource, ref: Ref): KubeObject | undefined;
  /**
   * For components of the cluster: changes any field, including status and immutable ones, without admission. Returns the stored
   * object, or undefined if there is none or `change` returns undefined. Does not write if nothing changed.
   */
  amend(resource: Resource, ref: Ref, change: (object: KubeObject) => KubeObject | undefined): KubeObject | undefined;
  /**
   * For components of the cluster: calls the listener with all existing objects, then with each change. Returns a
   * function that stops it.
   */
  follow(resource: Resource, listener: (change: Change) => void): () => void;
}
