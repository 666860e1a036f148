import { isServed, LABELS, type ModelStatus, modelUid, serviceName } from '../../api/index.ts';
import {
  Controller,
  type Existing,
  Namespace,
  PersistentVolumeClaim,
  type ReconcileContext,
  type ReconcileResult,
  Service,
} from '../../lib/kube/index.ts';
import { Model, ModelShard, ValidatorNode } from '../kinds.ts';
import { migrateModel } from '../migrate/migrate-model.ts';
import { needsMigration } from '../migrate/stored-model.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';
import { keeperOf } from '../objects/kept-volume.ts';
import { networkKey } from '../objects/network-key.ts';
import { isAsleep, isStopped } from '../objects/stopped.ts';
import { checkUnchanged } from '../reconcile/check-unchanged.ts';
import { perform } from '../reconcile/perform.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import { requeueAfter } from '../reconcile/requeue.ts';
import { StatusWriter } from '../reconcile/status-writer.ts';
import { throttled } from '../reconcile/throttle.ts';
import type { ValidatorReports } from '../reports/validator-reports.ts';
import { keysOf, lookup, watched } from '../watch/watched.ts';
import type { ApiKeys } from './api-keys.ts';
import { stagesOf, tooFewLayers } from './division.ts';
import { modelEvents } from './events.ts';
import { keptFilesPart, withKeptVolumes } from './kept-volumes.ts';
import { isOnServersAlone, isOutOfService, learnersOf } from './learners.ts';
import { Curves } from './learning-curve.ts';
import type { ModelMetrics } from './metrics.ts';
import type { ModelFeature } from './part.ts';
import { planModel, takenNames, tooLarge } from './plan.ts';
import { planService, takenService } from './service.ts';
import { type ModelWorld, modelStatus, worstValue } from './status.ts';

/** A Model is reconciled at most this often. */
const THROTTLE_MS = 500;

/** Retry delay after the API server has refused a child, or while a foreign object has its name. */
const REFUSED_RETRY_MS = 10_000;

const importantFields = (status: ModelStatus): unknown => [
  status.stalePromotion,
  status.alone === undefined,
  status.version?.cid,
  status.servedVersion?.cid,
  status.bestVersion?.cid,
  status.heldBack?.cid,
  status.versions?.map(({ cid, roles }) => [cid, roles]),
  // Commands wait until all validators answer. The numbers on the way there can wait.
  { ...status.serving, validators: status.serving?.validators?.ready === status.serving?.validators?.total },
  status.faultTolerance,
  status.shards,
  status.startedAt,
  status.target?.reachedAt,
  status.observedData,
  [status.commonRounds?.final, status.commonRounds?.waitingFor],
  { ...status.pretrained, download: status.pretrained?.download?.source },
];

/** What the controller of Models needs. */
export interface ModelDependencies {
  readonly reports: ValidatorReports;
  readonly apiKeys: ApiKeys;
  readonly metrics: ModelMetrics;
  /** Unix ms. */
  readonly now: () => number;
}

/** Reconciles Models: their ModelShards, Services and API keys. No other controller writes their status. */
export function modelController(deps: ModelDependencies, features: readonly ModelFeature[]): Controller<Model> {
  const writer = new StatusWriter<Model, ModelStatus>(
    (status) => [importantFields(status), features.map((feature) => feature.importantFields?.(status))],
    (_, before, next) => [
      ...modelEvents(before, next),
      ...features.flatMap((feature) => feature.events?.(before, next) ?? []),
    ],
  );
  const curves = new Curves();
  return (
    new Controller(Model, watched.models)
      // Stages are planned from the sizes in the status.
      .watches(Model, (model) => keysOf([model]), {
        ...watched.models,
        on: ({ status }) => status?.pretrained?.base?.sizes,
      })
      .watches(
        ModelShard,
        ({ metadata, spec }) => [{ namespace: metadata.namespace ?? '', name: spec.modelRef.name }],
        watched.shards,
      )
      .watches(
        ValidatorNode,
        ({ metadata, spec }, stores) => keysOf(lookup.modelsOf(stores, metadata.namespace ?? '', spec.network)),
        {
          ...watched.nodes,
          on: (node) => [
            node.metadata.deletionTimestamp,
            node.metadata.labels,
            node.spec,
            isStopped(node),
            isAsleep(node),
            isOutOfService(node),
          ],
        },
      )
      .watches(
        PersistentVolumeClaim,
        ({ metadata: { namespace = '', labels } }, stores) =>
          keysOf(lookup.modelsOf(stores, namespace, labels?.[LABELS.network] ?? '')),
        { ...watched.volumes, on: ({ metadata }) => [metadata.annotations, metadata.deletionTimestamp] },
      )
      .owns(Service, watched.services)
      .reads(Namespace)
      .on(deps.reports.models)
      .run(throttled(THROTTLE_MS, deps.now, (context) => reconcileModel(context, deps, features, writer, curves)))
  );
}

