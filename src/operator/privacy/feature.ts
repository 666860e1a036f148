import { modelUid, selectable, trains } from '../../api/index.ts';
import type { Dependencies } from '../context/dependencies.ts';
import type { Feature } from '../context/feature.ts';
import { networkIdOf, networkKey } from '../objects/network-key.ts';
import { isStopped } from '../objects/stopped.ts';
import { isFresh, modelReport } from '../reports/received-report.ts';
import { lookup } from '../watch/watched.ts';
import { leasesPart, mayNeedLease } from './leases.ts';
import { privacyMetrics } from './metrics.ts';
import { privacyPart } from './status.ts';

/** Differential privacy: leases the steps of a budget in the charter, and shows how much of it is spent. */
export function privacyFeature({ reports, metrics, now }: Dependencies): Feature {
  reports.subscribe((news, wakeups) => {
    if (mayNeedLease(news)) wakeups.add(reports.networks, networkKey(news.network.namespace, news.network.name));
  });
  metrics.addModelSeries(privacyMetrics(metrics.gauges));
  return {
    async charter(stores, { namespace, name }) {
      const nodes = lookup.nodesOf(stores, namespace, name);
      const models = lookup.modelsOf(stores, namespace, name);
      const reportsOn = (uid: string) =>
        nodes
          .filter((node) => models.every((model) => modelUid(model) !== uid || trains(selectable(node), model.spec)))
          .filter((node) => node.metadata.deletionTimestamp === undefined && !isStopped(node))
          .map((node) => reports.received(networkIdOf(node), node.metadata.name))
          .map((received) => (isFresh(received, now()) ? modelReport(received, uid) : undefined));
      return [leasesPart(models, reportsOn)];
    },
    model: {
      part(_, model) {
        const stored = reports.of(networkIdOf(model))?.charter.models.find(({ uid }) => uid === modelUid(model));
        return privacyPart(model, stored?.privacy?.spent);
      },
      importantFields: ({ privacy }) => privacy,
    },
  };
}
