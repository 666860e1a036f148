/** The settings of an agreed Model that each owner chooses for itself, as the commands of a study choose them. */
import type { Model } from '../../../api/index.ts';
import type { Connection } from '../../../client/cluster/connection.ts';
import { listedKinds } from '../../../client/cluster/list.ts';
import { noGateNote } from '../../train/gate.ts';
import { droppedFields, refusedFields } from '../../train/older-cluster.ts';

/** Call it before the Model gets its first file. */
export async function setLocalFields(
  { client, namespace }: Connection,
  { metadata, spec, status }: Model,
  note: (text: string) => void,
): Promise<void> {
  const { items: nodes } = await client.list(listedKinds.nodes, { namespace });
  const wantsGate =
    status?.version === undefined && spec.serving?.gate === undefined && spec.serving?.version !== 'latest';
  const gated = wantsGate ? { serving: { gate: {} } } : {};
  const [refused] = refusedFields(gated, nodes, spec.network);
  // The report compares with training alone. That doubles the work, which is little for a table.
  const { baseline, privacy } = spec.learning;
  const wantsBaseline = spec.data?.schema?.columns !== undefined && (baseline ?? privacy) === undefined;
  const patch = {
    spec: {
      // One validator cannot hold more copies.
      shards: { replicas: 1 },
      ...(refused === undefined && gated),
      ...(wantsBaseline && { learning: { baseline: true } }),
    },
  };
  const written = await client.patch(listedKinds.models, { namespace, name: metadata.name }, patch, {
    fieldManager: 'murmur',
  });
  const unknown = refused ?? droppedFields(gated, written.spec)[0];
  if (unknown !== undefined) note(noGateNote(unknown));
}
