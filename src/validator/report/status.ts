import type { Overlay } from '../../overlay/index.ts';
import type { Replicas } from '../replicas/replicas.ts';
import type { UserRows } from '../users/build-users.ts';
import { modelsWithoutData, type ReportOptions, servingProblemOf } from './report.ts';

/** The answer to `GET /status`: the content of the report to members, with names instead of keys. */
export function describeStatus(
  name: string,
  overlay: Pick<Overlay, 'peerId' | 'charter'>,
  parts: ReportOptions & { readonly userRows: Pick<UserRows, 'count'> },
  replicas: Replicas,
) {
  const tallies = parts.audits?.tallies() ?? [];
  const nameOf = (peer: string) => overlay.charter?.members.find(({ peerId }) => peerId === peer)?.name;
  const auditsOf = (uid: string) => {
    const audits = tallies.flatMap(({ model, ...tally }) =>
      model === uid ? [{ validator: nameOf(tally.peerId), ...tally }] : [],
    );
    return audits.length === 0 ? undefined : audits;
  };
  return {
    name,
    peerId: overlay.peerId,
    network: overlay.charter?.network,
    charterSeq: parts.charterSeq(),
    peers: parts.peers(),
    chunks: replicas.standing(),
    models: [
      ...parts.tasks().map((task) => {
        const { model, progress, origin, partition, lease } = task;
        const certificate = parts.latest(model.uid);
        return {
          name: model.name,
          uid: model.uid,
          ...progress,
          ...(progress.problem === undefined && servingProblemOf(model, parts)),
          ...parts.stages?.(model),
          ...parts.bases?.report(model),
          ...parts.selected(model),
          heldOut: task.split?.report.heldOut,
          partition,
          privacy: lease,
          unaudited: parts.audits?.unaudited(task),
          audits: auditsOf(model.uid),
          userRows: parts.userRows.count(model.uid),
          serves: parts.serves?.(model.uid),
          startedFrom: origin?.from,
          startedAtAge: origin?.age,
          certified: certificate && {
            cid: certificate.version,
            age: certificate.age,
            voters: certificate.signatures.length,
          },
        };
      }),
      ...modelsWithoutData(parts).map((model) => ({
        name: model.name,
        uid: model.uid,
        age: 0,
        ...servingProblemOf(model, parts),
        ...parts.stages?.(model),
        ...parts.bases?.report(model),
        serves: parts.serves?.(model.uid),
      })),
    ],
    held: parts.holdings.list().map(({ cid, manifest, map }) => ({
      cid: cid.toString(),
      model: manifest.model,
      age: manifest.age,
      have: map.count,
      chunks: map.length,
    })),
    problems: parts.problems.list(),
  };
}
