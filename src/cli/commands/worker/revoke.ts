import { LABELS, type Model } from '../../../api/index.ts';
import { chooseModel } from '../../../client/cluster/choose.ts';
import { withConnection } from '../../../client/cluster/connection.ts';
import { listedKinds } from '../../../client/cluster/list.ts';
import { usageError } from '../../../client/errors.ts';
import { printable } from '../../../client/pod/exchange.ts';
import type { ClusterFlags, OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';
import { awaitModel, deleteEntry, listEntries } from '../../worker/entries.ts';

export interface WorkerRevokeFlags extends ClusterFlags, OutputFlags {
  readonly model: string;
  readonly name: string;
}

const TIMEOUT_MS = 60_000;

/** Deletes an invitation. Only the operator can take it out of the charter, so this waits for it. */
export async function workerRevoke(flags: WorkerRevokeFlags, io: Io): Promise<void> {
  const { name } = flags;
  await withConnection(flags, io, async (connection) => {
    const { items: models } = await connection.client.list(listedKinds.models, { namespace: connection.namespace });
    const model = chooseModel({ models }, flags.model, connection);
    const entries = (await listEntries(connection, model)).filter(
      ({ metadata }) => metadata.labels?.[LABELS.model] === flags.model,
    );
    const entry = entries.find(({ data }) => data?.name === name);
    if (entry === undefined) {
      const names = printable(entries.map(({ data }) => data?.name).join(', '));
      throw usageError(
        `Model ${flags.model} has no worker "${name}".`,
        names === '' ? undefined : `Choose one of: ${names}.`,
      );
    }
    await deleteEntry(connection, entry);
    const find = ({ status }: Model) =>
      status?.workers?.peers.some(({ peerId }) => peerId === entry.data?.peerId) ? undefined : true;
    await awaitModel(connection, model, { what: 'notice the deleted invitation', timeout: TIMEOUT_MS, find }, io);
  });
  if (flags.output === 'json') return printJson(io.out, 'WorkerRevoked', { model: flags.model, name });
  io.out.write(`Revoked ${name}. It is disconnected within seconds, and keeps what it has seen.\n`);
}
