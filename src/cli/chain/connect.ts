/** Finds the deployment that a command is about, in a file or in the cluster, and connects to its chain. */

import { withConnection } from '../../client/cluster/connection.ts';
import { failed, usageError } from '../../client/errors.ts';
import { given } from '../../client/repeated-flags.ts';
import {
  type Chain,
  ChainError,
  connectChain,
  type Deployment,
  type DeploymentFile,
} from '../../market/chain/index.ts';
import { printable } from '../../network/joint/index.ts';
import type { ClusterFlags, OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { readDeployment } from './deployment-file.ts';
import { chainOfNetwork } from './network-chain.ts';

export interface ChainFlags extends ClusterFlags, OutputFlags {
  /** File name of a deployment. */
  readonly chain?: string | undefined;
  readonly rpc?: string | undefined;
  /** Name of the Network, without `chain`. */
  readonly network?: string | undefined;
}

export interface ConnectedChain {
  readonly chain: Chain;
  readonly deployment: Deployment;
  /** Missing if the deployment is that of the Network. */
  readonly file?: DeploymentFile | undefined;
  /** It may contain an API key: show only `host`. */
  readonly rpc: string;
  readonly host: string;
  /** Flags that select this deployment, for commands that are printed as advice. */
  readonly where: string;
}

/** Connects to the chain that the flags select, and runs `act`. @throws CommandError, also for errors of the chain */
export async function withChain<T>(
  flags: ChainFlags,
  io: Io,
  act: (connected: ConnectedChain) => Promise<T>,
): Promise<T> {
  return connectTo(await findDeployment(flags, io), io, act);
}

/** Like {@link withChain}, for a deployment that another kind of file names. */
export async function withDeployment<T>(
  { chainId, contracts }: Deployment,
  flags: ChainFlags,
  io: Io,
  act: (connected: ConnectedChain) => Promise<T>,
): Promise<T> {
  return connectTo({ deployment: { chainId, contracts }, rpc: neededRpc(flags, io), where: '' }, io, act);
}

type Found = Omit<ConnectedChain, 'chain' | 'host'>;

function connectTo<T>(found: Found, io: Io, act: (connected: ConnectedChain) => Promise<T>): Promise<T> {
  const host = hostOf(found.rpc);
  return explained(host, async () => {
    let hasWarned = false;
    // Deposits and refunds need no logs, so their lack must not lock anybody in.
    const onMissingLog = ({ message }: ChainError): void => {
      if (!hasWarned) io.err.write(`! Specs or pay of jobs are left out: ${printable(message)}.\n`);
      hasWarned = true;
    };
    const chain = await connectChain({ rpc: found.rpc, deployment: found.deployment, signal: io.signal, onMissingLog });
    return act({ ...found, chain, host });
  });
}

async function findDeployment(flags: ChainFlags, io: Io): Promise<Found> {
  if (flags.chain !== undefined) {
    const file = await readDeployment(flags.chain, io);
    const deployment = { chainId: file.chainId, contracts: file.contracts };
    return { deployment, file, rpc: neededRpc(flags, io), where: given('--chain', flags.chain).join(' ') };
  }
  return withConnection(flags, io, async (connection) => {
    const { deployment, readRpc } = await chainOfNetwork(connection, flags.network);
    const where = [...given('--network', flags.network), connection.where].join(' ');
    return { deployment, rpc: givenRpc(flags, io) ?? (await readRpc()), where };
  });
}

const givenRpc = ({ rpc }: ChainFlags, { env }: Io): string | undefined => rpc ?? (env.MURMURATION_RPC || undefined);

/** The address in --rpc or MURMURATION_RPC. @throws CommandError */
export function neededRpc(flags: ChainFlags, io: Io): string {
  const rpc = givenRpc(flags, io);
  if (rpc !== undefined) return rpc;
  throw usageError('This command needs an endpoint of the chain.', 'Add --rpc URL, or set MURMURATION_RPC.');
}

/** The part of an RPC address that may be shown. @throws CommandError */
export function hostOf(rpc: string): string {
  const url = URL.parse(rpc);
  if (url?.protocol === 'http:' || url?.protocol === 'https:') return url.host;
  throw usageError('The address of the RPC endpoint is not valid.', 'Write it like https://rpc.example.org/KEY.');
}

/** Runs `act`, and gives errors of the chain a fix. */
export async function explained<T>(host: string, act: () => Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (error) {
    if (!(error instanceof ChainError)) throw error;
    const again = 'Then run the command again: it pays nothing twice.';
    const fixes: Partial<Record<ChainError['reason'], string>> = {
      Unreachable: `Check that ${host} is running, or choose another endpoint with --rpc. ${again}`,
      RateLimited: `Wait a moment, or choose another endpoint than ${host} with --rpc. ${again}`,
      Behind: `Wait until ${host} has caught up, or choose another endpoint with --rpc. ${again}`,
      BadAnswer: `Check that ${host} is a JSON-RPC endpoint of Ethereum, or choose another with --rpc.`,
      WrongChain: 'Choose an endpoint of the right chain with --rpc.',
      WrongContracts: 'Check --chain and --rpc. Ask whoever deployed the contracts for their file.',
      Unsupported: 'See docs/market/providers.md. `murmur stake withdraw` and `murmur job cancel` still work here.',
      NoGas: `Send the account some of the chain's own currency. ${again}`,
    };
    throw failed(printable(error.message), fixes[error.reason]);
  }
}
