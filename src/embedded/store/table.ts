import type { KubeObject, Ref } from '../json.ts';

/** The key of an object in its table: `namespace/name`, or `name` for cluster-scoped objects. */
export const keyOf = ({ namespace, name }: Ref): string => (namespace === '' ? name : `${namespace}/${name}`);

export const keyOfObject = ({ metadata: { namespace, name } }: KubeObject): string =>
  namespace === undefined ? name : `${namespace}/${name}`;

/** The objects of one kind, sorted by key. */
export class Table {
  readonly #objects = new Map<string, KubeObject>();
  /** Sorted. */
  readonly #keys: string[] = [];

  get size(): number {
    return this.#keys.length;
  }

  get(key: string): KubeObject | undefined {
    return this.#objects.get(key);
  }

  set(key: string, object: KubeObject): void {
    if (!this.#objects.has(key)) this.#keys.splice(this.#indexOf(key), 0, key);
    this.#objects.set(key, object);
  }

  delete(key: string): void {
    if (this.#objects.delete(key)) this.#keys.splice(this.#indexOf(key), 1);
  }

  /** All objects, or those of a namespace. */
  list(namespace?: string): KubeObject[] {
    const from = namespace === undefined ? 0 : this.#indexOf(`${namespace}/`);
    const to = namespace === undefined ? this.#keys.length : this.#indexOf(`${namespace}0`); // "0" follows "/"
    const found: KubeObject[] = [];
    for (let at = from; at < to; at += 1) {
      const object = this.#objects.get(this.#keys[at] ?? '');
      if (object !== undefined) found.push(object);
    }
    return found;
  }

  /** Index of a key, or where to insert it. */
  #indexOf(key: string): number {
    let low = 0;
    let high = this.#keys.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#keys[middle] ?? '') < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
