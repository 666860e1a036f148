import { reservationName } from '../../api/index.ts';
import type { Stores } from '../../kube/index.ts';
import { StakeKeyReservation, type ValidatorNode } from '../kinds.ts';
import type { StoppedSigners } from './stopped-signers.ts';
import type { ValidatorReports } from './validator-reports.ts';
import type { VoterStates } from './voting-sets.ts';
import { isConvicted } from './weights.ts';

/**
 * What is known of the stake keys that vote in a network: the reports of their validators, whether a signer can still use them, and
 * proof against them.
 */
export function voterStates(
  network: string,
  nodes: readonly ValidatorNode[],
  stores: Stores,
  reports: Pick<ValidatorReports, 'received' | 'isListening'>,
  { lastVoteOf }: Pick<StoppedSigners, 'lastVoteOf'>,
): VoterStates {
  const lastReports = new Map(
    nodes.flatMap(({ metadata, status }) => {
      const publicKey = status?.stake?.publicKey;
      return publicKey === undefined ? [] : [[publicKey, reports.received(network, metadata.name)?.report] as const];
    }),
  );
  const convicted = new Set(nodes.filter(isConvicted).map(({ status }) => status?.stake?.publicKey));
  return {
    reportOf: (stakeKey) => lastReports.get(stakeKey),
    // A reservation is deleted only when no pod can sign with its key any more.
    isStopped: (stakeKey) =>
      !lastReports.has(stakeKey) &&
      stores.of(StakeKeyReservation).get({ namespace: '', name: reservationName(stakeKey) }) === undefined,
    lastVoteOf,
    isConvicted: (stakeKey) => convicted.has(stakeKey),
    isListening: reports.isListening(network),
  };
}
