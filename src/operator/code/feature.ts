import { randomBytes } from 'node:crypto';
import {
  controllerOf,
  type Existing,
  keyOf,
  type ObjectKey,
  PersistentVolumeClaim,
  Pod,
  type ReconcileContext,
  Secret,
  type Stores,
} from '../../lib/kube/index.ts';
import type { Dependencies } from '../context/dependencies.ts';
import type { Feature } from '../context/feature.ts';
import { Model, Network } from '../kinds.ts';
import { isManaged } from '../labels.ts';
import { learnersOf } from '../model/learners.ts';
import type { ModelPart } from '../model/part.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';
import { networkIdOf, networkKey } from '../objects/network-key.ts';
import { isPresent } from '../objects/pod.ts';
import { deletion } from '../reconcile/action.ts';
import { checkUnchanged } from '../reconcile/check-unchanged.ts';
import { perform } from '../reconcile/perform.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import { lookup, watched } from '../watch/watched.ts';
import { charteredCode, codeCharterPart } from './charter.ts';
import { codeMetrics } from './metrics.ts';
import { observeCode, podsOfModel, predictorOf, tokenSecretOf, trainedModel, watchedPods } from './observe.ts';
import { planPods, untilNextPod } from './plan.ts';
import { nextPredictors, wantedCode } from './predictors.ts';
import { whyNotServing } from './serving-status.ts';
import { codePart } from './status.ts';
import { planToken, tokenDigestOf, tokenNameTaken, tokenSecretName } from './token.ts';

/** No event tells a Model that the charter has its token. */
const CHARTER_POLL_MS = 1_000;

/** Training with a team's own code: gives each validator a training pod until the last version is certified, and serving pods if the code predicts. */
export function codeFeature(deps: Dependencies): Feature {
  const whenChartered = { ...watched.models, on: (model: Model) => model.spec.code && charteredCode(model) };
  deps.metrics.addModelSeries(codeMetrics(deps.metrics.gauges));
  return {
    register(_, { model, network }) {
      model
        .watches(Pod, trainedModel, watchedPods)
        .owns(Secret, watched.secrets)
        .reads(PersistentVolumeClaim, watched.volumes)
        .reads(Network, watched.networks)
        .watches(Model, (one) => [keyOf(one)], whenChartered);
      network
        .watches(Secret, networkOfToken, watched.secrets)
        .watches(Model, ({ metadata, spec }) => [networkKey(metadata.namespace, spec.network)], whenChartered);
    },
    async charter(stores, { namespace, name }) {
      const models = lookup.modelsOf(stores, namespace, name);
      return [codeCharterPart(models, (model) => tokenDigestOf(model, tokenSecretOf(stores, model)))];
    },
    model: {
      part: (_, model, context) => reconcileCode(context, model, deps),
      importantFields: ({ code }) => code,
    },
  };
}

function networkOfToken(secret: Secret, stores: Stores): readonly ObjectKey[] {
  const owner = controllerOf(secret);
  const model = owner?.kind === 'Model' ? stores.of(Model).get({ ...keyOf(secret), name: owner.name }) : undefined;
  return model === undefined ? [] : [networkKey(model.metadata.namespace, model.spec.network)];
}

async function reconcileCode(
  context: ReconcileContext,
  model: Existing<Model>,
  deps: Dependencies,
): Promise<ModelPart> {
  const { code } = model.spec;
  if (code === undefined) return {};
  const { stores, key } = context;
  // The garbage collector removes the pods and the Secret.
  const isEnding = model.metadata.deletionTimestamp !== undefined || lookup.isTerminating(stores, key.namespace);
  const authorityKey = deps.authority.current?.authorityKey;
  const tokenRefusals =
    isEnding || authorityKey === undefined ? [] : await reconcileToken(context, model, authorityKey);
  const nodes = lookup.nodesWithServersOf(stores, key.namespace, model.spec.network);
  const received = (node: string) => deps.reports.received(networkIdOf(model), node);
  const listening = deps.reports.isListening(networkIdOf(model));
  const reported = { model, now: deps.now(), listening, ...learnersOf(effectiveSpec(model), nodes, received) };
  const world = observeCode(stores, deps, reported, { code });
  const predictors = nextPredictors(reported, code);
  const serving = predictors
    .filter(({ isRunning }) => isRunning)
    .map((one) => observeCode(stores, deps, reported, one));
  const worlds = [world, ...serving];
  const unused = podsOfModel(stores, model).filter(
    (pod) => isPresent(pod) && !worlds.some(({ predictor }) => predictor === predictorOf(pod)),
  );
  const actions = isEnding ? [] : [...worlds.flatMap(planPods), ...unused.map((pod) => deletion(Pod, pod))];
  if (actions.length > 0) await checkUnchanged(context, Model, model);
  const podRefusals = (await perform(context, actions)).map((refusal) => ({
    ...refusal,
    message: `${refusal.message} The spec of a training pod is runtime ${code.runtime} of its ValidatorNode.`,
  }));
  const isWaiting = authorityKey === undefined || (!world.isChartered && world.trainers.length > 0);
  const wanted = wantedCode(reported);
  const waits = worlds.flatMap((one) => untilNextPod(one) ?? []);
  return {
    ...codePart(world, reported, predictors),
    serving: (found) =>
      whyNotServing(
        serving.filter(({ predictor = '' }) => wanted.includes(predictor)),
        found,
      ),
    refusals: [...tokenRefusals, ...podRefusals],
    requeueAfterMs: isWaiting ? CHARTER_POLL_MS : waits.toSorted((a, b) => a - b)[0],
  };
}

async function reconcileToken(
  context: ReconcileContext,
  model: Existing<Model>,
  authorityKey: Uint8Array,
): Promise<readonly Refusal[]> {
  const cached = tokenSecretOf(context.stores, model);
  if (cached === undefined) {
    // Foreign Secrets are not in the cache. One of ours is about to appear there.
    const found = await context.client.find(Secret, { ...context.key, name: tokenSecretName(model.metadata.name) });
    if (found !== undefined) return isManaged(found.metadata.labels ?? {}) ? [] : [tokenNameTaken(model)];
  }
  const actions = planToken(model, cached, () => randomBytes(32).toString('hex'), authorityKey);
  if (actions.length > 0) await checkUnchanged(context, Model, model);
  return perform(context, actions);
}
