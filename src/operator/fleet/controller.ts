import { LABELS, type ValidatorFleetStatus } from '../../api/index.ts';
import {
  Controller,
  controllerOf,
  type EventNote,
  keyOf,
  keyText,
  Namespace,
  Node,
  type ObjectKey,
  Pod,
  PodDisruptionBudget,
  type ReconcileContext,
  type ReconcileResult,
  type Stores,
  Wakeups,
} from '../../lib/kube/index.ts';
import { electorateOf, type Leaving, networkMemberOf } from '../disruption/electorate.ts';
import { Model, ModelShard, Network, ValidatorFleet, ValidatorNode } from '../kinds.ts';
import { REPLACE_POD } from '../labels.ts';
import { type PodSetting, plannedPodHash } from '../node/children/pod.ts';
import { wantedPodHash } from '../node/kept-pod.ts';
import type { PodSettings } from '../node/pod-settings.ts';
import { isPodReady, podHashOf } from '../objects/pod.ts';
import type { Action } from '../reconcile/action.ts';
import { checkUnchanged } from '../reconcile/check-unchanged.ts';
import { conditionEvents } from '../reconcile/condition-events.ts';
import { perform } from '../reconcile/perform.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import { requeueAfter } from '../reconcile/requeue.ts';
import { StatusWriter } from '../reconcile/status-writer.ts';
import { throttled } from '../reconcile/throttle.ts';
import { oldReleaseOf } from '../reports/received-report.ts';
import type { ValidatorReports } from '../reports/validator-reports.ts';
import { candidatesOf } from '../shard/candidates.ts';
import { keysOf, labelledFleet, lookup, relevant, watched } from '../watch/watched.ts';
import { isRestored } from './adoption.ts';
import { eventOf, sleepEvents } from './events.ts';
import type { FleetMetrics } from './metrics.ts';
import { planFleet } from './plan.ts';
import { withRest } from './rest/resting.ts';
import { sleepStatus } from './rest/sleep.ts';
import { fleetStatus } from './status.ts';
import { followingRelease, releaseRefusals } from './upgrade/recommended-release.ts';
import { isRecorded, isWanted } from './upgrade/rollout.ts';
import type { FleetWorld } from './world.ts';

/** A fleet is reconciled at most this often, so that changes of many validators are handled together. */
const THROTTLE_MS = 200;
const RETRY_MS = 10_000;
/** Requeue interval during a rollout. */
const ROLLOUT_POLL_MS = 5_000;
/** Requeue interval with `spec.sleep`, which depends on time and on reports. A held request waits this much longer. */
const SLEEP_POLL_MS = 1_000;

/** What the controller of ValidatorFleets needs. */
export interface FleetDependencies {
  readonly reports: ValidatorReports;
  readonly settings: PodSettings;
  readonly leaving: Leaving;
  readonly metrics: FleetMetrics;
  /** Unix ms. */
  readonly now: () => number;
}

/** Reconciles ValidatorFleets: their ValidatorNodes and PodDisruptionBudget. No other controller writes their status. */
export function fleetController(deps: FleetDependencies): Controller<ValidatorFleet> {
  const writer = new StatusWriter<ValidatorFleet, ValidatorFleetStatus>(
    ({ replicas, readyReplicas, updatedReplicas, currentVersion, targetVersion, revisions, upgrade, sleep }) => [
      [sleep?.phase, sleep?.digest],
      replicas,
      readyReplicas,
      updatedReplicas,
      currentVersion,
      targetVersion,
      revisions?.at(-1)?.number,
      [upgrade?.phase, upgrade?.since, upgrade?.to, upgrade?.healthySince],
      [upgrade?.regression?.reason, upgrade?.regression?.since],
    ],
    (_, before, next) => eventsOf(before, next),
  );
  return (
    new Controller(ValidatorFleet, watched.fleets)
      .owns(ValidatorNode, { ...watched.nodes, on: relevant.node })
      .owns(PodDisruptionBudget, { ...watched.budgets, on: 'spec' })
      .watches(Pod, labelledFleet, watched.pods)
      // How many validators of a fleet may be disrupted depends on how many of the other fleets are up.
      .watches(Pod, otherFleets, { ...watched.pods, on: isPodReady })
      .watches(
        ModelShard,
        ({ metadata, status }, stores) =>
          (status?.holders ?? []).flatMap(({ node }) => {
            const found = stores.of(ValidatorNode).get({ namespace: metadata.namespace ?? '', name: node });
            return found === undefined ? [] : labelledFleet(found);
          }),
        { ...watched.shards, on: relevant.copies },
      )
      .watches(Node, (kubeNode, stores) => lookup.podsOn(stores, kubeNode).flatMap(labelledFleet), {
        ...watched.kubeNodes,
        on: relevant.cordon,
      })
      .watches(Model, ({ metadata, spec }, stores) => keysOf(fleetsOf(stores, metadata.namespace, spec.network)), {
        ...watched.models,
        on: 'spec',
      })
      .watches(Network, ({ metadata }, stores) => keysOf(fleetsOf(stores, metadata.namespace, metadata.name)), {
        ...watched.networks,
        on: ({ spec, status }) => [
          spec,
          status?.chain?.release,
          status?.chain?.bonds,
          status?.chain?.jobs.map(({ phase }) => phase),
        ],
      })
      .reads(Namespace)
      .on(withOldRelease(deps))
      .run(throttled(THROTTLE_MS, deps.now, (context) => reconcileFleet(context, deps, writer)))
  );
}

