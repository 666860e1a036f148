import { hasCommonRounds, MAX_REFUSALS, trainsAlike } from '../../api/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { ModelReport, RefusedPeer } from '../../network/overlay/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import type { Service } from '../service.ts';
import type { Versions } from '../versions/versions.ts';
import { disputeOf } from './dispute.ts';
import { PeerRecord } from './peer-record.ts';

export interface RefusalsComponents
  extends Pick<ValidatorContext, 'world' | 'overlay' | 'charter' | 'topology' | 'events'> {
  readonly tasks: Tasks;
  readonly versions: Pick<Versions, 'latest'>;
}

/** It outlasts the task of a finished run, since other owners may still have to hear of it. */
interface ModelRecords {
  readonly spec: CharterModel['spec'];
  readonly peers: Map<string, PeerRecord>;
}

/** Counts whose weights and versions this validator refuses, and reports that. It changes no verdict. See ADR 136. */
export function buildRefusals({
  world,
  overlay,
  charter,
  topology,
  events,
  tasks,
  versions,
}: RefusalsComponents): Service {
  const records = new Map<string, ModelRecords>();
  const certifiedAge = (uid: string): number => versions.latest(uid)?.age ?? 0;
  const recordOf = (uid: string, peer: string): PeerRecord | undefined => {
    const known = records.get(uid);
    if (known === undefined || peer === overlay.peerId) return undefined;
    if (!known.peers.has(peer)) known.peers.set(peer, new PeerRecord());
    return known.peers.get(peer);
  };
  events.on('weightsJudged', (uid, peer, isAccepted) => recordOf(uid, peer)?.judged(isAccepted, world.monotonic()));
  events.on('versionRejected', (uid, peer, height) => recordOf(uid, peer)?.rejected(height, certifiedAge(uid)));

  const refusedPeers = (uid: string): readonly RefusedPeer[] =>
    [...(records.get(uid)?.peers ?? [])]
      .flatMap(([peer, record]) => {
        const summary = record.summary(certifiedAge(uid));
        return summary === undefined ? [] : { peer, ...summary };
      })
      .sort((a, b) => b.height - a.height || b.weights - a.weights)
      .slice(0, MAX_REFUSALS);

  const describe = ({ uid, spec }: CharterModel): Partial<ModelReport> => {
    if (tasks.get(uid) === undefined || !records.has(uid)) return {};
    const refuses = refusedPeers(uid);
    const dispute = disputeOf({
      uid,
      spec,
      self: { peerId: overlay.peerId, owner: charter()?.joint?.owner, refuses },
      topology: topology(),
      certified: certifiedAge(uid),
    });
    return { ...(refuses.length > 0 && { refuses }), ...(dispute && { dispute }) };
  };

  return {
    onCharter({ models, members }) {
      for (const [uid, { spec, peers }] of records) {
        if (!models.some((model) => model.uid === uid && trainsAlike(model.spec, spec))) records.delete(uid);
        for (const peer of peers.keys()) if (!members.some(({ peerId }) => peerId === peer)) peers.delete(peer);
      }
      for (const { uid, spec } of models)
        if (!records.has(uid) && !hasCommonRounds(spec)) records.set(uid, { spec, peers: new Map() });
    },
    modelReport: describe,
    modelStatus: describe,
  };
}
