import type { AnyKind } from '../objects/kinds.ts';
import type { Existing, KubeObject, ObjectKey, Selector } from '../objects/objects.ts';

/** Options of every call. */
export interface CallOptions {
  readonly signal?: AbortSignal | undefined;
  /** Time limit of the whole call, including retries. ms; default 30 000 (a page of a list: 60 000). */
  readonly deadlineMs?: number | undefined;
}

export interface ListOptions extends CallOptions {
  /** Default: all namespaces. */
  readonly namespace?: string | undefined;
  readonly selector?: Selector | undefined;
  /** Objects per page. Default 500. */
  readonly limit?: number | undefined;
}

export interface Page<T extends KubeObject> {
  readonly items: readonly Existing<T>[];
  /** resourceVersion of the whole list, the same on every page. */
  readonly resourceVersion: string;
  /** Token of the next page; empty on the last. */
  readonly continue: string;
}

export interface ApplyOptions extends CallOptions {
  /** Field manager that owns the fields. */
  readonly fieldManager: string;
  /** Take fields over from other managers instead of failing with Conflict. Default true. */
  readonly force?: boolean | undefined;
}

export interface PatchOptions extends CallOptions {
  /** `merge` (RFC 7386, default), `json` (RFC 6902) or `strategic` (built-in kinds only). */
  readonly type?: 'merge' | 'json' | 'strategic' | undefined;
  readonly subresource?: string | undefined;
  readonly fieldManager?: string | undefined;
  /** Optimistic lock, for merge patches only: Conflict if the object has another version. */
  readonly resourceVersion?: string | undefined;
  /** Returns what would be stored, and stores nothing. */
  readonly dryRun?: boolean | undefined;
}

export interface DeleteOptions extends CallOptions {
  /** Conflict if the object has another uid, so that a new object with the same name is never deleted. */
  readonly uid?: string | undefined;
  readonly resourceVersion?: string | undefined;
  /** Default `Background`. */
  readonly propagation?: 'Background' | 'Foreground' | 'Orphan' | undefined;
  readonly gracePeriodSeconds?: number | undefined;
}

export interface WatchOptions {
  readonly namespace?: string | undefined;
  readonly selector?: Selector | undefined;
  readonly resourceVersion?: string | undefined;
  readonly sendInitialEvents?: boolean | undefined;
  /** Time after which the server ends the watch. */
  readonly timeoutSeconds: number;
  /** The watch fails if nothing was received for this long, since the connection may be half-open. ms */
  readonly idleMs: number;
  readonly signal: AbortSignal;
}

/** An event of a watch. `object` is a Status for ERROR, and has only a resourceVersion for BOOKMARK. */
export interface RawWatchEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR';
  readonly object: unknown;
}

/** The result of a write, for caches. */
export type Written =
  | { readonly type: 'stored'; readonly kind: AnyKind; readonly object: Existing<KubeObject> }
  | { readonly type: 'removed'; readonly kind: AnyKind; readonly key: ObjectKey; readonly uid: string };
