import type { Change, Objects } from '../objects.ts';
import { type Resource, type Resources, resourceText } from '../resource.ts';

/** Calls a listener for changes of all kinds, including kinds that are added later. Returns a function that stops it. */
export function followAll(
  objects: Objects,
  resources: Resources,
  listener: (resource: Resource, change: Change) => void,
): () => void {
  /** By kind, so that a kind with several versions is watched once. */
  const ends = new Map<string, () => void>();
  const update = (): void => {
    const served = new Map(
      resources.all
        .filter(({ storedAs }) => storedAs === undefined)
        .map((resource) => [resourceText(resource), resource]),
    );
    for (const [name, end] of ends) {
      if (served.has(name)) continue;
      end();
      ends.delete(name);
    }
    for (const [name, resource] of served) {
      if (!ends.has(name))
        ends.set(
          name,
          objects.follow(resource, (change) => listener(resource, change)),
        );
    }
  };
  update();
  const definitions = resources.ofKind('apiextensions.k8s.io/v1', 'CustomResourceDefinition');
  const end = definitions === undefined ? undefined : objects.follow(definitions, update);
  return () => {
    end?.();
    for (const one of ends.values()) one();
  };
}