/** Wakes a fleet when one of its validators turns out to run an older release, whose pod may need another mount. */
function withOldRelease({ reports }: FleetDependencies): Wakeups {
  const fleets = new Wakeups();
  reports.subscribe(({ network, from, report, before }, wakeups) => {
    if (oldReleaseOf(report) !== (before && oldReleaseOf(before)))
      wakeups.add(fleets, { namespace: network.namespace, name: from.name.replace(/-\d+$/, '') });
  });
  return fleets;
}

/** Events of sleep, Ready and Converged, and only one where the two conditions say the same. */
function eventsOf(before: ValidatorFleetStatus | undefined, next: ValidatorFleetStatus): readonly EventNote[] {
  const events = conditionEvents(['Ready', 'Converged'], before?.conditions, next.conditions);
  const distinct = events.filter(({ reason }, index) => events.findIndex((event) => event.reason === reason) === index);
  return [...sleepEvents(before?.sleep, next.sleep), ...distinct];
}

const fleetsOf = (stores: Stores, namespace: string | undefined, network: string | undefined) =>
  stores
    .of(ValidatorFleet)
    .list(namespace)
    .filter((fleet) => fleet.spec.template.spec.network === network);

const networkOf = (stores: Stores, { metadata, spec }: ValidatorFleet): Network | undefined =>
  stores.of(Network).get({ namespace: metadata.namespace ?? '', name: spec.template.spec.network });

/** The other fleets of a pod's network. */
function otherFleets({ metadata }: Pod, stores: Stores): readonly ObjectKey[] {
  const { [LABELS.fleet]: own, [LABELS.network]: network } = metadata.labels ?? {};
  return keysOf(fleetsOf(stores, metadata.namespace, network).filter((fleet) => fleet.metadata.name !== own));
}

async function reconcileFleet(
  context: ReconcileContext,
  deps: FleetDependencies,
  writer: StatusWriter<ValidatorFleet, ValidatorFleetStatus>,
): Promise<ReconcileResult> {
  const { leaving } = deps;
  const found = observeFleet(context, deps);
  if (found === undefined) return {};
  const isKnown = isRecorded(found) && sleepStatus(found)?.phase === found.fleet.status?.sleep?.phase;
  if (!isKnown) await writer.write(context, found.fleet, fleetStatus(found), deps.now());
  const world = isKnown ? found : observeFleet(context, deps);
  if (world === undefined) return {};
  const actions = planFleet(world);
  // There is no await since the observation, so no other fleet can count these validators as available.
  const replaced = leavingBy(actions, world);
  for (const name of replaced) leaving.add(name);
  let refused: readonly Refusal[];
  try {
    if (actions.length > 0) await checkUnchanged(context, ValidatorFleet, world.fleet);
    refused = await perform(context, actions, {
      onDone: (action) => {
        const event = eventOf(action, world);
        if (event !== undefined) context.events.record(world.fleet, event);
      },
    });
  } finally {
    // The cache shows the permissions from now on.
    for (const name of replaced) leaving.delete(name);
  }
  const after = actions.length === 0 ? world : observeFleet(context, deps);
  if (after === undefined) return {};
  const status = fleetStatus(after, [...refused, ...releaseRefusals(after.fleet, after.network)]);
  const afterMs = await writer.write(context, after.fleet, status, deps.now());
  deps.metrics.observeFleet(after.fleet, status);
  const [refusal] = refused;
  if (refusal !== undefined) {
    const { reason, message } = refusal;
    context.events.record(after.fleet, { type: 'Warning', reason, action: 'Apply', note: message });
    return { requeueAfterMs: RETRY_MS };
  }
  return requeueAfter(
    afterMs,
    after.fleet.spec.replicas > 0 && isInProgress(status) ? ROLLOUT_POLL_MS : undefined,
    status.sleep && SLEEP_POLL_MS,
  );
}

