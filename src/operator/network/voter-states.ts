import { reservationName } from '../../api/index.ts';
import { Pod, type Stores } from '../../lib/kube/index.ts';
import { StakeKeyReservation, type ValidatorNode } from '../kinds.ts';
import { stakeKeyOf } from '../objects/pod.ts';
import { revokedAt } from '../objects/reservation.ts';
import { isConvicted } from '../objects/stake.ts';
import type { ValidatorReports } from '../reports/validator-reports.ts';
import type { StoppedSigners } from './stopped-signers.ts';
import type { VoterStates } from './voting-sets.ts';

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
    isStopped: (stakeKey) => !lastReports.has(stakeKey) && isOutOfUse(stakeKey, stores),
    lastVoteOf,
    isConvicted: (stakeKey) => convicted.has(stakeKey),
    isListening: reports.isListening(network),
  };
}

/** A reservation is deleted only when no pod can sign with its key any more. That of a revoked key stays, so the holder's pod has to tell. */
function isOutOfUse(stakeKey: string, stores: Stores): boolean {
  const reservation = stores.of(StakeKeyReservation).get({ namespace: '', name: reservationName(stakeKey) });
  if (reservation === undefined) return true;
  if (revokedAt(reservation) === undefined) return false;
  const pod = stores.of(Pod).get(reservation.spec.nodeRef);
  return pod !== undefined && (stakeKeyOf(pod) ?? stakeKey) !== stakeKey;
}
