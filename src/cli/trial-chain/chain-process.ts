import { open, readFile, rm } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { z } from 'zod';
import { usageError } from '../../client/errors.ts';
import { cacheFolder } from '../../client/folders.ts';
import { namesIn, realDisk, replaceFile } from '../../lib/disk/index.ts';
import { killProcess, startDetached } from '../cluster/embedded-process.ts';
import { commandLine } from '../cluster/process-record.ts';
import type { Io } from '../io.ts';

const USUAL_PORT = 8545;
/** Anvil writes its state before it ends. */
const STOP_TIMEOUT_MS = 30_000;

const recordSchema = z.object({
  runsIn: z.enum(['process', 'kind']),
  pid: z.int().positive(),
  /** On 127.0.0.1. It stays the same, since Networks name it. */
  port: z.int().positive(),
  token: z.templateLiteral(['0x', z.string()]).optional(),
});
export type ChainRecord = z.output<typeof recordSchema>;

export const chainFolder = (name: string, env: Io['env']): string => join(cacheFolder(env), `chain-${name}`);
export const rpcOf = ({ port }: Pick<ChainRecord, 'port'>): string => `http://127.0.0.1:${port}`;

export async function readRecord(folder: string): Promise<ChainRecord | undefined> {
  const text = await readFile(join(folder, 'chain.json'), 'utf8').catch(() => undefined);
  return text === undefined ? undefined : recordSchema.parse(JSON.parse(text));
}

export const writeRecord = (folder: string, record: ChainRecord): Promise<void> =>
  replaceFile(realDisk, join(folder, 'chain.json'), Buffer.from(`${JSON.stringify(record)}\n`));

/** Process ids are reused, so the process must also have the chain's folder in its arguments. */
export const isRunning = async (folder: string, { pid }: ChainRecord): Promise<boolean> =>
  (await commandLine(pid)).includes(`${folder}/`);

/** The test token of the running trial chain with this endpoint, if there is one. */
export async function trialTokenAt(rpc: string, env: Io['env']): Promise<ChainRecord['token']> {
  const origin = URL.parse(rpc)?.origin.replace('//localhost:', '//127.0.0.1:');
  for (const name of await namesIn(realDisk, cacheFolder(env))) {
    const folder = join(cacheFolder(env), name);
    const record = name.startsWith('chain-') ? await readRecord(folder) : undefined;
    if (record !== undefined && rpcOf(record) === origin && (await isRunning(folder, record))) return record.token;
  }
  return undefined;
}

/** The wanted port if it is free. Without a wish, the usual port of a node or any other. */
export async function freePort(wanted: number | undefined): Promise<number> {
  const port = wanted === undefined ? ((await tryPort(USUAL_PORT)) ?? (await tryPort(0))) : await tryPort(wanted);
  if (port !== undefined) return port;
  throw usageError(`Port ${wanted} of 127.0.0.1 cannot be used.`, 'Stop the program that has it, or set --port.');
}

function tryPort(port: number): Promise<number | undefined> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once('error', () => resolve(undefined));
    server.listen(port, '127.0.0.1', () => {
      const address = server.address() as AddressInfo;
      server.close(() => resolve(address.port));
    });
  });
}

/** Starts a process that keeps running after this command. @returns its id */
export async function startProcess(folder: string, command: readonly string[], env: Io['env']): Promise<number> {
  await using log = await open(join(folder, 'log'), 'w', 0o600);
  // ANVIL_IP_ADDR and FOUNDRY_* would change how Anvil runs.
  const { PATH, HOME } = env;
  return await startDetached(command, { cwd: folder, env: { PATH, HOME } }, log.fd);
}

export async function stopProcess(folder: string, io: Pick<Io, 'now' | 'wait' | 'signal'>): Promise<void> {
  const record = await readRecord(folder);
  if (record === undefined || !(await isRunning(folder, record))) return;
  const end = io.now() + STOP_TIMEOUT_MS;
  killProcess(record.pid, 'SIGTERM');
  while (await isRunning(folder, record)) {
    if (io.now() > end) killProcess(record.pid, 'SIGKILL');
    await io.wait(50, io.signal);
  }
}

/** Stops the process, and deletes the files. */
export async function removeChain(folder: string, io: Pick<Io, 'now' | 'wait' | 'signal'>): Promise<void> {
  await stopProcess(folder, io);
  await rm(folder, { recursive: true, force: true });
}
