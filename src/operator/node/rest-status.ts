/** What the status of a validator remembers while it has no pod on purpose. Pure. */
import type { ValidatorNodeStatus } from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import { isPodReady, isPodTerminal, isPresent } from '../objects/pod.ts';
import { type Rest, restFrom, restOf } from '../objects/rest.ts';
import { mustStop } from '../objects/stopped.ts';
import { timeText } from '../reconcile/time-text.ts';
import { isFresh } from '../reports/received-report.ts';
import { isReporterGone } from './connection-state.ts';
import { drainOf } from './drain.ts';
import type { NodeWorld } from './world.ts';

/** Its last node stays in the status, since a local volume is still there. After release 0.5.0, only its shards know that node. */
export function restStatus(world: NodeWorld): Pick<ValidatorNodeStatus, 'rest' | 'nodeName'> {
  const { node, holding } = world;
  const rest = nextRest(world);
  if (rest === undefined) return {};
  const holder = holding.flatMap(({ status }) => status?.holders ?? []).find((one) => one.node === node.metadata.name);
  return defined({ rest, nodeName: node.status?.nodeName ?? holder?.machine });
}

function nextRest(world: NodeWorld): Rest | undefined {
  const { node, pod, received, now } = world;
  const before = restOf(node);
  if (world.modelAtRest !== undefined || (mustStop(node) && (pod === undefined || !isPresent(pod))))
    return before === undefined ? restFrom(node, timeText(now)) : defined({ ranUntil: before.ranUntil });
  // A deleted validator gets a new pod only after a rest. It needs one if it has lost its pod, but still has the last copy.
  if (before === undefined && (pod === undefined || isPodTerminal(pod)) && drainOf(world).isLast)
    return restFrom(node, timeText(now));
  const isBack = isPodReady(pod) && isFresh(received, now) && !isReporterGone(world);
  return before === undefined || isBack ? undefined : { ...before, wokenAt: before.wokenAt ?? timeText(now) };
}
