/**
 * A spent privacy budget or other owners have paid for the versions of some Models, so that deleting the object must not destroy them. A
 * ConfigMap records such a Model while it exists. Validators keep its versions for as long as that record stays. Pure. See ADR 155.
 */

import {
  ANNOTATIONS,
  agreedUidOf,
  BUDGET_FIELDS,
  hasCommonRounds,
  hasSecureSum,
  LABELS,
  Model as ModelSchema,
  type ModelSpec,
  type ModelStatus,
  modelUid,
  specOf,
  writtenStatus,
} from '../../api/index.ts';
import { deepEqual, defined } from '../../lib/base/index.ts';
import { jsonIfValid } from '../../lib/codec/index.ts';
import { ConfigMap, type Existing } from '../../lib/kube/index.ts';
import { MAX_KEPT_MODELS } from '../../network/membership/index.ts';
import type { Model } from '../kinds.ts';
import type { CharterPart } from '../network/part.ts';
import { KEPT_FILES, type KeptModel, keptModelLabels, keptModelOf } from '../objects/kept-model.ts';
import { type Action, deletion } from '../reconcile/action.ts';
import { digestOf } from '../reconcile/digest.ts';

type Stored = Existing<ConfigMap>;

export const recordName = (model: Model): string =>
  `${model.metadata.name}-kept-${digestOf([model.spec.network, modelUid(model)]).slice(0, 8)}`;

/** The operator deletes the Model of a job itself, when the job is over. */
function isPaidFor(model: Model): boolean {
  const { metadata, status } = model;
  if (metadata.annotations?.[ANNOTATIONS.job] !== undefined) return false;
  return agreedUidOf(model) === undefined ? (status?.privacy?.spentSteps ?? 0) > 0 : status?.version !== undefined;
}

/** @param validators the names of those of its network */
export function planRecord(
  model: Model,
  present: Stored | undefined,
  validators: readonly string[],
): readonly Action[] {
  const { version, lostVersion } = model.status ?? {};
  if (version === undefined && lostVersion !== undefined) return present ? [deletion(ConfigMap, present)] : [];
  if (!isPaidFor(model)) return [];
  const object = buildRecord(model, validators);
  if (present === undefined) return [{ do: 'create', kind: ConfigMap, object }];
  return deepEqual(present.data, object.data) ? [] : [{ do: 'apply', kind: ConfigMap, object }];
}

/** It has no owner, and no label by which a GitOps tool would prune it. */
function buildRecord(model: Model, validators: readonly string[]): ConfigMap {
  const { apiVersion, kind, metadata, spec } = model;
  const { name, namespace } = metadata;
  const isAgreed = agreedUidOf(model) !== undefined;
  const record: KeptModel = {
    ...{ name, uid: modelUid(model), network: spec.network, isAgreed },
    validators: validators.toSorted(),
    // The other owners tell an agreed Model where it stands.
    status: isAgreed ? {} : lastingStatus(model.status ?? {}),
  };
  const own = Object.entries(metadata.annotations ?? {}).filter(([key]) => key.startsWith('murmuration.dev/'));
  const again = { apiVersion, kind, metadata: { name, namespace, annotations: Object.fromEntries(own) }, spec };
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: recordName(model), namespace, labels: { ...keptModelLabels, [LABELS.keptModel]: name } },
    data: { [KEPT_FILES.record]: JSON.stringify(record), [KEPT_FILES.model]: JSON.stringify(again) },
  };
}

/** What validators do not tell again, or what the charter needs before they do. */
function lastingStatus(status: Partial<ModelStatus>): KeptModel['status'] {
  const { version, bestVersion, servedVersion, versions, heldBack, privacy, code } = status;
  return defined({
    version,
    bestVersion,
    servedVersion,
    versions,
    heldBack,
    privacy,
    code: code?.finished ? code : undefined,
  });
}

/** What cannot be changed in a Model, as far as its weights or its budget depend on it. */
const identityOf = (spec: ModelSpec): unknown => [
  [spec.network, spec.task, spec.architecture, spec.pipeline, spec.code !== undefined, spec.code?.tensors],
  [hasCommonRounds(spec), hasSecureSum(spec), BUDGET_FIELDS.map((field) => spec.learning.privacy?.[field])],
];

/** The records that earlier private Models of this name have left, the newest first. */
export const namesakesOf = (model: Model, records: readonly Stored[]): readonly Stored[] =>
  records
    .filter((one) => {
      const kept = keptModelOf(one);
      return kept?.name === model.metadata.name && !kept.isAgreed && kept.uid !== modelUid(model);
    })
    .toSorted((a, b) => (b.metadata.creationTimestamp ?? '').localeCompare(a.metadata.creationTimestamp ?? ''));

/** The deleted Model that a new one continues. That is decided once, with its first status. */
export function predecessorOf(model: Model, records: readonly Stored[]): KeptModel | undefined {
  if (writtenStatus(model) !== undefined || agreedUidOf(model) !== undefined) return undefined;
  const found = namesakesOf(model, records).find(({ data }) => {
    const stored = jsonIfValid(data?.[KEPT_FILES.model], ModelSchema);
    return stored !== undefined && deepEqual(identityOf(specOf(stored)), identityOf(specOf(model)));
  });
  return found && keptModelOf(found);
}

/** Tells validators which models to keep although the charter lacks them. */
export const keptModelsPart = (records: readonly Stored[]): CharterPart => ({
  // Its uid is about to change.
  models: (models) => models.filter((model) => predecessorOf(model, records) === undefined),
  content(content) {
    const uids = records.flatMap((one) => keptModelOf(one)?.uid ?? []);
    const keptModels = [...new Set(uids)]
      .filter((uid) => !content.models.some((model) => model.uid === uid))
      .sort()
      .slice(0, MAX_KEPT_MODELS);
    if (keptModels.length === 0) return content;
    const members = content.members.map((one) => (one.role === 'observer' ? { ...one, keptModels } : one));
    return { ...content, members };
  },
});
