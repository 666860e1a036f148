import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { failed, usageError } from '../../../client/errors.ts';
import type { OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';
import { deletePod, forwardCommand, RPC_IN_KIND, startPod } from '../../trial-chain/anvil-pod.ts';
import { anvilArguments, anvilProgram } from '../../trial-chain/anvil-program.ts';
import {
  type ChainRecord,
  chainFolder,
  freePort,
  isRunning,
  readRecord,
  removeChain,
  rpcOf,
  startProcess,
  writeRecord,
} from '../../trial-chain/chain-process.ts';
import { Faucet } from '../../trial-chain/faucet.ts';
import { existingCluster } from '../../up/choose-cluster.ts';
import type { ToolOptions } from '../../up/run-program.ts';
import { checkName, toolOptions } from '../../up/settings.ts';

const START_TIMEOUT_MS = 120_000;

export interface ChainStartFlags extends OutputFlags {
  readonly name: string;
  readonly port?: number;
}

const withProgress = (io: Io): ToolOptions => toolOptions(io, io.signal, (line) => io.err.write(`${line}\n`));

/** Starts a trial chain with the test token, or starts it again with its blocks. */
export async function chainStart({ name, port, output }: ChainStartFlags, io: Io): Promise<void> {
  checkName(name);
  const folder = chainFolder(name, io.env);
  const before = await readRecord(folder);
  const running = before !== undefined && (await isRunning(folder, before)) ? before : undefined;
  if (running !== undefined && port !== undefined && port !== running.port) {
    throw usageError(
      `The trial chain "${name}" already runs on port ${running.port}.`,
      'Leave out --port, or start a second chain with another --name.',
    );
  }
  const record = running ?? { ...before, ...(await launch(name, port ?? before?.port, before, io)) };
  await writeRecord(folder, record);

  const rpc = rpcOf(record);
  const faucet = new Faucet(rpc, io);
  await answering(faucet, name, record, io);
  // A chain that was killed has lost its last blocks.
  const hasToken = record.token !== undefined && (await faucet.hasContract(record.token));
  const token = (hasToken ? record.token : undefined) ?? (await faucet.deployToken());
  await writeRecord(folder, { ...record, token });

  const operatorRpc = record.runsIn === 'kind' ? RPC_IN_KIND : rpc;
  const chainId = await faucet.chainId();
  if (output === 'json') return printJson(io.out, 'TrialChain', { name, rpc, operatorRpc, chainId, token });
  io.out.write(`The trial chain "${name}" is running. Its ether and its token have no value.
  for commands     export MURMURATION_RPC=${rpc}
  spec.chain.rpc   ${operatorRpc}
  chain id         ${chainId}
  token            ${token}
`);
}

async function launch(name: string, wanted: number | undefined, before: ChainRecord | undefined, io: Io) {
  const [folder, options] = [chainFolder(name, io.env), withProgress(io)];
  const runsIn = before?.runsIn ?? ((await existingCluster(name, io.env)) === 'kind' ? 'kind' : 'process');
  if (runsIn === 'kind') await startPod(name, options);
  const anvil = runsIn === 'process' ? await anvilProgram(options) : undefined;
  const port = await freePort(wanted);
  const command =
    anvil === undefined
      ? await forwardCommand(name, folder, port, options)
      : [anvil, ...anvilArguments(folder, '127.0.0.1', port)];
  await mkdir(folder, { recursive: true, mode: 0o700 });
  return { runsIn, port, pid: await startProcess(folder, command, io.env) };
}

async function answering(faucet: Faucet, name: string, record: ChainRecord, io: Io): Promise<void> {
  const folder = chainFolder(name, io.env);
  const end = io.now() + START_TIMEOUT_MS;
  while (!(await faucet.answers())) {
    await io.wait(100, io.signal);
    if (io.now() < end && (await isRunning(folder, record))) continue;
    const log = (await readFile(join(folder, 'log'), 'utf8')).trim().split('\n').slice(-8).join('\n  ');
    throw failed(
      `The trial chain "${name}" does not answer. The end of its log:\n  ${log || '(empty)'}`,
      `Run this again. If that does not help, delete the chain: murmur chain stop --name ${name}`,
    );
  }
}

/** Deletes a trial chain with all its blocks. */
export async function chainStop({ name }: { readonly name: string }, io: Io): Promise<void> {
  checkName(name);
  const folder = chainFolder(name, io.env);
  if (!existsSync(folder)) return void io.err.write(`Nothing to remove: there is no trial chain "${name}".\n`);
  if ((await readRecord(folder))?.runsIn === 'kind' && (await existingCluster(name, io.env)) === 'kind') {
    await deletePod(name, withProgress(io));
  }
  await removeChain(folder, io);
  io.err.write(`The trial chain "${name}" was deleted.\n`);
}