/** An update depends on time, on reports, and on validators of other fleets, which cause no reconcile. */
const isInProgress = ({ upgrade, replicas, updatedReplicas }: ValidatorFleetStatus): boolean =>
  updatedReplicas !== replicas || (upgrade !== undefined && upgrade.phase !== 'Done');

const podHashes = new WeakMap<object, WeakMap<PodSetting, Map<string, string>>>();

/** Hash of the pod of a ValidatorNode that is made from the template. Computed once for each template and setting. */
function cachedPodHash(node: ValidatorNode, { spec }: ValidatorFleet, setting: PodSetting): string {
  const ofTemplate = podHashes.get(spec.template) ?? new WeakMap<PodSetting, Map<string, string>>();
  podHashes.set(spec.template, ofTemplate);
  const ofSetting = ofTemplate.get(setting) ?? new Map<string, string>();
  ofTemplate.set(setting, ofSetting);
  const key = keyText(keyOf(node));
  const hash = ofSetting.get(key) ?? plannedPodHash(node, setting);
  ofSetting.set(key, hash);
  return hash;
}

/** Reads everything that the plan and the status of a fleet depend on; undefined if it does not exist. */
function observeFleet({ stores, key }: ReconcileContext, deps: FleetDependencies): FleetWorld | undefined {
  const stored = stores.of(ValidatorFleet).get(key);
  if (stored === undefined) return undefined;
  const fleet = followingRelease(stored, networkOf(stores, stored), deps.settings.image);
  const { namespace } = key;
  const nodes = stores.of(ValidatorNode);
  const mine = nodes.byOwner(fleet.metadata.uid).filter((node) => controllerOf(node)?.uid === fleet.metadata.uid);
  const ours = new Set(mine.map(({ metadata }) => metadata.name));
  const prefix = `${fleet.metadata.name}-`;
  const others = nodes.list(namespace).filter(({ metadata: { name } }) => name.startsWith(prefix) && !ours.has(name));
  const restored = others.filter((node) => isWanted(fleet, node) && isRestored(node, fleet));
  const { network } = fleet.spec.template.spec;
  const setting = deps.settings.of(stores, namespace, network);
  const isCordoned = (node: string): boolean => lookup.isOnCordonedNode(stores, namespace, node);
  const received = (node: string) => deps.reports.received(`${namespace}/${network}`, node);
  return withRest({
    fleet,
    network: networkOf(stores, stored),
    maySleep: (name = '') => stores.of(ValidatorFleet).get({ namespace, name })?.spec.sleep !== undefined,
    isListening: deps.reports.isListening(`${namespace}/${network}`),
    now: deps.now(),
    namespaceTerminating: lookup.isTerminating(stores, namespace),
    members: mine.map((node) => ({ node, pod: stores.of(Pod).get({ namespace, name: node.metadata.name }) })),
    restored,
    taken: new Set(others.filter((node) => !restored.includes(node)).map(({ metadata }) => metadata.name)),
    image: deps.settings.image,
    podHash(node, from) {
      const running = { pod: stores.of(Pod).get(keyOf(node)), received: received(node.metadata.name) };
      return setting && wantedPodHash((one) => cachedPodHash(node, from, one), setting, running);
    },
    budget: stores.of(PodDisruptionBudget).get(key),
    shards: [...new Set([...ours].flatMap((name) => lookup.heldBy(stores, namespace, name)))],
    isCordoned,
    spares: () => new Set(candidatesOf(stores, deps, namespace, network).filter((node) => !isCordoned(node))),
    models: lookup.modelsOf(stores, namespace, network),
    received,
    networkMembers: () =>
      lookup.nodesWithServersOf(stores, namespace, network).map((node) => networkMemberOf(stores, node, deps.leaving)),
    electorate: () => electorateOf(stores, namespace, network, deps.leaving, deps.now()),
  });
}

/** The validators whose pods these actions allow to be replaced. */
function leavingBy(actions: readonly Action[], { members }: FleetWorld): readonly string[] {
  const pods = new Map(members.map(({ node, pod }) => [node.metadata.name, pod]));
  return actions.flatMap((action) => {
    if (action.do !== 'apply' || action.kind !== ValidatorNode) return [];
    const { name, namespace = '', annotations } = action.object.metadata;
    const pod = pods.get(name);
    return pod === undefined || podHashOf(pod) === annotations?.[REPLACE_POD] ? [] : [`${namespace}/${name}`];
  });
}
