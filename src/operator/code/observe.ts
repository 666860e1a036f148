/** Reads what the plan and the status of a Model with code depend on from the caches. */
import { LABELS, modelUid, type Predictor } from '../../api/index.ts';
import {
  type Existing,
  keyOf,
  keyText,
  PersistentVolumeClaim,
  Pod,
  Secret,
  type Stores,
  type WatchDeclaration,
} from '../../lib/kube/index.ts';
import type { Dependencies } from '../context/dependencies.ts';
import type { Model, ValidatorNode } from '../kinds.ts';
import { currentReports } from '../model/world.ts';
import { buildPod } from '../node/children/pod.ts';
import { networkIdOf } from '../objects/network-key.ts';
import { labelled, lookup, watched } from '../watch/watched.ts';
import type { ServingReported } from './predictors.ts';
import { protectedIn } from './protected.ts';
import { claimsIn } from './runtime.ts';
import { servingRuntimeOf } from './serving-runtime.ts';
import { tokenDigestOf, tokenSecretName } from './token.ts';
import type { CodeWorld, Trainer } from './world.ts';

export const trainedModel = labelled(LABELS.trainingModel);

export const watchedPods = {
  ...watched.pods,
  indexes: { trainingModel: (pod) => trainedModel(pod).map(keyText) },
} satisfies WatchDeclaration<Pod>;

export const tokenSecretOf = (stores: Stores, model: Model): Existing<Secret> | undefined =>
  stores.of(Secret).get({ ...keyOf(model), name: tokenSecretName(model.metadata.name) });

export const podsOfModel = (stores: Stores, model: Model): readonly Existing<Pod>[] =>
  stores.of(Pod).byIndex('trainingModel', keyText(keyOf(model)));

/** Undefined for a training pod. */
export const predictorOf = ({ metadata }: Pod): string | undefined => metadata.labels?.[LABELS.predictor];

/** Of the training pods, or with an id, of the serving pods of that predictor. */
export function observeCode(
  stores: Stores,
  deps: Dependencies,
  reported: ServingReported,
  { id: predictor, code }: Pick<Predictor, 'code'> & { readonly id?: string },
): CodeWorld {
  const { model, learners, others = [], now } = reported;
  const key = keyOf(model);
  const members = predictor === undefined ? learners : [...learners, ...others].filter((one) => !one.onlyForwards);
  const selected = new Set(members.map(({ node }) => node));
  const ended = new Set(
    currentReports(reported).flatMap(({ node, report }) => (report.hasEnded && !predictor ? [node] : [])),
  );
  const setting = deps.settings.of(stores, key.namespace, model.spec.network);
  const trainerOf = (node: ValidatorNode): Trainer => {
    const named = node.spec.runtimes?.find(({ name }) => name === code.runtime);
    const runtime = named && predictor !== undefined ? servingRuntimeOf(named) : named;
    const canShare = setting !== undefined && claimsIn(runtime?.podTemplate?.spec).length > 0;
    const mounted = canShare ? claimsIn(buildPod(node, setting).spec) : [];
    return {
      node,
      exclusiveClaims: new Set(mounted.filter((name) => isExclusive(stores, key.namespace, name))),
      hasEnded: ended.has(node.metadata.name),
    };
  };
  const tokenDigest = tokenDigestOf(model, tokenSecretOf(stores, model));
  const chartered = deps.reports.of(networkIdOf(model))?.charter.models.find(({ uid }) => uid === modelUid(model));
  return {
    model,
    code,
    ...(predictor !== undefined && { predictor }),
    trainers: lookup
      .nodesWithServersOf(stores, key.namespace, model.spec.network)
      .filter(({ metadata }) => selected.has(metadata.name))
      .map(trainerOf),
    pods: podsOfModel(stores, model).filter((pod) => predictorOf(pod) === predictor),
    tokenDigest,
    isChartered: tokenDigest !== undefined && chartered?.code?.tokenDigest === tokenDigest,
    protected: protectedIn(stores, key.namespace),
    setting: { ...deps.settings.everywhere, image: deps.settings.image },
    now,
  };
}

function isExclusive(stores: Stores, namespace: string, name: string): boolean {
  const modes = stores.of(PersistentVolumeClaim).get({ namespace, name })?.spec?.accessModes ?? [];
  return !modes.some((mode) => mode.endsWith('Many'));
}
