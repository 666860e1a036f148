import { modelUid } from '../../api/index.ts';
import type { Clock } from '../../lib/base/index.ts';
import type { Dependencies } from '../context/dependencies.ts';
import type { Feature } from '../context/feature.ts';
import type { Model, ValidatorNode } from '../kinds.ts';
import { networkIdOf } from '../objects/network-key.ts';
import type { NetworkReports } from '../reports/network-reports.ts';
import { auditedCondition } from './condition.ts';
import { workMetrics } from './metrics.ts';
import { AuditTallies } from './tallies.ts';
import { workEvents, workStatus } from './work.ts';

/** Audited work also changes while a validator is silent, since others report it. */
const WORK_RESYNC_MS = 60_000;

/** Audits: collects the tallies in reports, and shows them as the work of ValidatorNodes and as condition Audited of Models. */
export function auditFeature({ reports, metrics }: Dependencies, clock: Clock): Feature {
  const known = new WeakMap<NetworkReports, AuditTallies>();
  const talliesOf = (object: ValidatorNode | Model): AuditTallies | undefined => {
    const network = reports.of(networkIdOf(object));
    return network && known.get(network);
  };
  reports.subscribe(({ reports: network, from, report }) => {
    if (!known.has(network)) known.set(network, new AuditTallies(network));
    known.get(network)?.add(from.peerId, report, clock.monotonic());
  });
  metrics.addNodeSeries(workMetrics(metrics.gauges));
  return {
    model: {
      part(_, model) {
        const hasTallies = talliesOf(model)?.hasAudits(modelUid(model), clock.monotonic()) ?? false;
        return { condition: (found) => auditedCondition(found, hasTallies) };
      },
    },
    node: {
      status(status, world, models) {
        const creditIn = (uid: string) =>
          talliesOf(world.node)?.credit(world.node.metadata.name, uid, clock.monotonic());
        return { ...status, ...workStatus(world, models, creditIn) };
      },
      importantFields: ({ work }) => work?.map(({ model, unaudited }) => [model, unaudited?.reason]),
      events: workEvents,
      requeueAfterMs: ({ work }) => work && WORK_RESYNC_MS,
    },
  };
}
