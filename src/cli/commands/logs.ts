import { type Connection, withConnection } from '../../client/cluster/connection.ts';
import { askWhyStopped } from '../../client/cluster/stopped.ts';
import { failed, reasonOf, usageError } from '../../client/errors.ts';
import { printable } from '../../client/pod/exchange.ts';
import type { ClusterFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { chooseLogs, type LogContainer, whyNoTrainingLog } from '../logs/choose-logs.ts';
import { after, followLog, type Position } from '../logs/follow-log.ts';
import { keptLogs } from '../logs/kept-logs.ts';
import { lineText, outputText } from '../logs/line-text.ts';
import { mergeLogs } from '../logs/merge-logs.ts';
import { readLines } from '../logs/read-lines.ts';
import { followChanging, keyOf, type Log, type TrainingChoice, trainingLogs } from '../logs/training-logs.ts';

/** Flags of `murmur logs`. */
export interface LogsFlags extends ClusterFlags {
  /** Names of validators, fleets or Models; empty for all of the namespace. */
  readonly names: readonly string[];
  readonly container: LogContainer;
  readonly follow?: boolean;
  /** Read the logs of the containers from before their last restart. */
  readonly previous?: boolean;
  /** Milliseconds. */
  readonly since?: number;
  readonly tail?: number;
  readonly raw?: boolean;
}

/** Lines of each validator if neither --tail nor --since is given. */
const DEFAULT_TAIL = 100;

/** Prints the logs of validators and training pods, merged by time. With --follow it continues until Ctrl-C. */
export async function logs(flags: LogsFlags, io: Io): Promise<void> {
  const { since, previous } = flags;
  if (previous === true && flags.follow === true) {
    throw usageError('The log from before a restart cannot be followed.', 'Use --previous or --follow, not both.');
  }
  const tail = flags.tail ?? (since === undefined ? DEFAULT_TAIL : undefined);
  await withConnection(flags, io, async (connection) => {
    const { transport, where } = connection;
    const { validators, training, stopped = [] } = await chooseLogs(connection, flags, io.signal);
    const findTraining = (): Promise<readonly Log[]> => trainingLogs(connection, training, io.signal);
    // Training pods are replaced, and never restarted.
    if (previous === true && validators.length === 0) {
      throw usageError('Training pods have no log from before a restart.', 'Leave out --previous.');
    }
    const logs = [...validators, ...(previous === true ? [] : await findTraining())];
    if (logs.length === 0) {
      const none = await whyNoTrainingLog(connection, training, io.signal);
      if (training.areServing) throw failed(none, `See why: murmur status ${where}`);
      if (flags.follow !== true) return printKept(connection, { training, none }, flags, io);
      io.note(`${none} Waiting for a training pod.`);
    }
    const running = logs.filter(({ request }) => !stopped.some(({ metadata }) => metadata.name === request.pod));
    const why = await askWhyStopped(connection, stopped, io.signal);
    if (why !== undefined) {
      const message = `${why.message} Logs are deleted with their pods.`;
      if (running.length === 0 && flags.follow !== true) throw failed(message, why.fix);
      io.note(`${message} ${why.fix}`);
    }
    const print = printer(flags, logs, io);
    const refusals: string[] = [];
    const positions = new Map<string, Position>();
    const sources = running.map((log) => ({
      name: log,
      lines: readLines(transport, { ...log.request, previous, tail, ...seconds(since) }, io.signal),
    }));
    const started: Position = { at: BigInt(io.now()) * 1_000_000n, lines: 0 };
    for (const log of logs) positions.set(keyOf(log), started);
    for await (const line of mergeLogs(sources, (_log, error) => refusals.push(reasonOf(error)))) {
      positions.set(keyOf(line.name), after(positions.get(keyOf(line.name)), line));
      print(line.name, line.text);
    }
    if (io.signal.aborted) return;
    if (flags.follow !== true && refusals.length === running.length) {
      throw failed(`No log could be read. ${refusals.join('; ')}`, `See why: murmur status ${where}`);
    }
    for (const refusal of refusals) io.err.write(`${refusal}\n`);
    if (flags.follow !== true) return;
    // The log of a pod that comes later is read from its beginning.
    const positionOf = (log: Log): Position => positions.get(keyOf(log)) ?? { at: 0n, lines: 0 };
    await Promise.all([
      ...validators.map(async (log) => {
        for await (const { text } of followLog(transport, log.request, positionOf(log), io)) print(log, text);
      }),
      training.models.length + training.validators.length > 0 &&
        followChanging(connection, { find: findTraining, positionOf, print }, io),
    ]);
  });
}

/** @param none why there are no pods @throws CommandError if the validators have no log either */
async function printKept(
  connection: Connection,
  { training, none }: { readonly training: TrainingChoice; readonly none: string },
  flags: LogsFlags,
  io: Io,
): Promise<void> {
  const { kept, refusals } = await keptLogs(connection, training, io.signal);
  if (kept.length === 0) {
    const container = flags.container === 'code' ? ['--container code'] : [];
    const follow = ['murmur logs', ...flags.names, ...container, '--follow', connection.where].join(' ');
    const why =
      refusals.length > 0 ? refusals : ['The validators have no output of the code. It may have printed nothing.'];
    throw failed([none, ...why].join('\n'), `To see the output of the next run, start this before it: ${follow}`);
  }
  if (flags.since !== undefined)
    throw usageError('The log that validators keep of a finished run has no times.', 'Use --tail instead of --since.');
  const print = printer(
    flags,
    kept.map(({ log }) => log),
    io,
  );
  for (const { log, lines } of kept)
    for (const line of lines.slice(Math.max(0, lines.length - (flags.tail ?? DEFAULT_TAIL)))) print(log, line);
  for (const refusal of refusals) io.err.write(`${refusal}\n`);
}

const seconds = (since: number | undefined) => (since === undefined ? {} : { sinceSeconds: since / 1000 });

/** Writes a line with the name of its log, if there are several. --raw gives the lines as they are, for programs. */
function printer({ raw }: LogsFlags, logs: readonly Log[], { out }: Pick<Io, 'out'>): (log: Log, text: string) => void {
  if (raw === true) return (_log, text) => void out.write(`${out.isTTY === true ? printable(text) : text}\n`);
  const names = new Set(logs.map(({ name }) => name));
  return ({ name, request }, text) => {
    names.add(name);
    const width = Math.max(...[...names].map(({ length }) => length)) + 2;
    const line = request.container === 'code' ? outputText(text) : lineText(text);
    out.write(`${names.size === 1 ? '' : name.padEnd(width)}${line}\n`);
  };
}
