import { findCondition, NODE_CONDITIONS, REASONS } from '../../api/index.ts';
import { mustStop } from '../objects/stopped.ts';
import { type DesiredCondition, falseCondition, trueCondition } from '../reconcile/conditions.ts';
import { unchangedCondition } from '../reconcile/reported-conditions.ts';
import { clockAhead, isFresh, type ReceivedReport } from '../reports/received-report.ts';
import type { NodeWorld } from './world.ts';

/** A validator that has just started has this long to connect to others. */
const CONNECTING_MS = 10_000;

const NOT_YET = 'The validator has not reported to the operator yet. If this lasts, see the logs of its pod.';

/** Whether the pod that sent the last report is gone. That report may be about an earlier spec. */
export function isReporterGone({ node, pod, received, now }: NodeWorld): boolean {
  if (pod === undefined && mustStop(node)) return true;
  const recorded = node.status?.podUid;
  if (pod !== undefined && recorded !== undefined && recorded !== pod.metadata.uid) return true;
  // The condition became False when the new pod was first seen. Both times are on the operator's clock, unlike those of pods.
  const connected = findCondition(node, NODE_CONDITIONS.Connected);
  if (received === undefined || connected?.reason !== REASONS.NoReports) return false;
  const since = Date.parse(connected.lastTransitionTime);
  return received.at < since && since <= now && isFresh(received, now);
}

/** Condition Connected: whether the validator reports, and is connected to others. */
export function connectedCondition(world: NodeWorld): DesiredCondition {
  const { node, pod, received, now, listening, others } = world;
  if (pod === undefined && mustStop(node))
    return falseCondition('Connected', REASONS.NoReports, 'The validator is stopped.');
  if (pod?.spec?.schedulingGates?.length || world.modelAtRest !== undefined)
    return falseCondition('Connected', REASONS.NoReports, 'The pod has not started. Condition PodReady says why.');
  if (isReporterGone(world)) return falseCondition('Connected', REASONS.NoReports, NOT_YET);
  if (isFresh(received, now)) {
    const { peers } = received.report;
    if (peers > 0 || others === 0)
      return trueCondition('Connected', REASONS.Reconciled, `The validator is connected.${wrongClock(received)}`);
    if (received.aloneSince !== undefined && now - received.aloneSince < CONNECTING_MS)
      return unchangedCondition(node, 'Connected', 'The validator is connecting to the others.');
    return falseCondition(
      'Connected',
      REASONS.NoPeers,
      `The validator is not connected to any of the ${others} others. Check NetworkPolicies and the logs of its pod.`,
    );
  }
  if (!listening) return unchangedCondition(node, 'Connected');
  const ever = received !== undefined || findCondition(node, NODE_CONDITIONS.Connected)?.status === 'True';
  return falseCondition(
    'Connected',
    REASONS.NoReports,
    ever ? 'The validator has stopped reporting. See the logs of its pod.' : NOT_YET,
  );
}

/** A sentence for users if the validator's clock is wrong, else nothing. */
function wrongClock(received: ReceivedReport): string {
  const ahead = clockAhead(received);
  const minutes = Math.round(Math.abs(ahead) / 60_000);
  if (minutes === 0) return '';
  const by = `${minutes} min ${ahead > 0 ? 'ahead of' : 'behind'}`;
  return ` Its clock is ${by} that of the operator. Let NTP set the clocks of the nodes: murmur doctor compares them.`;
}
