import { deepEqual, isRecord, sameQuantity } from '../../base/index.ts';

/**
 * Whether a server-side apply of `desired` would change `live`, found without asking the server.
 *
 * Only fields of `desired` are compared: defaults and fields of other managers are ignored. Lists of objects are compared as
 * sets of which every item must exist, since an admission webhook may add more. Lists of scalars must be equal. Quantities
 * are equal if their amounts are. An empty map, list or string equals a missing one.
 *
 * @returns the path of the first field that differs, such as `spec.containers[0].image`; `undefined` if there is none
 */
export function difference(desired: unknown, live: unknown): string | undefined {
  return compare(desired, live, '', false);
}

/** Fields below these hold quantities. */
const quantityParents = new Set([
  'requests',
  'limits',
  'capacity',
  'allocatable',
  'hard',
  'used',
  'overhead',
  'allocatedResources',
]);
const quantityFields = new Set(['sizeLimit', 'divisor']);
/** Maps whose keys users choose. In them, an empty string is a value; elsewhere the server leaves it out. */
const textMaps = new Set([
  'data',
  'binaryData',
  'labels',
  'annotations',
  'matchLabels',
  'nodeSelector',
  'selector',
  'parameters',
]);
/** Lists of scalars that are sets: others can add items. */
const scalarSets = new Set(['metadata.finalizers']);

function compare(desired: unknown, live: unknown, path: string, quantity: boolean): string | undefined {
  if (desired === undefined || desired === live) return undefined;
  if (isEmpty(desired) && (live === undefined || live === null || isEmpty(live))) return undefined;
  if (Array.isArray(desired)) return Array.isArray(live) ? compareLists(desired, live, path) : name(path);
  if (isRecord(desired)) {
    if (!isRecord(live)) return name(path);
    const parent = path.slice(path.lastIndexOf('.') + 1);
    for (const [field, value] of Object.entries(desired)) {
      const below = path === '' ? field : `${path}.${field}`;
      if (value === '' && live[field] === undefined && !textMaps.has(parent)) continue;
      const found = compare(value, live[field], below, quantityParents.has(parent) || quantityFields.has(field));
      if (found !== undefined) return found;
    }
    return undefined;
  }
  if (quantity && sameQuantity(desired, live)) return undefined;
  return name(path);
}

function compareLists(desired: readonly unknown[], live: readonly unknown[], path: string): string | undefined {
  if (!desired.some(isRecord)) {
    if (scalarSets.has(path)) return desired.every((item) => live.includes(item)) ? undefined : name(path);
    const same =
      desired.length === live.length && desired.every((item, at) => compare(item, live[at], path, false) === undefined);
    return same ? undefined : name(path);
  }
  const free = new Set(live.keys());
  for (const [at, item] of desired.entries()) {
    // An item is usually at the same place, but can be anywhere.
    const order = free.has(at) ? [at, ...free] : [...free];
    const match = order.find((index) => compare(item, live[index], '', false) === undefined);
    if (match === undefined) {
      const inner = compare(item, live[at], '', false);
      return `${path}[${at}]${inner === undefined || inner === root ? '' : `.${inner}`}`;
    }
    free.delete(match);
  }
  return undefined;
}

const root = '(root)';

function name(path: string): string {
  return path === '' ? root : path;
}

function isEmpty(value: unknown): boolean {
  if (value === null) return true;
  if (Array.isArray(value)) return value.length === 0;
  if (!isRecord(value)) return false;
  for (const field in value) if (value[field] !== undefined) return false;
  return true;
}

/** The RFC 7386 merge patch from `from` to `to`; `undefined` if they are equal. Lists are replaced as a whole. */
export function mergePatchOf(from: unknown, to: unknown): unknown {
  if (!isRecord(from) || !isRecord(to)) return deepEqual(from, to) ? undefined : (to ?? null);
  const patch: Record<string, unknown> = {};
  for (const [field, value] of Object.entries(to)) {
    if (value === undefined) continue;
    const below = from[field] === undefined ? value : mergePatchOf(from[field], value);
    if (below !== undefined) patch[field] = below;
  }
  for (const [field, value] of Object.entries(from)) {
    if (value !== undefined && to[field] === undefined) patch[field] = null;
  }
  return Object.keys(patch).length === 0 ? undefined : patch;
}
