import { existsSync } from 'node:fs';
import { parse, resolve } from 'node:path';
import {
  findCondition,
  MODEL_CONDITIONS,
  type Model,
  modelUid,
  PORTS,
  REASONS,
  selectable,
  trains,
  WORKER_NAME,
  workersServiceName,
} from '../../../api/index.ts';
import { chooseModel } from '../../../client/cluster/choose.ts';
import { type Connection, withConnection } from '../../../client/cluster/connection.ts';
import { type Listed, listFleets } from '../../../client/cluster/list.ts';
import { whyStopped } from '../../../client/cluster/stopped.ts';
import { listAwake } from '../../../client/cluster/wake.ts';
import { failed, reasonOf, usageError } from '../../../client/errors.ts';
import { quoted } from '../../../client/repeated-flags.ts';
import { compareNames } from '../../../lib/base/index.ts';
import {
  generateIdentity,
  MAX_WORKER_HOSTS,
  multiaddrOf,
  multiaddrsOf,
  type WorkerInvitation,
  workerInvitationText,
} from '../../../network/membership/index.ts';
import type { ClusterFlags, OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { writeKeyFile } from '../../keys/key-file.ts';
import { printJson } from '../../render/json.ts';
import { awaitModel, createEntry, deleteEntry, setWorkers } from '../../worker/entries.ts';
import { checkAddress, disclosureOf, type OptInFlags, workersFor } from '../../worker/opt-in.ts';

export interface WorkerInviteFlags extends OptInFlags, ClusterFlags, OutputFlags {
  readonly model: string;
  /** - for standard output. */
  readonly out: string;
  readonly name?: string;
  /** Milliseconds, as is `timeout`. */
  readonly for: number;
  readonly timeout: number;
}

const MAX_DAYS = 3650;
/** These concern only enlisted workers. */
const HIRING: readonly string[] = [REASONS.CannotHire, REASONS.CannotPay, REASONS.OfferPending];
const ENDED: readonly string[] = [REASONS.TargetReached, REASONS.EarlyStopped, REASONS.EpochsCompleted];

/** Admits a new key as a worker, and writes the file with it. A failure leaves no invitation behind. */
export async function workerInvite(flags: WorkerInviteFlags, io: Io): Promise<void> {
  checkFlags(flags, io);
  const { key: identity, peerId } = await generateIdentity();
  const name = flags.name ?? (nameAfter(flags.out) || `worker-${peerId.slice(-6).toLowerCase()}`);
  // Ctrl-C does not abort this connection, so that the entry can be removed.
  await withConnection(flags, { ...io, signal: new AbortController().signal }, async (connection) => {
    const listed = await listFleets(connection.client, connection.namespace, io.signal);
    const found = chooseModel(listed, flags.model, connection);
    const workers = workersFor(found, flags, connection.embedded !== undefined);
    const hosts = hostsOf(found, await listAwake(connection, { listed, model: found, wanted: 'all' }, io), connection);
    const until = new Date(Math.ceil((io.now() + flags.for) / 1000) * 1000);
    const data = { name, peerId, modelUid: modelUid(found), notAfter: until.toISOString(), hosts: hosts.join(' ') };
    const entry = await createEntry(connection, found, data, io.now());
    try {
      await setWorkers(connection, found, workers, io);
      const find = (model: Model) => admission(model, peerId, flags, connection);
      const { model, addresses } = await awaitModel(
        connection,
        found,
        { ...flags, what: 'admit the worker', find },
        io,
      );
      const network = `${connection.namespace}/${model.spec.network}`;
      const invited = { network, model: flags.model, name, until, addresses };
      await writeKeyFile(
        flags.out,
        workerInvitationText({ ...invited, modelUid: data.modelUid, hosts, identity }),
        io,
        'invitation',
      );
      if (flags.out !== '-' && flags.output !== 'json')
        return void io.out.write(invitedText(invited, model, flags, connection));
      io.note(disclosureOf(model));
      if (flags.out !== '-') printJson(io.out, 'WorkerInvited', { ...invited, peerId, file: flags.out });
    } catch (error) {
      await deleteEntry(connection, entry).catch((cause: unknown) =>
        io.note(`The unused invitation ${name} could not be removed: ${reasonOf(cause)}.`),
      );
      throw error;
    }
  });
}

function checkFlags({ name, address, out, for: duration }: WorkerInviteFlags, io: Io): void {
  if (name !== undefined && !WORKER_NAME.test(name))
    throw usageError(
      `"${name}" is not a valid name.`,
      'Use at most 63 lower-case letters, digits and hyphens, such as jane-laptop.',
    );
  checkAddress(address);
  if (duration > MAX_DAYS * 86_400_000) throw usageError('--for is too long.', `Use at most ${MAX_DAYS}d.`);
  if (out !== '-' && existsSync(resolve(io.folder, out)))
    throw usageError(`${out} exists already.`, 'Choose another --out: each computer needs a file of its own.');
}

/** `keys/Jane's PC.json` gives `jane-s-pc`. */
const nameAfter = (file: string): string =>
  (
    parse(file)
      .name.toLowerCase()
      .slice(0, 63)
      .match(/[a-z0-9]+/g) ?? []
  ).join('-');

/** Peer ids of the validators that train the Model, the present host first. */
function hostsOf({ metadata, spec, status }: Model, listed: Listed, { where }: Connection): readonly string[] {
  const rankOf = (name: string): number => Number(name !== status?.workers?.host);
  const trainers = listed.nodes.filter((node) => node.spec.network === spec.network && trains(selectable(node), spec));
  const stopped = whyStopped(trainers, listed, where);
  if (stopped !== undefined) throw stopped;
  const hosts = trainers
    .sort(({ metadata: a }, { metadata: b }) => rankOf(a.name) - rankOf(b.name) || compareNames(a.name, b.name))
    .flatMap((node) => node.status?.peerId ?? []);
  if (hosts.length > 0) return hosts.slice(0, MAX_WORKER_HOSTS);
  throw failed(
    `No validator trains Model ${metadata.name}, so a worker would have no host.`,
    `See why: murmur status ${where}`,
  );
}

/** Undefined until the charter has the worker, and the Service an address. */
function admission(model: Model, peerId: string, { address }: OptInFlags, { embedded }: Connection) {
  const { peers = [], addresses: known = [], nodePort } = model.status?.workers ?? {};
  const { state = 'pending' } = peers.find((one) => one.peerId === peerId) ?? {};
  if (state === 'expired')
    throw usageError('The invitation expired before it was written.', 'Choose a longer time with --for.');
  const ready = findCondition(model, MODEL_CONDITIONS.WorkersReady);
  const isReady = ready?.status === 'True' || HIRING.includes(ready?.reason ?? '');
  if (!isReady && ready?.status === 'False' && ready.reason !== REASONS.Pending)
    throw failed(`Model ${model.metadata.name} cannot take workers now.`, ready.message);
  if (state === 'pending' || !isReady) return undefined;
  if (embedded !== undefined && nodePort === undefined) return undefined;
  if (address !== undefined) return { model, addresses: multiaddrsOf(address) };
  if (known.length > 0) return { model, addresses: known };
  return embedded && nodePort ? { model, addresses: [multiaddrOf('127.0.0.1', nodePort)] } : undefined;
}

function invitedText(
  { name, until, addresses }: Pick<WorkerInvitation, 'name' | 'until' | 'addresses'>,
  model: Model,
  { out }: WorkerInviteFlags,
  { embedded }: Connection,
): string {
  const learning = findCondition(model, MODEL_CONDITIONS.Learning);
  const lines = [
    `Wrote ${out}, an invitation for ${name}, valid until ${until.toISOString()}. Treat it like a password.`,
    `${disclosureOf(model)} Revoking takes nothing back.`,
    `It connects to ${addresses.join(' or ')}.`,
    embedded !== undefined &&
      `An embedded cluster listens on 127.0.0.1:${model.status?.workers?.nodePort} only. For other machines, forward a port: docs/guides/workers.md`,
    model.spec.learning.workers?.service === undefined &&
      `Service ${workersServiceName(model.metadata.name)} is not exposed, so that address must lead to its port ${PORTS.workers}.`,
    ENDED.includes(learning?.reason ?? '') &&
      `! Training has ended (${learning?.reason}), so a worker that starts now gets no task, and exits.`,
    `Next, on the worker's computer:  murmur worker run ${quoted(out)}`,
  ];
  return `${lines.filter(Boolean).join('\n')}\n`;
}
