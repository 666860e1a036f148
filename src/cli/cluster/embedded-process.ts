/** Starts, finds and stops the background process of an embedded cluster. */
import { type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { open, readFile, rename, rm, statfs } from 'node:fs/promises';
import { failed } from '../../client/errors.ts';
import { compiledFolder } from '../../client/folders.ts';
import { duration } from '../../client/numbers.ts';
import { proxyDigestOf } from '../../embedded/index.ts';
import { systemClock } from '../../lib/base/index.ts';
import { makeFolderSync } from '../../lib/disk/index.ts';
import type { Io } from '../io.ts';
import { UNIT_VARIABLE } from '../systemd/unit-file.ts';
import { waitForUnit } from '../systemd/use-unit.ts';
import { type ClusterPaths, clusterExists, movedFromCache } from './embedded-paths.ts';
import { ownProgram } from './own-image.ts';
import { isCluster, type ProcessRecord, runningProcess } from './process-record.ts';

/** How long the API server may take to answer. A busy machine is slow to start it. */
const START_TIMEOUT_MS = 300_000;
/** How long the process may take to stop; its pods have 20 s. */
const STOP_TIMEOUT_MS = 40_000;
const POLL_MS = 100;

const WHY_RESTARTED = {
  upgraded: 'with this version of murmur',
  reconfigured: 'with the proxies of this shell',
  restarted: 'to write its kubeconfig again',
} as const;

type ProcessIo = Pick<Io, 'env' | 'now' | 'wait' | 'signal'>;

/** The running process, and what was done to get it running. */
export interface Started {
  readonly server: string;
  /** The systemd unit that runs it, if any. */
  readonly unit?: string;
  /**
   * created: a new cluster. restarted: started again with its data. upgraded: restarted with this version. reconfigured: restarted
   * with other proxies. unchanged: it was running.
   */
  readonly outcome: 'created' | 'restarted' | 'upgraded' | 'reconfigured' | 'unchanged';
}

/**
 * Makes sure that the cluster runs this version of the program and that its API server answers.
 * @param setsProxies whether a running cluster must have the proxies of this command
 * @throws CommandError
 */
export async function ensureProcess(
  paths: ClusterPaths,
  image: string,
  io: ProcessIo,
  say: (line: string) => void,
  setsProxies = false,
): Promise<Started> {
  const ofSystemd = await waitForUnit(paths, image, io);
  if (ofSystemd !== undefined) return { ...ofSystemd, outcome: 'unchanged' };
  const before = await runningProcess(paths);
  const hasOtherProxies = setsProxies && before?.proxies !== undefined && before.proxies !== proxyDigestOf(io.env);
  // A program that cleans caches may have deleted the kubeconfig, which only a start writes.
  const isUnreachable = before?.server !== undefined && !existsSync(paths.kubeconfig);
  if (before?.image === image && !hasOtherProxies && !isUnreachable) {
    return { server: await waitForServer(paths, before.pid, io), outcome: 'unchanged' };
  }
  const change = before?.image !== image ? 'upgraded' : hasOtherProxies ? 'reconfigured' : 'restarted';
  if (before !== undefined) {
    say(`restarting the cluster ${WHY_RESTARTED[change]}`);
    await stopProcess(paths, io);
  }
  const isNew = !clusterExists(paths);
  const place = await movedFromCache(paths, io.env);
  makeFolderSync(place.folder);
  const pid = await startProcess(place, io.env);
  const outcome = before !== undefined ? change : isNew ? 'created' : 'restarted';
  return { server: await waitForServer(place, pid, io), outcome };
}

/** Stops the process and its pods, and waits for the end. Does nothing if it is not running. */
export async function stopProcess(paths: ClusterPaths, { now, wait, signal }: ProcessIo): Promise<void> {
  const startedAt = now();
  const record = await runningProcess(paths);
  if (record === undefined) return;
  const { pid } = record;
  killProcess(pid, 'SIGTERM');
  // The process removes its record shortly before it exits, so the record cannot tell that it has exited.
  while (await isCluster(record, paths)) {
    if (now() - startedAt > STOP_TIMEOUT_MS) killProcess(pid, 'SIGKILL');
    await wait(POLL_MS, signal);
  }
}

/** Sends a signal to a process, which may have ended already. */
export function killProcess(pid: number, by: NodeJS.Signals): void {
  try {
    process.kill(pid, by);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

async function startProcess(paths: ClusterPaths, env: Io['env']): Promise<number> {
  // The previous log may tell why the process ended.
  await rename(paths.log, `${paths.log}.previous`).catch(() => undefined);
  await using log = await open(paths.log, 'a', 0o600);
  const { KUBECONFIG: _, [UNIT_VARIABLE]: _unit, ...inherited } = env;
  const options = { cwd: '/', env: { ...inherited, NODE_COMPILE_CACHE: compiledFolder(env) } };
  return await startDetached([...ownProgram(), 'cluster', '--name', paths.name], options, log.fd);
}

/** Starts a process that keeps running after this command, and returns its id. @param log the descriptor for its output */
export async function startDetached(command: readonly string[], options: SpawnOptions, log: number): Promise<number> {
  const [program = '', ...words] = command;
  const child = spawn(program, words, { ...options, detached: true, stdio: ['ignore', log, log] });
  await once(child, 'spawn');
  child.unref();
  return child.pid ?? 0;
}

/** Waits for the API server and returns its URL. @throws CommandError if the process ends or takes too long */
async function waitForServer(paths: ClusterPaths, pid: number, { now, wait, signal }: ProcessIo): Promise<string> {
  const startedAt = now();
  for (;;) {
    const record: ProcessRecord | undefined = await runningProcess(paths);
    if (record?.server !== undefined) return record.server;
    if (record === undefined && !isAlive(pid)) {
      throw failed(
        `The embedded cluster "${paths.name}" failed to start. The end of its log:\n  ${await logTail(paths)}`,
        `Run this again. If that does not help, read ${paths.log}, or delete the cluster with: murmur down`,
      );
    }
    if (now() - startedAt > START_TIMEOUT_MS) {
      throw failed(
        `The embedded cluster "${paths.name}" does not answer after ${duration(now() - startedAt)}.`,
        `Read ${paths.log}. If the machine is busy, run this again later.`,
      );
    }
    await wait(POLL_MS, signal);
  }
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

async function logTail({ log, folder }: ClusterPaths): Promise<string> {
  const text = (await readFile(log, 'utf8')).trimEnd();
  if (text !== '') return text.split('\n').slice(-8).join('\n  ');
  const { bavail } = await statfs(folder);
  return bavail === 0 ? '(empty: no space is left on the disk)' : '(empty)';
}

/** Deletes all files of the cluster. Its process must have ended. */
export async function removeFiles({ folder, kubeconfig }: ClusterPaths): Promise<void> {
  const { removeCluster } = await import('../../embedded/index.ts');
  await removeCluster(folder, systemClock);
  await rm(kubeconfig, { force: true });
}
