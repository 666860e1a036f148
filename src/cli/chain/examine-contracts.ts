/** Reads the deployments of Networks from their chains, and checks them. */
import { findCondition, NETWORK_CONDITIONS, type Network, REASONS } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { CommandError, reasonOf } from '../../client/errors.ts';
import { duration } from '../../client/numbers.ts';
import { Forbidden } from '../../lib/kube/index.ts';
import type { Chain } from '../../market/chain/index.ts';
import { type Finding, findingsOf } from '../doctor/finding.ts';
import type { Io } from '../io.ts';
import { checkContracts, type GovernanceFacts } from './check-contracts.ts';
import { type ChainFlags, explained, withChain } from './connect.ts';
import { listProposals } from './find-proposals.ts';
import { ownerNames } from './quorums.ts';
import { agreementOf } from './stake-keys.ts';

const TIMEOUT_MS = 60_000;

/** Nothing for a Network that follows no chain. A chain that this machine cannot read is a finding too. */
export async function examineContracts(
  connection: Connection,
  network: Network,
  flags: ChainFlags,
  io: Io,
): Promise<readonly Finding[]> {
  const connected = findCondition(network, NETWORK_CONDITIONS.ChainConnected);
  // After a failed probe, the operator still uses the deployment.
  if (connected?.status !== 'True' && connected?.reason !== REASONS.ChainUnsupported) return [];
  const { name } = network.metadata;
  const timeout = AbortSignal.timeout(TIMEOUT_MS);
  const limited = { ...io, signal: AbortSignal.any([io.signal, timeout]) };
  const whyUnread = (error: unknown): string => {
    const other = 'Name an endpoint that this machine can read with --rpc.';
    if (timeout.aborted) return `Reading took more than ${duration(TIMEOUT_MS)}. ${other}`;
    if (error instanceof Forbidden) return 'You may not read its agreements.';
    if (error instanceof CommandError && !io.signal.aborted) return `${reasonOf(error).replace(/\.$/, '')}. ${other}`;
    throw error;
  };
  try {
    const agreement = await agreementOf(connection, network);
    return await withChain({ ...flags, network: name }, limited, async ({ chain, host }) => {
      const view = await chain.view({ at: 'latest', keys: [...ownerNames(agreement).keys()] });
      const isOld = view.contractsRelease === '0.3.0';
      const governance = isOld ? await explained(host, () => readGovernance(chain, io)).catch(whyUnread) : undefined;
      return checkContracts({ name, view, agreement, governance });
    });
  } catch (error) {
    return [findingsOf('contracts').unknown(`The contracts of network ${name} were not checked. ${whyUnread(error)}`)];
  }
}

async function readGovernance(chain: Chain, io: Io): Promise<GovernanceFacts> {
  const [control, { proposals, missingUntil }] = await Promise.all([chain.timelockControl(), listProposals(chain, io)]);
  return { control, proposals, isComplete: control.isComplete && missingUntil === undefined };
}
