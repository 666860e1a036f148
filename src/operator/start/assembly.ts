import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { FIELD_MANAGER } from '../../api/index.ts';
import { systemClock } from '../../lib/base/index.ts';
import { Client, keyOf, Manager, Pod, Wakeups } from '../../lib/kube/index.ts';
import { generateIdentity } from '../../network/membership/index.ts';
import { generateStakeKey } from '../../network/trust/index.ts';
import type { Dependencies } from '../context/dependencies.ts';
import { operatorMetrics } from '../context/metrics.ts';
import { fleetController } from '../fleet/controller.ts';
import { Model, StakeKeyReservation, ValidatorNode } from '../kinds.ts';
import { ApiKeys } from '../model/api-keys.ts';
import { modelController } from '../model/controller.ts';
import { AuthorityKeeper } from '../network/authority-keeper.ts';
import { CharteredPeers } from '../network/chartered-peers.ts';
import { networkController } from '../network/controller.ts';
import { Overlays } from '../network/overlays.ts';
import { StoppedSigners } from '../network/stopped-signers.ts';
import { nodeController } from '../node/controller.ts';
import { TerminatedPods } from '../node/force-deleted-pod.ts';
import { PodFailures } from '../node/pod-failures.ts';
import { PodSettings } from '../node/pod-settings.ts';
import { ReleasedKeys } from '../node/released-keys.ts';
import { networkKey } from '../objects/network-key.ts';
import type { KeyGenerator } from '../reconcile/perform.ts';
import { ValidatorReports } from '../reports/validator-reports.ts';
import { reservationController } from '../reservation/controller.ts';
import { shardController } from '../shard/controller.ts';
import { recordAuthorityProblem } from './authority.ts';
import { operatorFeatures } from './features.ts';
import { forgetMetrics } from './forget-metrics.ts';
import type { OperatorOptions } from './options.ts';

const keys: KeyGenerator = {
  make: async (which) => (which === 'identity' ? (await generateIdentity()).key : generateStakeKey()),
};

/** Builds the controllers and what they depend on. Nothing is started or sent. */
export function assemble(options: OperatorOptions): { client: Client; manager: Manager; deps: Dependencies } {
  const { namespace, podName, log, clock = systemClock } = options;
  const metrics = operatorMetrics(undefined, options.release);
  const client = Client.from(options.kubeConfig, { clock, log, userAgent: 'murmuration-operator' });
  const manager = new Manager({
    client,
    fieldManager: FIELD_MANAGER,
    identity: `${podName}_${randomBytes(4).toString('hex')}`,
    clock,
    log,
    registry: metrics.registry,
    ...options.times,
    ...(options.leaderElect ? { election: { lease: { namespace, name: 'murmuration-operator' } } } : {}),
    ...(options.watchNamespaces === undefined ? {} : { namespaces: options.watchNamespaces }),
  });
  const reports = new ValidatorReports(clock);
  const overlays = new Overlays({
    reports,
    log,
    ...(options.createOverlay === undefined ? {} : { create: options.createOverlay }),
  });
  const authorityChanges = new Wakeups();
  const authority = new AuthorityKeeper({
    client: manager.client,
    namespace,
    log,
    onChange: () => {
      // The overlays have to be joined again with the new keys.
      void overlays.leaveAll().then(() => wakeAll(manager, reports, authorityChanges));
    },
    onProblem: (reason, note) => {
      void recordAuthorityProblem(manager, options, reason, note);
      wakeAll(manager, reports, authorityChanges);
    },
  });
  const deps: Dependencies = {
    authority,
    authorityChanges,
    reports,
    overlays,
    chartered: new CharteredPeers(),
    metrics,
    settings: new PodSettings(options.image, () => authority.current?.peerId, {
      ...(options.refuseTokenSecrets && { refusesTokens: true }),
      pullSecrets: options.imagePullSecrets ?? [],
      clusterUserIds: options.clusterUserIds ?? false,
    }),
    keys,
    apiKeys: new ApiKeys(() => clock.monotonic()),
    terminatedPods: new TerminatedPods(() => clock.monotonic(), options.podStopsWithinMs),
    stoppedSigners: new StoppedSigners(),
    leaving: new Set(),
    podFailures: new PodFailures(() => clock.monotonic()),
    releasedKeys: new ReleasedKeys(() => clock.monotonic()),
    now: () => clock.now(),
  };
  const served = (one: string): boolean => options.watchNamespaces?.includes(one) ?? true;
  const features = operatorFeatures(deps, { client: manager.client, events: manager.events, clock, log }, options);
  const modelFeatures = features.flatMap((feature) => feature.model ?? []);
  const nodeFeatures = features.flatMap((feature) => feature.node ?? []);
  const model = modelController(deps, modelFeatures);
  const network = networkController(deps, features);
  for (const feature of features) feature.register?.(manager, { model, network });
  manager
    .add(fleetController(deps))
    .add(nodeController(deps, nodeFeatures))
    .add(model)
    .add(shardController(deps))
    .add(network)
    .add(reservationController(deps, served))
    .addTask({ name: 'overlays', run: (term) => leaveAtEnd(deps, term) })
    .addTask({ name: 'metrics', run: (term) => forgetMetrics(manager.caches, metrics, term) });
  // Also while another replica leads, so that this one knows what happened before it took over.
  manager.caches.of(Pod).subscribe(deps.terminatedPods.onChange);
  manager.caches.of(Pod).subscribe(deps.stoppedSigners.onChange);
  manager.caches.of(StakeKeyReservation).subscribe(deps.releasedKeys.onChange);
  manager.caches.of(Model).subscribe((change) => {
    if (change.type === 'deleted') deps.apiKeys.forget(change.object.metadata.uid);
  });
  return { client, manager, deps };
}

/** Leaves every overlay when this process no longer leads. The next leader does not wait for that. */
async function leaveAtEnd({ overlays, chartered, apiKeys }: Dependencies, term: AbortSignal): Promise<void> {
  if (!term.aborted) await once(term, 'abort');
  chartered.forgetAll();
  apiKeys.forgetAll();
  void overlays.leaveAll();
}

/** Reconciles every validator and network, since their pods and charters depend on the authority key. */
function wakeAll(manager: Manager, reports: ValidatorReports, authorityChanges: Wakeups): void {
  for (const node of manager.caches.of(ValidatorNode).list()) {
    const key = keyOf(node);
    reports.nodes.wake(key);
    reports.networks.wake(networkKey(key.namespace, node.spec.network));
    authorityChanges.wake({ namespace: key.namespace, name: node.spec.network });
  }
}
