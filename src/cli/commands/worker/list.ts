import { chooseModel } from '../../../client/cluster/choose.ts';
import { withConnection } from '../../../client/cluster/connection.ts';
import { listedKinds } from '../../../client/cluster/list.ts';
import type { ClusterFlags, OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';
import { workersTable } from '../../render/workers.ts';

/** Lists the invitations of one Model, or of all that admit workers. */
export async function workerList(
  flags: ClusterFlags & OutputFlags & { readonly model?: string },
  io: Io,
): Promise<void> {
  const chosen = await withConnection(flags, io, async (connection) => {
    const { items: models } = await connection.client.list(listedKinds.models, { namespace: connection.namespace });
    return flags.model === undefined ? models : [chooseModel({ models }, flags.model, connection)];
  });
  const workers = chosen.flatMap(({ metadata, status }) =>
    (status?.workers?.peers ?? []).map((one) => ({ model: metadata.name, ...one })),
  );
  if (flags.output === 'json') return printJson(io.out, 'WorkerList', { workers });
  const none = ['No worker is admitted.', `Next:  murmur worker invite ${flags.model ?? 'MODEL'} --out laptop.json`];
  io.out.write(`${(workers.length === 0 ? none : workersTable(workers, io.now())).join('\n')}\n`);
}
