/** A Network stays with a deployment until its debts there are paid. Pure. See ADR 127. */
import { ChainSpec, DEBTS_FINALIZER } from '../../api/index.ts';
import { jsonIfValid } from '../../lib/codec/index.ts';
import type { Existing } from '../../lib/kube/index.ts';
import type { Network } from '../kinds.ts';
import { isWaitSkipped } from './waits.ts';

/** Addresses may be written in any letter case. The core may not import `deploymentOf` from the market. */
const deploymentIn = ({ chainId, contracts: { stakes, jobs, storage, governance } }: ChainSpec): string =>
  [chainId, stakes, jobs, storage, governance].join().toLowerCase();

/** The chain that a Network would leave, by its deletion or by its spec, if it had no debts there. */
export function chainBeingLeft(network: Network): ChainSpec | undefined {
  const { metadata, spec, status } = network;
  const recorded = isWaitSkipped(network) ? undefined : jsonIfValid(status?.debts?.chain, ChainSpec);
  if (recorded === undefined) return undefined;
  const isDeleted = metadata.deletionTimestamp !== undefined;
  if (isDeleted && metadata.finalizers?.includes(DEBTS_FINALIZER) !== true) return undefined;
  if (spec.chain === undefined || deploymentIn(spec.chain) !== deploymentIn(recorded)) return recorded;
  // Its endpoint and its gas account can still be corrected.
  return isDeleted ? spec.chain : undefined;
}

/** A Network is a new object after each change. */
const known = new WeakMap<Network, Existing<Network>>();

/** The Network as the operator follows it. While it leaves a chain, it takes no jobs there, posts no bonds, and hires nobody. */
export function networkInUse(network: Existing<Network>): Existing<Network> {
  const inUse = known.get(network) ?? withoutNewDebts(network);
  known.set(network, inUse);
  return inUse;
}

function withoutNewDebts(network: Existing<Network>): Existing<Network> {
  const left = chainBeingLeft(network);
  if (left === undefined) return network;
  const { accepts: _accepts, workers: _workers, ...chain } = left;
  return { ...network, spec: { ...network.spec, chain: { ...chain, maxBond: '0' } } };
}