async function reconcileModel(
  context: ReconcileContext,
  deps: ModelDependencies,
  features: readonly ModelFeature[],
  writer: StatusWriter<Model, ModelStatus>,
  curves: Curves,
): Promise<ReconcileResult> {
  const { stores, key } = context;
  const model = stores.of(Model).get(key);
  if (model === undefined) return {};
  if (needsMigration(model)) {
    const refusal = await migrateModel(context, model);
    return refusal === undefined ? { requeueAfterMs: 0 } : retryAfter(context, model, refusal);
  }
  const { namespace } = key;
  const namespaceTerminating = lookup.isTerminating(stores, namespace);
  const shards = (): ReturnType<typeof lookup.shardsOf> => lookup.shardsOf(stores, namespace, key.name);
  const nodes = lookup.nodesOf(stores, namespace, model.spec.network);
  const models = lookup.modelsOf(stores, namespace, model.spec.network);
  const stages = stagesOf({ model, shards: shards(), nodes, models });
  const everyNode = () => lookup.nodesWithServersOf(stores, namespace, model.spec.network);
  const hasNoShards = isOnServersAlone(effectiveSpec(model), everyNode());
  const seen = { model, shards: shards(), namespaceTerminating, stages, hasNoShards };
  const actions = planModel(seen);
  if (actions.length > 0) await checkUnchanged(context, Model, model);
  const left = lookup
    .keptVolumesOf(stores, namespace, model.spec.network)
    .filter(
      (volume) =>
        stores.of(ValidatorNode).get({ namespace, name: keeperOf(volume) })?.spec.network !== model.spec.network,
    );
  const ofFeatures = await Promise.all(features.map((feature) => feature.part(stores, model, context)));
  const parts = [...ofFeatures, keptFilesPart(model, left)];
  const refused = [
    ...parts.flatMap((part) => part.refusals ?? []),
    ...(await perform(context, actions)),
    ...takenNames(seen),
    ...tooLarge(model, models, parts),
    ...tooFewLayers(model),
  ];
  const serving = await reconcileService(context, model, namespaceTerminating);
  const apiKey = await deps.apiKeys.refresh(context.client, model);
  if (apiKey?.isChanged) deps.reports.networks.wake(networkKey(namespace, model.spec.network));
  const overlay = `${namespace}/${model.spec.network}`;
  const spec = effectiveSpec(model);
  const present = learnersOf(spec, everyNode(), (node) => deps.reports.received(overlay, node));
  const received = { model, now: deps.now(), ...present, learners: withKeptVolumes(model, present.learners, left) };
  const { target } = model.spec.learning;
  // Training starts again with other data, and after the weights were lost.
  const run = `${model.metadata.uid} ${model.status?.startedAt}`;
  const world: ModelWorld = {
    ...received,
    ...serving,
    hasNoShards,
    apiKey: apiKey?.state,
    curve: target === undefined ? [] : curves.record(run, target, worstValue(received)),
    shards: shards().filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === model.metadata.uid)),
    version: deps.reports.version(overlay, modelUid(model)),
    voters: deps.reports.nextVoters(overlay, modelUid(model)),
    listening: deps.reports.isListening(overlay),
  };
  const status = modelStatus(world, refused, parts);
  const afterMs = await writer.write(context, model, status, deps.now());
  // Nothing would remove the series of one that was deleted meanwhile.
  if (context.stores.of(Model).get(context.key) !== undefined) deps.metrics.observeModel(world, status);
  const [refusal] = refused;
  if (refusal !== undefined) return retryAfter(context, model, refusal);
  const due = parts.map((part) => part.requeueAfterMs);
  return requeueAfter(afterMs, apiKey?.againInMs, serving.serviceRefusal && REFUSED_RETRY_MS, ...due);
}

function retryAfter(
  { events }: ReconcileContext,
  model: Existing<Model>,
  { reason, message }: Refusal,
): ReconcileResult {
  events.record(model, { type: 'Warning', reason, action: 'Apply', note: message });
  return { requeueAfterMs: REFUSED_RETRY_MS };
}

async function reconcileService(
  context: ReconcileContext,
  model: Existing<Model>,
  namespaceTerminating: boolean,
): Promise<Pick<ModelWorld, 'serviceRefusal'>> {
  if (!isServed(model)) return {};
  const key = { namespace: context.key.namespace, name: serviceName(model.metadata.name) };
  // Foreign Services are not in the cache.
  const service = context.stores.of(Service).get(key) ?? (await context.client.find(Service, key));
  const seen = { model, service, namespaceTerminating };
  const actions = planService(seen);
  if (actions.length > 0) await checkUnchanged(context, Model, model);
  const refused: readonly Refusal[] = [...(await perform(context, actions)), ...takenService(seen)];
  return { serviceRefusal: refused[0] };
}
