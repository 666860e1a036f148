/** The settings of an agreed Model that each owner chooses for itself, as the commands of a study choose them. */
import type { Model } from '../../../api/index.ts';
import type { Connection } from '../../../client/cluster/connection.ts';
import { listedKinds } from '../../../client/cluster/list.ts';

/** Call it before the Model gets its first file. */
export async function setLocalFields({ client, namespace }: Connection, { metadata, spec }: Model): Promise<void> {
  // The report compares with training alone. That doubles the work, which is little for a table.
  const { baseline, privacy } = spec.learning;
  const wantsBaseline = spec.data?.schema?.columns !== undefined && (baseline ?? privacy) === undefined;
  const patch = {
    spec: {
      // One validator cannot hold more copies.
      shards: { replicas: 1 },
      ...(wantsBaseline && { learning: { baseline: true } }),
    },
  };
  await client.patch(listedKinds.models, { namespace, name: metadata.name }, patch, {
    fieldManager: 'murmur',
  });
}
