/** Writes the ConfigMaps of invitations, and waits for the operator. */
import {
  findCondition,
  LABELS,
  MAX_WORKERS,
  MODEL_CONDITIONS,
  type Model,
  type ModelWorkers,
  unattendedStateOf,
  WORKER_ENTRY_LABELS,
  type WorkerEntryData,
  workerEntryName,
} from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { listedKinds } from '../../client/cluster/list.ts';
import { WaitNotes } from '../../client/cluster/wait-notes.ts';
import { failed, timedOut, usageError } from '../../client/errors.ts';
import { deepEqual } from '../../lib/base/index.ts';
import { AlreadyExists, ConfigMap, type Existing, keyOf } from '../../lib/kube/index.ts';
import type { Io } from '../io.ts';

const POLL_MS = 500;

/** Those of all Models of its network. */
export async function listEntries(
  { client, namespace }: Connection,
  { spec }: Model,
): Promise<readonly Existing<ConfigMap>[]> {
  const labels = { ...WORKER_ENTRY_LABELS, [LABELS.network]: spec.network };
  return (await client.list(ConfigMap, { namespace, selector: { labels } })).items;
}

/** Replaces an expired invitation of the same name. @throws CommandError */
export async function createEntry(
  connection: Connection,
  model: Model,
  data: WorkerEntryData,
  now: number,
): Promise<Existing<ConfigMap>> {
  const { client, namespace, where } = connection;
  const {
    apiVersion,
    kind,
    metadata: { name: owner, uid = '' },
  } = model;
  const name = workerEntryName(owner, data.name);
  const { valid = [], expired = [] } = Object.groupBy(await listEntries(connection, model), (entry) =>
    Date.parse(entry.data?.notAfter ?? '') > now ? 'valid' : 'expired',
  );
  if (valid.length >= MAX_WORKERS && data.revokes === undefined)
    throw failed(
      `Network ${model.spec.network} has ${MAX_WORKERS} invitations, which is the limit.`,
      `Revoke one of those in: murmur worker list ${where}`,
    );
  const earlier = expired.find(({ metadata }) => metadata.name === name);
  if (earlier !== undefined) await deleteEntry(connection, earlier);
  const labels = { ...WORKER_ENTRY_LABELS, [LABELS.network]: model.spec.network, [LABELS.model]: owner };
  const metadata = { name, namespace, labels, ownerReferences: [{ apiVersion, kind, name: owner, uid }] };
  try {
    return await client.create(
      ConfigMap,
      { apiVersion: 'v1', kind: 'ConfigMap', metadata, data },
      { fieldManager: 'murmur' },
    );
  } catch (error) {
    if (!(error instanceof AlreadyExists)) throw error;
    throw usageError(
      `Model ${owner} has a worker ${data.name} already.`,
      `Choose another --name, or run: murmur worker revoke ${owner} ${data.name} ${where}`,
    );
  }
}

export async function deleteEntry({ client }: Connection, entry: Existing<ConfigMap>): Promise<void> {
  await client.delete(ConfigMap, keyOf(entry), { uid: entry.metadata.uid });
}

/** Reads the Model until `find` has a result. @throws CommandError with what WorkersReady says, if that explains it */
export async function awaitModel<T>(
  { client, where }: Connection,
  model: Model,
  { what, timeout, find }: { readonly what: string; readonly timeout: number; find(model: Model): T | undefined },
  io: Io,
): Promise<T> {
  const notes = new WaitNotes(io);
  for (const end = io.now() + timeout; ; await io.wait(POLL_MS, io.signal)) {
    io.signal.throwIfAborted();
    const now = await client.find(listedKinds.models, keyOf(model));
    if (now === undefined) throw failed(`Model ${model.metadata.name} was deleted meanwhile.`);
    const isCurrent = now.status?.observedGeneration === now.metadata.generation;
    const found = isCurrent ? find(now) : undefined;
    if (found !== undefined) return found;
    notes.see(unattendedStateOf([now], client.serverTime(io.now())));
    const condition = findCondition(now, MODEL_CONDITIONS.WorkersReady);
    const problem = isCurrent && condition?.status === 'False' ? condition : undefined;
    if (io.now() >= end)
      throw timedOut(
        `The operator did not ${what} in time.`,
        problem?.message ?? `Check that it runs, with this release: murmur doctor ${where}`,
      );
  }
}

export async function setWorkers({ client }: Connection, model: Model, wanted: ModelWorkers, io: Io): Promise<void> {
  const { name, uid } = model.metadata;
  if (deepEqual(model.spec.learning.workers, wanted)) return;
  const spec = { learning: { workers: { ...wanted, address: wanted.address ?? null } } };
  const written = await client.patch(
    listedKinds.models,
    keyOf(model),
    { metadata: { uid }, spec },
    { fieldManager: 'murmur' },
  );
  if (written.spec.learning.workers === undefined)
    throw failed('The CRDs of this cluster do not know learning.workers.', 'Upgrade Murmuration there first.');
  io.note(`Model ${name} now has learning.workers: ${JSON.stringify(written.spec.learning.workers)}`);
}
