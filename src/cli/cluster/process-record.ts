/** The file in which the process of an embedded cluster records its id and address, so that commands find it. */
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { link, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { z } from 'zod';
import { identityOf, isOfThisBoot } from '../../embedded/index.ts';
import type { ClusterPaths } from './embedded-paths.ts';

const recordSchema = z.object({
  pid: z.number().int().positive(),
  /** Tells it from other processes with this id. Release 0.5.0 and those before it wrote none. */
  identity: z.string().optional(),
  /** The systemd unit that runs it, if any. */
  unit: z.string().optional(),
  /** The image of its pods. It changes with every version of the program. */
  image: z.string(),
  /** The digest of the proxies and certificates of its pods. */
  proxies: z.string().optional(),
  /** URL of the API server, once it answers. */
  server: z.string().optional(),
});

export type ProcessRecord = z.output<typeof recordSchema>;

/** The running process of this cluster. Undefined if there is none, even if a crashed one left a record. */
export async function runningProcess(paths: ClusterPaths): Promise<ProcessRecord | undefined> {
  const record = await readRecord(paths);
  return record !== undefined && (await isCluster(record, paths)) ? record : undefined;
}

/** Records this process as that of the cluster. @returns the process that already runs the cluster, if any */
export async function claim(paths: ClusterPaths, record: ProcessRecord): Promise<ProcessRecord | undefined> {
  for (;;) {
    const own = await writeTemporary(paths, record);
    try {
      // Unlike a rename, a link fails if the file exists: of two processes that start at once, one wins.
      await link(own, paths.record);
      return undefined;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    } finally {
      await rm(own, { force: true });
    }
    const other = await runningProcess(paths);
    if (other !== undefined) return other;
    await rm(paths.record, { force: true });
  }
}

/** Replaces the record of this process. */
export async function rewrite(paths: ClusterPaths, record: ProcessRecord): Promise<void> {
  await rename(await writeTemporary(paths, record), paths.record);
}

async function writeTemporary(paths: ClusterPaths, record: ProcessRecord): Promise<string> {
  const file = `${paths.record}.${randomUUID()}`;
  try {
    await writeFile(file, `${JSON.stringify(record)}\n`, { mode: 0o600 });
  } catch (error) {
    await rm(file, { force: true });
    throw error;
  }
  return file;
}

async function readRecord(paths: ClusterPaths): Promise<ProcessRecord | undefined> {
  try {
    return recordSchema.parse(JSON.parse(await readFile(paths.record, 'utf8')));
  } catch {
    return undefined; // no record yet, or one cut short by a crash of the machine
  }
}

/** Whether the recorded process still runs. Ids are reused, mostly after a reboot, when even the next cluster may get the same one. */
export async function isCluster(
  { pid, identity }: ProcessRecord,
  { name, folder, record }: ClusterPaths,
): Promise<boolean> {
  if (identity !== undefined) return existsSync(folder) && identityOf(pid, folder) === identity;
  if (pid === process.pid || (existsSync(record) && !isOfThisBoot(record, Date.now()))) return false;
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') return false;
  }
  return new RegExp(` cluster --name[ =]${name}( |$)`).test(await commandLine(pid));
}

/** Read from /proc on Linux, from `ps` on macOS. Empty if the process has ended. */
export async function commandLine(pid: number): Promise<string> {
  try {
    return (await readFile(`/proc/${pid}/cmdline`, 'utf8')).replaceAll('\0', ' ');
  } catch {
    return await promisify(execFile)('ps', ['-ww', '-o', 'command=', '-p', String(pid)]).then(
      ({ stdout }) => stdout,
      () => '',
    );
  }
}
