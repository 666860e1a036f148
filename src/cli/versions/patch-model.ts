/** Changes a Model without overwriting what somebody else has changed. */
import type { Model } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { listedKinds } from '../../client/cluster/list.ts';
import { failed } from '../../client/errors.ts';
import { keyOf, retryOnConflict } from '../../lib/kube/index.ts';
import type { ModelPatch } from './plans.ts';

/** @param seen the Model from which the patch was computed @throws CommandError if its spec has changed since */
export async function patchModel({ client, where }: Connection, seen: Model, patch: ModelPatch): Promise<Model> {
  const { name, uid, generation } = seen.metadata;
  return await retryOnConflict(async () => {
    const { metadata } = await client.get(listedKinds.models, keyOf(seen));
    if (metadata.uid !== uid || metadata.generation !== generation)
      throw failed(
        `Somebody else has just changed the Model ${name}, so this command has left it as it is.`,
        `Look at it, and run the command again: murmur versions ${name} ${where}`,
      );
    const { resourceVersion } = metadata;
    return await client.patch(listedKinds.models, keyOf(seen), patch, { resourceVersion, fieldManager: 'murmur' });
  });
}
