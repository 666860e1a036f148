/** Waits while the only pods that answer for a Model are replaced. */
import { findCondition, isTrue, type Model, modelStateOf, selectable, serves } from '../../api/index.ts';
import { chooseModel } from '../cluster/choose.ts';
import type { Connection } from '../cluster/connection.ts';
import { type Listed, listFleets } from '../cluster/list.ts';
import { whyStopped } from '../cluster/stopped.ts';
import { causeText, WaitNotes } from '../cluster/wait-notes.ts';
import { failed } from '../errors.ts';
import type { ClientIo } from '../io.ts';

/** Also the time that the operator gets to notice that a pod is gone. */
const POLL_MS = 1000;
const MAX_RESTART_MS = 3 * 60_000;

const serversOf = ({ spec }: Model, { nodes }: Listed): Listed['nodes'] =>
  nodes.filter((node) => node.spec.network === spec.network && serves(selectable(node), spec));

/** Tells the ready pods of one moment from those of another. Empty if there are none. */
const readyPodsOf = (model: Model, listed: Listed): string =>
  serversOf(model, listed)
    .flatMap((node) => (isTrue(node, 'Ready') ? `${node.metadata.name} ${node.status?.podUid}` : []))
    .join();

/**
 * For a command that has got no answer from the pods in `before`.
 * @returns the objects once other pods answer; undefined if asking again would not help, as when the same ones are still ready
 * @throws CommandError with the cause, if no pod is on its way
 */
export async function awaitRestart(
  connection: Connection,
  name: string,
  before: Listed,
  io: ClientIo,
): Promise<Listed | undefined> {
  const { client, namespace, where } = connection;
  const notes = new WaitNotes(io);
  const end = io.now() + MAX_RESTART_MS;
  for (let isFirst = true; ; isFirst = false) {
    await io.wait(POLL_MS, io.signal);
    const listed = await listFleets(client, namespace, io.signal);
    const model = chooseModel(listed, name, connection);
    const servers = serversOf(model, listed);
    const stopped = whyStopped(servers, listed, where);
    if (stopped !== undefined) throw stopped;
    const ready = readyPodsOf(model, listed);
    if (servers.length === 0 || findCondition(model, 'Serving') === undefined) return undefined;
    if (isFirst && ready !== '' && ready === readyPodsOf(model, before)) return undefined;
    if (ready !== '' && isTrue(model, 'Serving')) return listed;
    const state = modelStateOf(model, listed.nodes, client.serverTime(io.now()));
    // Without the operator, no pod is started, and no status would tell of one.
    if (state.phase === 'Blocked' || state.phase === 'Unknown' || io.now() >= end)
      throw failed(
        `No validator answers for model ${name}. ${causeText(state) ?? ''}`.trim(),
        `See all problems: murmur status ${where}`,
      );
    if (isFirst) io.note(`Waiting for a pod of Model ${name} to start.`);
    notes.see(state);
  }
}

/** The pods to ask after {@link awaitRestart}, if there are any. */
export type NextPods = () => Promise<readonly string[] | undefined>;

/** The present pods, and once all have failed, those that replace them. A request that kills its pods is not repeated for ever. */
export async function* podsToAsk(pods: Iterable<string>, next: NextPods | undefined): AsyncGenerator<string> {
  yield* pods;
  yield* (await next?.()) ?? [];
}
