import { LABELS, type Model, modelUid, type WorkerStatus } from '../../../api/index.ts';
import { chooseModel } from '../../../client/cluster/choose.ts';
import { type Connection, withConnection } from '../../../client/cluster/connection.ts';
import { listedKinds } from '../../../client/cluster/list.ts';
import { usageError } from '../../../client/errors.ts';
import { printable } from '../../../client/pod/exchange.ts';
import type { ClusterFlags, OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';
import { awaitModel, createEntry, deleteEntry, listEntries } from '../../worker/entries.ts';

export interface WorkerRevokeFlags extends ClusterFlags, OutputFlags {
  readonly model: string;
  readonly name: string;
}

const TIMEOUT_MS = 60_000;

/** Deletes an invitation, or has notice given to a deposit. Only the operator can take it out of the charter, so this waits for it. */
export async function workerRevoke(flags: WorkerRevokeFlags, io: Io): Promise<void> {
  const { name } = flags;
  await withConnection(flags, io, async (connection) => {
    const { items: models } = await connection.client.list(listedKinds.models, { namespace: connection.namespace });
    const model = chooseModel({ models }, flags.model, connection);
    const enlisted = model.status?.workers?.peers.filter(({ deposit }) => deposit) ?? [];
    const stranger = enlisted.find((one) => one.name === name || one.deposit?.key === name);
    if (stranger !== undefined) return release(connection, model, stranger, io);
    const entries = (await listEntries(connection, model)).filter(
      ({ metadata }) => metadata.labels?.[LABELS.model] === flags.model,
    );
    const entry = entries.find(({ data }) => data?.name === name);
    if (entry === undefined) {
      const names = printable(
        [...entries.map(({ data }) => data?.name), ...enlisted.map((one) => one.name)].join(', '),
      );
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

async function release(connection: Connection, model: Model, { peerId, deposit }: WorkerStatus, io: Io): Promise<void> {
  const key = deposit?.key ?? '';
  const find = ({ status }: Model) => {
    const { state = 'left' } = status?.workers?.peers.find((one) => one.deposit?.key === key) ?? {};
    return ['left', 'dropped', 'slashed'].includes(state) || undefined;
  };
  if (find(model)) return;
  // It has expired from the start, so a second attempt replaces it.
  const notAfter = new Date(io.now()).toISOString();
  await createEntry(
    connection,
    model,
    { name: key, peerId, modelUid: modelUid(model), notAfter, hosts: '', revokes: key },
    io.now(),
  );
  await awaitModel(connection, model, { what: 'remove the worker', timeout: 2 * TIMEOUT_MS, find }, io);
  io.note(
    'It is paid for its work, and gets its deposit back after the notice. Nothing keeps it from enlisting with a new one.',
  );
}
