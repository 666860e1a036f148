import { ANNOTATIONS, API_VERSION, readSpec, type WrittenModel } from '../../api/index.ts';
import { type Existing, keyOf } from '../../lib/kube/index.ts';
import { signedModelOf } from '../../network/joint/index.ts';
import { Model } from '../kinds.ts';
import { formPatchOf } from '../objects/effective-spec.ts';
import { type Action, deletion } from '../reconcile/action.ts';
import { type JobModel, jobModelName } from './match.ts';

/** Where the Models of jobs go. */
export interface JobNetwork {
  readonly namespace: string;
  readonly name: string;
  /** Present in a joint network: the quorum of its seats. */
  readonly quorum?: string | undefined;
  /** The number of our validators. */
  readonly validators?: number | undefined;
}

/** The job that the operator has created a Model for; undefined for all other Models, also for a copy under another name. */
export function jobIdOf({ metadata }: Pick<Model, 'metadata'>): number | undefined {
  const [, digits] = /^job-([1-9][0-9]{0,14})-/.exec(metadata.annotations?.[ANNOTATIONS.job] ?? '') ?? [];
  return digits !== undefined && metadata.name === jobModelName(Number(digits)) ? Number(digits) : undefined;
}

/** Whether a Model is the object of a job's model. */
export const isModelOf = ({ metadata }: Model, { name, uid }: Pick<JobModel, 'name' | 'uid'>): boolean =>
  metadata.name === name && metadata.annotations?.[ANNOTATIONS.job] === uid;

/** The spec of a job, with the local fields of its Model. */
export const jobFormOf = ({ spec }: JobModel, { name, quorum }: JobNetwork, local?: Model['spec']): WrittenModel =>
  signedModelOf({ spec, quorum }, { ...local, network: name });

/** It has no owner, so that the result outlasts the Network. */
function buildJobModel(wanted: JobModel, network: JobNetwork): Model {
  const { name, uid } = wanted;
  const { metadata, spec } = jobFormOf(wanted, network);
  // Nobody applies this Model, so its defaults have to fit a small fleet.
  const replicas = Math.min(spec.shards.replicas, network.validators || spec.shards.replicas);
  return {
    apiVersion: API_VERSION,
    kind: 'Model',
    metadata: {
      name,
      namespace: network.namespace,
      annotations: {
        ...metadata.annotations,
        [ANNOTATIONS.job]: uid,
        ...(network.quorum !== undefined && { [ANNOTATIONS.agreedUid]: uid }),
      },
    },
    spec: { ...spec, shards: { ...spec.shards, replicas } },
  };
}

/**
 * Creates the Models of jobs, undoes changes of their specs, and deletes those that are no longer needed.
 * @param models those of the network
 * @param isTaken whether another Model has this name
 */
export function planJobModels(
  wanted: readonly JobModel[],
  network: JobNetwork,
  models: readonly Existing<Model>[],
  isTaken: (model: JobModel) => boolean,
): readonly Action[] {
  const writes = wanted.flatMap((one): readonly Action[] => {
    // The API server would drop the fields of a newer release.
    if (readSpec(one.spec).problem !== undefined) return [];
    const model = models.find((candidate) => isModelOf(candidate, one));
    if (model === undefined)
      return isTaken(one) ? [] : [{ do: 'create', kind: Model, object: buildJobModel(one, network) }];
    const patch = formPatchOf(model, jobFormOf(one, network, model.spec));
    if (patch === undefined || model.metadata.deletionTimestamp !== undefined) return [];
    return [{ do: 'patch', kind: Model, key: keyOf(model), patch }];
  });
  const unwanted = models.filter(
    (model) =>
      jobIdOf(model) !== undefined &&
      model.metadata.deletionTimestamp === undefined &&
      !wanted.some((one) => isModelOf(model, one)),
  );
  return [...writes, ...unwanted.map((model) => deletion(Model, model))];
}
