import type { ValidatorNode } from '../../api/index.ts';
import { type Connection, withConnection } from '../../client/cluster/connection.ts';
import { listedKinds } from '../../client/cluster/list.ts';
import { readAbsence, WaitNotes } from '../../client/cluster/wait-notes.ts';
import { failed, timedOut } from '../../client/errors.ts';
import { duration, plural } from '../../client/numbers.ts';
import { printable } from '../../client/pod/exchange.ts';
import { type Existing, Forbidden } from '../../lib/kube/index.ts';
import { findDrained } from '../drain/find-drained.ts';
import { type DrainState, drainState } from '../drain/progress.ts';
import type { ClusterFlags } from '../flags.ts';
import type { Io } from '../io.ts';

/** Flags of `murmur drain`. */
export interface DrainFlags extends ClusterFlags {
  /** Name of a validator or of a Kubernetes node. */
  readonly name: string;
  readonly undo?: boolean;
  /** Milliseconds. */
  readonly timeout: number;
}

type Node = Existing<ValidatorNode>;

const POLL_MS = 1000;
/** How long a validator's chunks may be unschedulable before the command gives up. */
const STUCK_TIMEOUT_MS = 15_000;
/** Time between two lines of progress. */
const PROGRESS_INTERVAL_MS = 10_000;

/**
 * Sets spec.cordon, and waits until the operator has moved all chunks of the validators to others. The operator never lets
 * a chunk have fewer copies than the Model asks for, so a drain never ends if no other validator can take a chunk.
 */
export async function drain(flags: DrainFlags, io: Io): Promise<void> {
  await withConnection(flags, io, async (connection) => {
    const { nodes, nodeName } = findDrained(await listNodes(connection, io), flags.name, connection);
    const undo = `murmur drain ${flags.name} --undo ${connection.where}`;
    if (flags.undo === true) {
      for (const node of nodes) await setCordon(connection, node, false);
      io.out.write(`${namesOf(nodes)} ${nodes.length === 1 ? 'takes' : 'take'} chunks again.\n`);
      return;
    }
    for (const node of nodes) await setCordon(connection, node, true);
    io.err.write(`Draining ${namesOf(nodes)}. To undo this: ${undo}\n`);
    await waitUntilDrained(connection, nodes, flags.timeout, undo, io);
    const next =
      nodeName === undefined
        ? `It keeps learning and voting until its pod is stopped.`
        : `Now its pods can be moved: kubectl drain ${nodeName} --ignore-daemonsets --delete-emptydir-data`;
    io.out.write(
      `${namesOf(nodes)} ${nodes.length === 1 ? 'is' : 'are'} drained: other validators hold copies of all chunks.\n` +
        `${next}\nAfter the maintenance: ${undo}\n`,
    );
  });
}

/** Lists the validators of all namespaces, since a Kubernetes node runs pods of any. Without that permission, lists one namespace. */
async function listNodes({ client, namespace }: Connection, { signal }: Io): Promise<readonly Node[]> {
  try {
    return (await client.list(listedKinds.nodes, { signal })).items;
  } catch (error) {
    if (!(error instanceof Forbidden)) throw error;
    return (await client.list(listedKinds.nodes, { namespace, signal })).items;
  }
}

const setCordon = async ({ client }: Connection, { metadata, spec }: Node, cordon: boolean): Promise<void> => {
  if (spec.cordon === cordon) return;
  const key = { namespace: metadata.namespace ?? '', name: metadata.name };
  // Without the field, its default applies, and the template of a fleet decides.
  await client.patch(listedKinds.nodes, key, { spec: { cordon: cordon || null } }, { fieldManager: 'murmur' });
};

/** Waits until all are drained. @throws CommandError if no other validator can take their chunks, or it takes too long */
async function waitUntilDrained(
  { client }: Connection,
  nodes: readonly Node[],
  timeout: number,
  undo: string,
  io: Io,
): Promise<void> {
  const startedAt = io.now();
  const names = new Set(nodes.map(({ metadata }) => metadata.uid));
  const namespaces = [...new Set(nodes.map(({ metadata }) => metadata.namespace ?? ''))];
  let movedAt = startedAt;
  let reportedAt = Number.NEGATIVE_INFINITY;
  const reported = new Set<string>();
  const notes = new WaitNotes(io);
  for (;;) {
    const lists = await Promise.all(
      namespaces.map((namespace) => client.list(listedKinds.nodes, { namespace, signal: io.signal })),
    );
    // A validator that was deleted meanwhile has been drained too, or a user has decided so.
    const states = lists
      .flatMap(({ items }) => items)
      .filter(({ metadata }) => names.has(metadata.uid))
      .map(drainState);
    const open = states.filter(({ phase }) => phase !== 'drained');
    if (open.length === 0) return;
    notes.see(await readAbsence({ client, namespace: namespaces[0] ?? '' }, io));
    const now = io.now();
    const stuck = open.filter(({ phase }) => phase === 'stuck');
    if (stuck.length < open.length) movedAt = now;
    if (now - movedAt >= STUCK_TIMEOUT_MS) {
      throw failed(`${stuck.map(stateText).join('\n')}`, `Then run this again. To undo the drain: ${undo}`);
    }
    if (now - startedAt >= timeout) {
      throw timedOut(
        `Not drained after ${duration(timeout)}. ${open.map(stateText).join('\n')}`,
        `The operator continues; to wait longer, run this again. To undo it: ${undo}`,
      );
    }
    // What is stuck is said once, by the error.
    const news = open
      .filter(({ phase }) => phase !== 'stuck')
      .map(stateText)
      .filter((line) => !reported.has(line));
    if (news.length > 0 && now - reportedAt >= PROGRESS_INTERVAL_MS) {
      reportedAt = now;
      for (const line of news.slice(0, 5)) {
        reported.add(line);
        io.err.write(`${line}\n`);
      }
    }
    await io.wait(POLL_MS, io.signal);
  }
}

const stateText = ({ name, message }: DrainState): string => `${name}: ${printable(message)}`;

const namesOf = (nodes: readonly Node[]): string =>
  nodes.length > 8
    ? plural(nodes.length, 'validator')
    : nodes.map(({ metadata }) => metadata.name).join(nodes.length === 2 ? ' and ' : ', ');
