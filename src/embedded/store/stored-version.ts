import type { KubeObject } from '../json.ts';
import { apiVersionOf, type Resource, resourceText } from '../resource.ts';

/** Converts objects between the API version of a resource and the stored version. */
export interface Conversion {
  /** Name of the table with the objects. */
  readonly table: string;
  readonly fromStorage: (stored: KubeObject) => KubeObject;
  readonly toStorage: (shown: KubeObject) => KubeObject;
}

const conversions = new WeakMap<Resource, Conversion>();

/** Returns the conversion for a resource. Converted objects are cached, so equal inputs give the same object. */
export function conversionOf(resource: Resource): Conversion {
  let conversion = conversions.get(resource);
  if (conversion === undefined) {
    conversion = newConversion(resource);
    conversions.set(resource, conversion);
  }
  return conversion;
}

function newConversion(resource: Resource): Conversion {
  const { storedAs, kind } = resource;
  if (storedAs !== undefined) {
    return {
      table: resourceText(storedAs),
      fromStorage: memoize((stored) => storedAs.show(stored) as KubeObject),
      toStorage: (shown) => storedAs.store(shown) as KubeObject,
    };
  }
  // All versions of a kind share a table and differ only in apiVersion.
  const apiVersion = apiVersionOf(resource);
  const renamed = memoize((stored) => ({ ...stored, apiVersion, kind }));
  return {
    table: resourceText(resource),
    fromStorage: (stored) => (stored.apiVersion === apiVersion ? stored : renamed(stored)),
    toStorage: (shown) => shown,
  };
}

function memoize(make: (object: KubeObject) => KubeObject): (object: KubeObject) => KubeObject {
  const made = new WeakMap<KubeObject, KubeObject>();
  return (object) => {
    let shown = made.get(object);
    if (shown === undefined) {
      shown = make(object);
      made.set(object, shown);
    }
    return shown;
  };
}
