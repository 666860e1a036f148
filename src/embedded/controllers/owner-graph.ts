import type { KubeObject, OwnerReference } from '../json.ts';
import type { Resource } from '../resource.ts';

/** An object and its resource. */
export interface GraphNode {
  readonly resource: Resource;
  readonly object: KubeObject;
}

export const uidOf = ({ metadata: { uid = '' } }: KubeObject): string => uid;
export const ownersOf = ({ metadata: { ownerReferences = [] } }: KubeObject): readonly OwnerReference[] =>
  ownerReferences;

/** All objects by uid, with their owner references in both directions. */
export class OwnerGraph {
  readonly #nodes = new Map<string, GraphNode>();
  readonly #dependents = new Map<string, Set<string>>();

  get(uid: string): GraphNode | undefined {
    return this.#nodes.get(uid);
  }

  /** Objects with an owner reference to this uid, even if there is no such owner. */
  dependentsOf(uid: string): readonly GraphNode[] {
    const nodes = [...(this.#dependents.get(uid) ?? [])].map((dependent) => this.#nodes.get(dependent));
    return nodes.filter((node) => node !== undefined);
  }

  /** Returns the previous state of the object. */
  set(node: GraphNode): GraphNode | undefined {
    const uid = uidOf(node.object);
    const before = this.#nodes.get(uid);
    this.#nodes.set(uid, node);
    if (before !== undefined && ownersOf(before.object) === ownersOf(node.object)) return before;
    if (before !== undefined) this.#unlink(before);
    for (const owner of ownersOf(node.object)) {
      const dependents = this.#dependents.get(owner.uid) ?? new Set();
      this.#dependents.set(owner.uid, dependents.add(uid));
    }
    return before;
  }

  delete(object: KubeObject): void {
    const node = this.#nodes.get(uidOf(object));
    if (node === undefined) return;
    this.#unlink(node);
    this.#nodes.delete(uidOf(object));
  }

  #unlink({ object }: GraphNode): void {
    for (const { uid } of ownersOf(object)) {
      const dependents = this.#dependents.get(uid);
      dependents?.delete(uidOf(object));
      if (dependents?.size === 0) this.#dependents.delete(uid);
    }
  }
}
