import { type AnyKind, type Client, Conflict, keyOf, NotFound, Pod, Service } from '../../../src/lib/kube/index.ts';
import { Model, ModelShard, ValidatorFleet, ValidatorNode } from '../../../src/operator/kinds.ts';

const OWNERS: readonly AnyKind[] = [ValidatorFleet, Model, ValidatorNode];
const OWNED: readonly AnyKind[] = [ValidatorNode, ModelShard, Pod, Service];

/** Deletes objects whose owners are gone, as the garbage collector of a real cluster does. */
export async function collectGarbage(client: Client, namespace: string): Promise<void> {
  // List owned objects first, so that an owner that is created meanwhile is not considered missing.
  const owned = await Promise.all(OWNED.map(async (kind) => ({ kind, ...(await client.list(kind, { namespace })) })));
  const owners = await Promise.all(OWNERS.map((kind) => client.list(kind, { namespace })));
  const alive = new Set(owners.flatMap(({ items }) => items.map(({ metadata }) => metadata.uid)));
  for (const { kind, items } of owned) {
    for (const object of items) {
      const { ownerReferences = [], uid, deletionTimestamp } = object.metadata;
      const isOrphan = ownerReferences.length > 0 && ownerReferences.every((owner) => !alive.has(owner.uid));
      if (!isOrphan || deletionTimestamp !== undefined) continue;
      await client.delete(kind, keyOf(object), { uid }).catch((error: unknown) => {
        if (!(error instanceof NotFound || error instanceof Conflict)) throw error;
      });
    }
  }
}
