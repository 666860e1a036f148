/** The chain of a Network in the cluster. */
import { CHAIN_SECRET_KEYS, type ChainSpec, type Network, unattendedStateOf } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { WaitNotes } from '../../client/cluster/wait-notes.ts';
import { failed, timedOut, usageError } from '../../client/errors.ts';
import { duration } from '../../client/numbers.ts';
import { type Existing, Secret } from '../../lib/kube/index.ts';
import { type Deployment, deploymentOf } from '../../market/chain/index.ts';
import type { Io } from '../io.ts';
import { listNetworks, NetworkKind, problemsOf } from '../network/joint-network.ts';

export interface NetworkChain {
  readonly network: Existing<Network>;
  readonly spec: ChainSpec;
  readonly deployment: Deployment;
  /** It may need the permission to read a Secret. */
  readonly readRpc: () => Promise<string>;
}

/** The Network with a name, or the only one that has a chain. @throws CommandError */
export async function chainOfNetwork(connection: Connection, name: string | undefined): Promise<NetworkChain> {
  const { namespace, where } = connection;
  const all = (await listNetworks(connection)).filter(({ spec }) => spec.chain !== undefined);
  const [network, ...others] = all.filter(({ metadata }) => name === undefined || metadata.name === name);
  if (others.length > 0) {
    const names = all.map(({ metadata }) => metadata.name).join(', ');
    throw usageError(
      `Namespace ${namespace} has several Networks with a chain: ${names}.`,
      'Choose one with --network.',
    );
  }
  const spec = network?.spec.chain;
  if (network === undefined || spec === undefined) {
    throw failed(
      `Namespace ${namespace} has no Network${name === undefined ? '' : ` ${name}`} with a chain.`,
      `Name a deployment with --chain FILE, or connect the network: murmur chain connect FILE ${where}`,
    );
  }
  return { network, spec, deployment: deploymentOf(spec), readRpc: () => rpcOf(connection, spec) };
}

async function rpcOf({ client, namespace }: Connection, { rpc, rpcSecretRef }: ChainSpec): Promise<string> {
  if (rpc !== undefined) return rpc;
  const name = rpcSecretRef?.name ?? '';
  const stored = (await client.find(Secret, { namespace, name }))?.data?.[CHAIN_SECRET_KEYS.rpc];
  if (stored !== undefined) return Buffer.from(stored, 'base64').toString().trim();
  throw failed(`Secret ${name} does not exist, or has no ${CHAIN_SECRET_KEYS.rpc}.`, 'Add --rpc URL.');
}

export interface NetworkWait<T> {
  /** Completes "The operator has not ...". */
  readonly what: () => string;
  /** Milliseconds. */
  readonly timeout: number;
  readonly result: (network: Network) => T | undefined | Promise<T | undefined>;
}

/** Waits for the operator, in a network of one owner or of several. @throws CommandError */
export async function waitForNetwork<T>(
  { client, namespace, where }: Connection,
  name: string,
  { what, timeout, result }: NetworkWait<T>,
  io: Io,
): Promise<T> {
  const end = io.now() + timeout;
  const notes = new WaitNotes(io);
  for (;;) {
    const network = await client.get(NetworkKind, { namespace, name });
    const found = await result(network);
    if (found !== undefined) return found;
    notes.see(unattendedStateOf([network], client.serverTime(io.now())));
    if (io.now() >= end) {
      throw timedOut(
        [`The operator has not ${what()} after ${duration(timeout)}.`, ...problemsOf(network)].join('\n'),
        `See \`murmur status ${where}\`, and run the command again.`,
      );
    }
    await io.wait(500, io.signal);
  }
}
