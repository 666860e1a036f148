import type { Change, Objects } from '../objects.ts';
import { type Resource, type Resources, resourceText } from '../resource.ts';
import type { WorkQueue } from './queue.ts';

const NAME = 'default';

/** Creates the service account "default" in every namespace. */
export class ServiceAccountController {
  readonly #objects: Objects;
  readonly #resources: Resources;
  readonly #queue: WorkQueue;

  constructor(objects: Objects, resources: Resources, queue: WorkQueue) {
    this.#objects = objects;
    this.#resources = resources;
    this.#queue = queue;
  }

  onChange(resource: Resource, { type, object: { metadata } }: Change): void {
    const text = resourceText(resource);
    if (text === 'namespaces' && type === 'applied' && metadata.deletionTimestamp === undefined)
      this.#enqueue(metadata.name);
    if (text === 'serviceaccounts' && type === 'deleted' && metadata.name === NAME)
      this.#enqueue(metadata.namespace ?? '');
  }

  #enqueue(namespace: string): void {
    this.#queue.add(`service account of ${namespace}`, () => {
      const [accounts, namespaces] = ['serviceaccounts', 'namespaces'].map((kind) =>
        this.#resources.find('', 'v1', kind),
      );
      if (accounts === undefined || namespaces === undefined) return;
      const namespaceObject = this.#objects.find(namespaces, { namespace: '', name: namespace });
      if (namespaceObject === undefined || namespaceObject.metadata.deletionTimestamp !== undefined) return;
      if (this.#objects.find(accounts, { namespace, name: NAME }) !== undefined) return;
      this.#objects.create(
        accounts,
        namespace,
        { metadata: { name: NAME } },
        { fieldManager: 'kube-controller-manager' },
      );
    });
  }
}
