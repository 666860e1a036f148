import {
  Conflict,
  type Existing,
  type Kind,
  type KubeObject,
  keyOf,
  type ReconcileContext,
} from '../../lib/kube/index.ts';

/**
 * Throws unless the API server still has the object in the cached version. Caches of different kinds can be out of step: a new
 * pod may be in the cache before the spec that it was created from. So this is checked before anything is deleted.
 * @throws Conflict if the object has changed or is gone. The change will enqueue the key
 */
export async function checkUnchanged<T extends KubeObject>(
  { client }: Pick<ReconcileContext, 'client'>,
  kind: Kind<T>,
  seen: Existing<T>,
): Promise<void> {
  const now = await client.find(kind, keyOf(seen));
  if (now?.metadata.resourceVersion === seen.metadata.resourceVersion) return;
  throw new Conflict(
    { attempt: `check ${kind.kind} ${seen.metadata.name} before a change`, code: 0 },
    `it has changed since it was cached`,
  );
}
