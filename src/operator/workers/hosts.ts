import { modelUid, selectable, trains } from '../../api/index.ts';
import type { Stores } from '../../lib/kube/index.ts';
import type { Dependencies } from '../context/dependencies.ts';
import type { Model } from '../kinds.ts';
import { isOutOfService } from '../model/learners.ts';
import { networkIdOf } from '../objects/network-key.ts';
import { isConvicted } from '../objects/stake.ts';
import { isDistrusted, isFresh, modelReport } from '../reports/received-report.ts';
import { lookup } from '../watch/watched.ts';
import type { Host } from './world.ts';

export function hostsOf(stores: Stores, model: Model, { reports, now }: Dependencies): readonly Host[] {
  return lookup.nodesOf(stores, model.metadata.namespace ?? '', model.spec.network).flatMap((node) => {
    const { name, deletionTimestamp } = node.metadata;
    const [peerId, received] = [node.status?.peerId, reports.received(networkIdOf(node), name)];
    if (peerId === undefined || !trains(selectable(node), model.spec) || isConvicted(node) || isDistrusted(received))
      return [];
    const said = received && modelReport(received, modelUid(model));
    return {
      node: name,
      peerId,
      isReady: deletionTimestamp === undefined && !isOutOfService(node),
      isReporting: isFresh(received, now()),
      report: said?.workers,
      stakeKey: node.status?.stake?.publicKey,
      hasCharter: said !== undefined && received?.report.charterSeq === reports.of(networkIdOf(node))?.charter.seq,
      verdicts: said?.verdicts,
      failure: said?.problem?.message,
    };
  });
}
