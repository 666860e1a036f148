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
  /** The rejected heights of all voters, and since when they have been the same after the last round. */
  quiet?: { readonly heights: string; readonly since: number } | undefined;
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
    if (!known.peers.has(peer)) known.peers.set(peer, new PeerRecord({ isCode: known.spec.code !== undefined }));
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

  const quietMsOf = (uid: string, known: ModelRecords, isOver: boolean): number => {
    const voters = isOver ? topology().voters(uid) : [];
    const others = voters.flatMap(({ peerId }) =>
      peerId === overlay.peerId
        ? []
        : [
            topology()
              .report(peerId)
              ?.models.find((one) => one.uid === uid),
          ],
    );
    const heights = [...refusedPeers(uid), ...others.flatMap((report) => report?.refuses ?? [])]
      .map(({ height }) => height)
      .join();
    const now = world.monotonic();
    // A voter that is away may bring the missing vote.
    if (!isOver || others.some((report) => report === undefined || report.problem !== undefined))
      known.quiet = undefined;
    else if (known.quiet?.heights !== heights) known.quiet = { heights, since: now };
    return now - (known.quiet?.since ?? now);
  };

  const describe = ({ uid, spec }: CharterModel): Partial<ModelReport> => {
    const [task, known] = [tasks.get(uid), records.get(uid)];
    if (task === undefined || known === undefined) return {};
    const isOver = spec.code !== undefined && task.loop?.isOver === true;
    const refuses = refusedPeers(uid);
    const dispute = disputeOf({
      uid,
      spec,
      self: { peerId: overlay.peerId, owner: charter()?.joint?.owner, refuses },
      topology: topology(),
      certified: certifiedAge(uid),
      lastAge: isOver ? task.progress.age : undefined,
      quietMs: quietMsOf(uid, known, isOver),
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
