/**
 * Types that all Kubernetes objects have in common, as raw JSON: times are RFC 3339 strings, and nothing is dropped or
 * converted.
 */

/** Name of one object within its kind. Cluster-scoped objects have an empty namespace. */
export interface ObjectKey {
  readonly namespace: string;
  readonly name: string;
}

export interface OwnerReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  readonly controller?: boolean | undefined;
  readonly blockOwnerDeletion?: boolean | undefined;
}

export interface ManagedFieldsEntry {
  readonly manager?: string | undefined;
  readonly operation?: string | undefined;
  readonly apiVersion?: string | undefined;
  readonly time?: string | undefined;
  readonly fieldsType?: string | undefined;
  readonly fieldsV1?: unknown;
  readonly subresource?: string | undefined;
}

export interface ObjectMeta {
  readonly name: string;
  readonly namespace?: string | undefined;
  readonly uid?: string | undefined;
  readonly resourceVersion?: string | undefined;
  readonly generation?: number | undefined;
  /** RFC 3339, second precision. */
  readonly creationTimestamp?: string | undefined;
  readonly deletionTimestamp?: string | undefined;
  readonly deletionGracePeriodSeconds?: number | undefined;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly annotations?: Readonly<Record<string, string>> | undefined;
  readonly finalizers?: readonly string[] | undefined;
  readonly ownerReferences?: readonly OwnerReference[] | undefined;
  /** Never cached. */
  readonly managedFields?: readonly ManagedFieldsEntry[] | undefined;
}

/** The fields of every object. Interfaces for kinds extend it with `spec`, `status`, `data`... */
export interface KubeObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: ObjectMeta;
}

/** An object as read from the server, with a uid and a version. */
export type Existing<T extends KubeObject> = T & {
  readonly metadata: { readonly uid: string; readonly resourceVersion: string; readonly creationTimestamp: string };
};

/** The key of an object. */
export function keyOf(object: KubeObject): ObjectKey {
  return { namespace: object.metadata.namespace ?? '', name: object.metadata.name };
}

/** `namespace/name`, or `name` for a cluster-scoped object: a key for logs and maps. */
export function keyText(key: ObjectKey): string {
  return key.namespace === '' ? key.name : `${key.namespace}/${key.name}`;
}

/** The reverse of {@link keyText}. */
export function parseKey(text: string): ObjectKey {
  const slash = text.indexOf('/');
  return slash < 0 ? { namespace: '', name: text } : { namespace: text.slice(0, slash), name: text.slice(slash + 1) };
}

/**
 * An owner reference to `owner` as the controller. The child is garbage collected with it, and changes of the child reconcile
 * the owner.
 */
export function ownerReference(owner: KubeObject): OwnerReference {
  const { uid, name } = owner.metadata;
  if (uid === undefined) {
    throw new TypeError(
      `${owner.kind} ${keyText(keyOf(owner))} cannot own anything: it has no uid. Pass the object as read from the server.`,
    );
  }
  return { apiVersion: owner.apiVersion, kind: owner.kind, name, uid, controller: true, blockOwnerDeletion: true };
}

/** The owner reference with `controller: true`; an object has at most one. */
export function controllerOf(object: KubeObject): OwnerReference | undefined {
  return object.metadata.ownerReferences?.find((reference) => reference.controller === true);
}

/** Selects objects of a kind by labels and fields. Only equality is supported, so that it can be evaluated here too. */
export interface Selector {
  readonly labels?: Readonly<Record<string, string>> | undefined;
  /** Only fields that the API server supports, for example `metadata.name` or `spec.nodeName`. */
  readonly fields?: Readonly<Record<string, string>> | undefined;
}

/** Whether the selector matches the object, as the API server evaluates it. */
export function selects(selector: Selector, object: KubeObject): boolean {
  for (const [label, value] of Object.entries(selector.labels ?? {})) {
    if (object.metadata.labels?.[label] !== value) return false;
  }
  for (const [path, value] of Object.entries(selector.fields ?? {})) {
    if (fieldAt(object, path) !== value) return false;
  }
  return true;
}

function fieldAt(object: unknown, path: string): string {
  let at = object;
  for (const step of path.split('.')) {
    at = typeof at === 'object' && at !== null ? (at as Record<string, unknown>)[step] : undefined;
  }
  return at === undefined || at === null ? '' : String(at);
}

/**
 * Compares two resourceVersions of one kind: negative if `a` is older. They are decimal numbers of any length (guaranteed
 * since Kubernetes 1.35, KEP-5504; true of every etcd-backed server before).
 */
export function compareVersions(a: string, b: string): number {
  if (a.length !== b.length) return a.length - b.length;
  return a < b ? -1 : a > b ? 1 : 0;
}
