import { withConnection } from '../../client/cluster/connection.ts';
import { listedKinds } from '../../client/cluster/list.ts';
import { failed, reasonOf, usageError } from '../../client/errors.ts';
import { printable } from '../../client/pod/exchange.ts';
import type { ClusterFlags } from '../flags.ts';
import { chooseNodes } from '../fleet/choose-nodes.ts';
import type { Io } from '../io.ts';
import { after, followLog, type Position } from '../logs/follow-log.ts';
import { lineText } from '../logs/line-text.ts';
import { mergeLogs } from '../logs/merge-logs.ts';
import { readLines } from '../logs/read-lines.ts';

/** Flags of `murmur logs`. */
export interface LogsFlags extends ClusterFlags {
  /** Names of validators or fleets; empty for all of the namespace. */
  readonly names: readonly string[];
  readonly container: 'validator' | 'signer' | 'vllm';
  readonly follow?: boolean;
  /** Read the logs of the containers from before their last restart. */
  readonly previous?: boolean;
  /** Milliseconds. */
  readonly since?: number;
  readonly tail?: number;
  readonly raw?: boolean;
}

/** Maximum number of logs that are read at once. Each needs its own connection. */
const MAX_VALIDATORS = 64;
/** Lines of each validator if neither --tail nor --since is given. */
const DEFAULT_TAIL = 100;

/** Prints the logs of validators, merged by time. With --follow it continues until Ctrl-C. */
export async function logs(flags: LogsFlags, io: Io): Promise<void> {
  const { container, since, previous } = flags;
  if (previous === true && flags.follow === true) {
    throw usageError('The log from before a restart cannot be followed.', 'Use --previous or --follow, not both.');
  }
  const tail = flags.tail ?? (since === undefined ? DEFAULT_TAIL : undefined);
  await withConnection(flags, io, async (connection) => {
    const { client, transport, namespace, where } = connection;
    const { items } = await client.list(listedKinds.nodes, { namespace, signal: io.signal });
    const nodes = chooseNodes(items, flags.names, connection);
    if (nodes.length === 0) throw failed(`Namespace ${namespace} has no validators.`, 'Choose another --namespace.');
    if (nodes.length > MAX_VALIDATORS) {
      throw usageError(`These are ${nodes.length} validators, more than ${MAX_VALIDATORS}.`, 'Name some of them.');
    }
    const logs = nodes.map(({ metadata: { name }, status }) => ({
      name,
      request: { namespace, pod: status?.podName ?? name, container },
    }));
    const print = printer(flags, logs, io);
    const refusals: string[] = [];
    const positions = new Map<string, Position>();
    const sources = logs.map(({ name, request }) => ({
      name,
      lines: readLines(transport, { ...request, previous, tail, ...seconds(since) }, io.signal),
    }));
    const started = io.now();
    for await (const line of mergeLogs(sources, (_name, error) => refusals.push(reasonOf(error)))) {
      positions.set(line.name, after(positions.get(line.name), line));
      print(line.name, line.text);
    }
    if (io.signal.aborted) return;
    if (flags.follow !== true && refusals.length === logs.length) {
      throw failed(`No log could be read. ${refusals.join('; ')}`, `See why: murmur status ${where}`);
    }
    for (const refusal of refusals) io.err.write(`${refusal}\n`);
    if (flags.follow !== true) return;
    await Promise.all(
      logs.map(async ({ name, request }) => {
        const from = positions.get(name) ?? { at: BigInt(started) * 1_000_000n, lines: 0 };
        for await (const { text } of followLog(transport, request, from, io)) print(name, text);
      }),
    );
  });
}

const seconds = (since: number | undefined) => (since === undefined ? {} : { sinceSeconds: since / 1000 });

/** Writes a line with the name of its validator, if there are several. --raw gives the lines as they are, for programs. */
function printer(
  { raw }: LogsFlags,
  logs: readonly { readonly name: string }[],
  { out }: Pick<Io, 'out'>,
): (name: string, text: string) => void {
  if (raw === true) return (_name, text) => void out.write(`${out.isTTY === true ? printable(text) : text}\n`);
  const width = logs.length === 1 ? 0 : Math.max(...logs.map(({ name }) => name.length)) + 2;
  return (name, text) => void out.write(`${width === 0 ? '' : name.padEnd(width)}${lineText(text)}\n`);
}
