import { findCondition, NODE_CONDITIONS, REASONS } from '../../api/index.ts';
import { clockAhead, type Heard, isFresh } from '../network/heard.ts';
import { type Judgement, no, yes } from '../reconcile/conditions.ts';
import { kept } from '../reconcile/reported-conditions.ts';
import { mustStop } from './stopped.ts';
import type { NodeWorld } from './world.ts';

/** A validator that has just started has this long to connect to others. ms */
const CONNECTING_MS = 10_000;

const NOT_YET = 'The validator has not reported to the operator yet. If this lasts, see the logs of its pod.';

/** Whether the pod that has reported last is gone. What it has said may be about an earlier spec. */
export function isReporterGone({ node, pod, heard, now }: NodeWorld): boolean {
  if (pod === undefined && mustStop(node)) return true;
  const recorded = node.status?.podUid;
  if (pod !== undefined && recorded !== undefined && recorded !== pod.metadata.uid) return true;
  // The condition became False when the new pod was first seen. Both times are on the operator's clock, unlike those of pods.
  const connected = findCondition(node, NODE_CONDITIONS.Connected);
  if (heard === undefined || connected?.reason !== REASONS.NoReports) return false;
  const since = Date.parse(connected.lastTransitionTime);
  return heard.at < since && since <= now && isFresh(heard, now);
}

/** Condition Connected: whether the validator reports, and is connected to others. */
export function judgeConnected(world: NodeWorld): Judgement {
  const { node, pod, heard, now, listening, others } = world;
  if (pod === undefined && mustStop(node)) return no('Connected', REASONS.NoReports, 'The validator is stopped.');
  if (isReporterGone(world)) return no('Connected', REASONS.NoReports, NOT_YET);
  if (isFresh(heard, now)) {
    const { peers } = heard.report;
    if (peers > 0 || others === 0)
      return yes('Connected', REASONS.Reconciled, `The validator is connected.${wrongClock(heard)}`);
    if (heard.aloneSince !== undefined && now - heard.aloneSince < CONNECTING_MS)
      return kept(node, 'Connected', 'The validator is connecting to the others.');
    return no(
      'Connected',
      REASONS.NoPeers,
      `The validator is not connected to any of the ${others} others. Check NetworkPolicies and the logs of its pod.`,
    );
  }
  if (!listening) return kept(node, 'Connected');
  const ever = heard !== undefined || findCondition(node, NODE_CONDITIONS.Connected)?.status === 'True';
  return no(
    'Connected',
    REASONS.NoReports,
    ever ? 'The validator has stopped reporting. See the logs of its pod.' : NOT_YET,
  );
}

/** A sentence for users if the validator's clock is wrong, else nothing. */
function wrongClock(heard: Heard): string {
  const ahead = clockAhead(heard);
  const minutes = Math.round(Math.abs(ahead) / 60_000);
  if (minutes === 0) return '';
  const by = `${minutes} min ${ahead > 0 ? 'ahead of' : 'behind'}`;
  return ` Its clock is ${by} that of the operator. Let NTP set the clocks of the nodes: murmur doctor compares them.`;
}
