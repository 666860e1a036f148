import { modelUid, PRIVACY_LEDGER, REASONS, selectable, trains } from '../../api/index.ts';
import { ConfigMap, type Existing, keyOf, type ReconcileContext, type Stores } from '../../lib/kube/index.ts';
import type { Dependencies } from '../context/dependencies.ts';
import type { Feature } from '../context/feature.ts';
import { Model } from '../kinds.ts';
import type { ModelPart } from '../model/part.ts';
import { networkIdOf, networkKey } from '../objects/network-key.ts';
import { isStopped } from '../objects/stopped.ts';
import { perform } from '../reconcile/perform.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import { isFresh, modelReport } from '../reports/received-report.ts';
import { lookup, watched } from '../watch/watched.ts';
import { standingsOf } from './admission.ts';
import { leasesPart, mayNeedLease } from './leases.ts';
import { emptyLedger, entriesOf, ledgerOf, planEntries, privateModelOf, watchedLedgers, withSteps } from './ledger.ts';
import { privacyMetrics } from './metrics.ts';
import { privacyPart } from './status.ts';

/** Differential privacy: records what the rows of a namespace have spent, leases the steps of a budget in the charter, and shows both. */
export function privacyFeature(deps: Dependencies): Feature {
  const { reports, metrics, now } = deps;
  reports.subscribe((news, wakeups) => {
    if (mayNeedLease(news)) wakeups.add(reports.networks, networkKey(news.network.namespace, news.network.name));
  });
  metrics.addModelSeries(privacyMetrics(metrics.gauges));
  return {
    register(_, { model, network }) {
      const whenChanged = { ...watched.models, on: (one: Model) => one.spec.learning.privacy };
      const modelKeys = ({ metadata }: ConfigMap | Model, stores: Stores) =>
        privateModelsIn(stores, metadata.namespace).map(keyOf);
      const networkKeys = ({ metadata }: ConfigMap | Model, stores: Stores) =>
        privateModelsIn(stores, metadata.namespace).map(({ spec }) => networkKey(metadata.namespace, spec.network));
      const ifPrivate = (keys: typeof modelKeys) => (one: Model, stores: Stores) =>
        one.spec.learning.privacy === undefined ? [] : keys(one, stores);
      model.watches(ConfigMap, modelKeys, watchedLedgers).watches(Model, ifPrivate(modelKeys), whenChanged);
      network.watches(ConfigMap, networkKeys, watchedLedgers).watches(Model, ifPrivate(networkKeys), whenChanged);
    },
    async charter(stores, { namespace, name }) {
      const nodes = lookup.nodesOf(stores, namespace, name);
      const models = lookup.modelsOf(stores, namespace, name);
      const reportsOn = (uid: string) =>
        nodes
          .filter((node) => models.every((model) => modelUid(model) !== uid || trains(selectable(node), model.spec)))
          .filter((node) => node.metadata.deletionTimestamp === undefined && !isStopped(node))
          .map((node) => reports.received(networkIdOf(node), node.metadata.name))
          .map((received) => (isFresh(received, now()) ? modelReport(received, uid) : undefined));
      const ledger = ledgerOf(stores, namespace);
      const isPrivate = models.some(({ spec }) => spec.learning.privacy !== undefined);
      const all = isPrivate
        ? privateModelsIn(stores, namespace).flatMap((one) => privateModelOf(one, ledger) ?? [])
        : [];
      const standings = standingsOf(entriesOf(isPrivate ? ledger : undefined), all);
      const own = all.filter(({ network }) => network === name);
      return [leasesPart({ objects: models, ledger, own, standings, reportsOn })];
    },
    model: {
      part: (_, model, context) => reconcilePrivacy(context, model, deps),
      importantFields: ({ privacy }) => privacy,
    },
  };
}

const privateModelsIn = (stores: Stores, namespace: string | undefined): readonly Existing<Model>[] =>
  stores
    .of(Model)
    .list(namespace)
    .filter(({ spec, metadata }) => spec.learning.privacy !== undefined && metadata.deletionTimestamp === undefined);

async function reconcilePrivacy(
  context: ReconcileContext,
  model: Model,
  { reports }: Dependencies,
): Promise<ModelPart> {
  const { stores, key } = context;
  const ledger = ledgerOf(stores, key.namespace);
  const found = privateModelOf(model, ledger);
  if (found === undefined) return {};
  const network = networkIdOf(model);
  const leased = reports.of(network)?.charter.models.find(({ uid }) => uid === found.uid)?.privacy?.spent;
  const own = withSteps(found, leased ?? 0);
  const others = privateModelsIn(stores, key.namespace)
    .filter(({ metadata }) => metadata.name !== key.name)
    .flatMap((one) => privateModelOf(one, ledger) ?? []);
  const refusals = lookup.isTerminating(stores, key.namespace)
    ? []
    : await (ledger === undefined ? createLedger(context) : perform(context, planEntries(ledger, [own])));
  const lostSteps = lookup
    .nodesOf(stores, key.namespace, model.spec.network)
    .flatMap(({ metadata }) => reports.received(network, metadata.name) ?? [])
    .reduce((sum, received) => sum + (modelReport(received, found.uid)?.privacy?.lost ?? 0), 0);
  const standing = standingsOf(entriesOf(ledger), [own, ...others]).get(own.key);
  const part = privacyPart(model, { leasedSteps: leased, lostSteps, standing });
  return { ...part, refusals: [...refusals, ...(part.refusals ?? [])] };
}

/** No step is leased without it. */
async function createLedger(context: ReconcileContext): Promise<readonly Refusal[]> {
  const object = emptyLedger(context.key.namespace);
  const there = await context.client.find(ConfigMap, keyOf(object));
  if (there === undefined) return perform(context, [{ do: 'create', kind: ConfigMap, object }]);
  const labels = Object.entries(object.metadata.labels ?? {});
  if (labels.every(([name, value]) => there.metadata.labels?.[name] === value)) return [];
  const message = `ConfigMap ${PRIVACY_LEDGER} lacks the labels of the operator's ledger, so no steps are leased. Add them: kubectl label configmap ${PRIVACY_LEDGER} --overwrite ${labels.map((one) => one.join('=')).join(' ')} -n ${context.key.namespace}`;
  return [{ reason: REASONS.NameTaken, message }];
}
