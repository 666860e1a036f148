import { LABELS, type ModelStatus, writtenStatus } from '../../api/index.ts';
import { ConfigMap, type Existing, type ReconcileContext } from '../../lib/kube/index.ts';
import type { Feature } from '../context/feature.ts';
import { Model } from '../kinds.ts';
import type { ModelPart } from '../model/part.ts';
import { keptModelOf } from '../objects/kept-model.ts';
import { networkKey } from '../objects/network-key.ts';
import { checkUnchanged } from '../reconcile/check-unchanged.ts';
import { perform } from '../reconcile/perform.ts';
import { labelled, lookup, watched } from '../watch/watched.ts';
import { keptModelsPart, namesakesOf, planRecord, predecessorOf, recordName } from './plan.ts';

/** Keeps the versions of private and agreed Models through their deletion, and gives them to a Model that is applied again. */
export function keptModelsFeature(): Feature {
  return {
    register(_, { model, network }) {
      model
        .watches(ConfigMap, labelled(LABELS.keptModel), { ...watched.keptModels, on: ({ metadata }) => metadata.uid })
        // A Model that has finished gets no further reconcile in which its last status would be recorded.
        .watches(Model, (one) => [{ namespace: one.metadata.namespace ?? '', name: one.metadata.name }], {
          ...watched.models,
          on: ({ status }) => [
            status?.version !== undefined,
            status?.privacy && [status.privacy.spentSteps, status.version, status.bestVersion, status.code?.finished],
          ],
        });
      network.watches(
        ConfigMap,
        (map) => [keptModelOf(map) ?? []].flat().map((kept) => networkKey(map.metadata.namespace, kept.network)),
        { ...watched.keptModels, on: ({ metadata }) => metadata.uid },
      );
    },
    charter: async (stores, { namespace, name }) => [keptModelsPart(lookup.modelRecordsOf(stores, namespace, name))],
    model: { part: (_, model, context) => reconcileRecord(context, model), importantFields: ({ keptUid }) => keptUid },
  };
}

async function reconcileRecord(context: ReconcileContext, model: Existing<Model>): Promise<ModelPart> {
  const { stores, key } = context;
  const records = lookup.modelRecordsOf(stores, key.namespace, model.spec.network);
  const predecessor = predecessorOf(model, records);
  if (predecessor !== undefined)
    return { status: { ...(predecessor.status as Partial<ModelStatus>), keptUid: predecessor.uid }, requeueAfterMs: 0 };
  const present = records.find(({ metadata }) => metadata.name === recordName(model));
  const validators = lookup.nodesOf(stores, key.namespace, model.spec.network).map(({ metadata }) => metadata.name);
  const isEnding = model.metadata.deletionTimestamp !== undefined || lookup.isTerminating(stores, key.namespace);
  const actions = isEnding ? [] : planRecord(model, present, validators);
  // A user may just have deleted both.
  if (actions.length > 0) await checkUnchanged(context, Model, model);
  const [refusal] = await perform(context, actions);
  const keptUid = writtenStatus(model)?.keptUid;
  const [earlier] = namesakesOf(model, records);
  return {
    ...(keptUid !== undefined && { status: { keptUid } }),
    warning:
      (refusal && `Its versions would not outlast its deletion. ${refusal.message}`) ??
      (earlier &&
        `Validators keep the versions of a deleted Model of this name, whose spec is in ConfigMap ${earlier.metadata.name}. To give them up: kubectl delete configmap ${earlier.metadata.name} -n ${key.namespace}`),
  };
}
