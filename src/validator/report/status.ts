import type { ValidatorContext } from '../context/context.ts';
import type { Replicas } from '../replicas/replicas.ts';
import { fieldsOf, modelsWithoutTask, type ReportOptions, servingProblemOf } from './report.ts';

/** The answer to `GET /status`: the content of the report to members, with names instead of keys. */
export function describeStatus(
  name: string,
  { overlay, charter }: Pick<ValidatorContext, 'overlay' | 'charter'>,
  parts: ReportOptions,
  replicas: Replicas,
) {
  return {
    name,
    peerId: overlay.peerId,
    network: charter()?.network,
    charterSeq: parts.charterSeq(),
    peers: parts.peers(),
    chunks: replicas.standing(),
    models: [
      ...parts.tasks().map((task) => {
        const { model, progress, origin, partition } = task;
        const certificate = parts.latest(model.uid);
        return {
          name: model.name,
          uid: model.uid,
          ...progress,
          ...(progress.problem === undefined && servingProblemOf(model, parts)),
          ...fieldsOf(parts, (service) => service.modelStatus?.(model)),
          ...parts.bases?.report(model),
          ...parts.selected(model),
          heldOut: task.split?.report.heldOut,
          partition,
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
      ...modelsWithoutTask(parts).map((model) => ({
        name: model.name,
        uid: model.uid,
        age: 0,
        ...servingProblemOf(model, parts),
        ...fieldsOf(parts, (service) => service.modelStatus?.(model)),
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
