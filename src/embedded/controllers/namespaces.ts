import type { Fields } from '../json.ts';
import { asRecord } from '../json.ts';
import type { Change, Objects } from '../objects.ts';
import { type Resource, type Resources, resourceText } from '../resource.ts';
import type { WorkQueue } from './queue.ts';

const FINALIZER = 'kubernetes';

/** Deletes all objects of a namespace that is being deleted, then the namespace itself. */
export class NamespaceController {
  readonly #objects: Objects;
  readonly #resources: Resources;
  readonly #queue: WorkQueue;
  readonly #terminating = new Set<string>();

  constructor(objects: Objects, resources: Resources, queue: WorkQueue) {
    this.#objects = objects;
    this.#resources = resources;
    this.#queue = queue;
  }

  onChange(resource: Resource, { type, object }: Change): void {
    const { name, namespace, deletionTimestamp } = object.metadata;
    if (resourceText(resource) === 'namespaces') {
      if (type === 'deleted') this.#terminating.delete(name);
      else if (deletionTimestamp !== undefined && !this.#terminating.has(name)) {
        this.#terminating.add(name);
        this.#enqueue(resource, name);
      }
    } else if (type === 'deleted' && namespace !== undefined && this.#terminating.has(namespace)) {
      const namespaces = this.#resources.find('', 'v1', 'namespaces');
      if (namespaces !== undefined) this.#enqueue(namespaces, namespace);
    }
  }

  #enqueue(namespaces: Resource, name: string): void {
    this.#queue.add(`namespace ${name}`, () => this.#deleteAllContent(namespaces, name));
  }

  #deleteAllContent(namespaces: Resource, namespace: string): void {
    let isEmpty = true;
    for (const resource of this.#resources.all) {
      if (!resource.namespaced || resource.storedAs !== undefined) continue;
      const { items } = this.#objects.list(resource, { namespace });
      // Objects that are already being deleted need no second request.
      if (items.some(({ metadata }) => metadata.deletionTimestamp === undefined)) {
        this.#objects.deleteAll(resource, { namespace }, { propagationPolicy: 'Background' });
      }
      if (this.#objects.list(resource, { namespace, limit: 1 }).items.length > 0) isEmpty = false;
    }
    if (!isEmpty) return;
    this.#objects.amend(namespaces, { namespace: '', name: namespace }, (present) => {
      const spec: Fields = asRecord(present.spec);
      const finalizers = Array.isArray(spec.finalizers) ? spec.finalizers.filter((one) => one !== FINALIZER) : [];
      return { ...present, spec: { ...spec, finalizers } };
    });
  }
}
