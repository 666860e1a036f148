import { FIELD_MANAGER, keySecretName } from '../../api/index.ts';
import {
  AlreadyExists,
  ConfigMap,
  Conflict,
  Controller,
  Namespace,
  type ObjectKey,
  Pod,
  type ReconcileContext,
  type ReconcileResult,
  Secret,
} from '../../lib/kube/index.ts';
import { type Charter, localMembers, signCharter, untilRenewal } from '../../network/membership/index.ts';
import { Model, ModelShard, StakeKeyReservation, ValidatorNode } from '../kinds.ts';
import type { ApiKeys } from '../model/api-keys.ts';
import { isOwnKey } from '../objects/key-secret.ts';
import { labelledNetwork, networkKey, networkOfKey } from '../objects/network-key.ts';
import { GRACE_SECONDS, isInLongGrace } from '../objects/pod.ts';
import { areAllStopped } from '../objects/stopped.ts';
import { perform } from '../reconcile/perform.ts';
import { throttled } from '../reconcile/throttle.ts';
import type { ValidatorReports } from '../reports/validator-reports.ts';
import { lookup, relevant, watched } from '../watch/watched.ts';
import type { Authority, AuthorityKeeper } from './authority-keeper.ts';
import { buildRecord, type CharterRecord, isCharterRecord, readRecord } from './charter-record.ts';
import type { CharteredPeers } from './chartered-peers.ts';
import { untilFactors } from './factors.ts';
import type { NetworkMetrics } from './metrics.ts';
import { DIAL_MS, type Overlays, type PublishedCharter } from './overlays.ts';
import { type CharterFeature, fixedVotingOf } from './part.ts';
import { dialable, type NetworkWorld, planCharter } from './plan.ts';
import type { StoppedSigners } from './stopped-signers.ts';
import { HOUR_MS, untilNextEnd } from './users.ts';
import { voterStates } from './voter-states.ts';

/** Retry delay while a foreign ConfigMap has the charter's name. The operator does not watch foreign ConfigMaps. */
const NAME_TAKEN_MS = 10_000;

/** A network is reconciled at most this often, so that changes which come together become one charter. */
const THROTTLE_MS = 250;

/** What the controller of networks needs. */
export interface NetworkDependencies {
  readonly authority: AuthorityKeeper;
  readonly reports: ValidatorReports;
  readonly overlays: Overlays;
  readonly chartered: CharteredPeers;
  readonly apiKeys: ApiKeys;
  readonly stoppedSigners: StoppedSigners;
  readonly metrics: NetworkMetrics;
  /** Unix ms. */
  readonly now: () => number;
}

/** Reconciles networks: writes and publishes their charters, and connects the operator to their validators. */
export function networkController(
  deps: NetworkDependencies,
  features: readonly CharterFeature[],
): Controller<ConfigMap> {
  return new Controller(ConfigMap, { ...watched.charters, name: 'network', on: 'any' })
    .watches(ValidatorNode, networkOfSpec, { ...watched.nodes, on: relevant.member })
    .watches(Model, networkOfSpec, { ...watched.models, on: relevant.charter })
    .watches(
      ModelShard,
      ({ metadata, spec }, stores) => {
        const model = stores.of(Model).get({ namespace: metadata.namespace ?? '', name: spec.modelRef.name });
        return model === undefined ? [] : [networkKey(metadata.namespace, model.spec.network)];
      },
      watched.shards,
    )
    .watches(Pod, labelledNetwork, { ...watched.pods, on: relevant.address })
    .watches(ConfigMap, labelledNetwork, watched.users)
    .reads(Namespace)
    .reads(StakeKeyReservation, watched.reservations)
    .on(deps.reports.networks)
    .run(throttled(THROTTLE_MS, deps.now, (context) => reconcileNetwork(context, deps, features)));
}

const networkOfSpec = ({ metadata, spec }: ValidatorNode | Model): readonly ObjectKey[] => [
  networkKey(metadata.namespace, spec.network),
];

async function reconcileNetwork(
  context: ReconcileContext,
  deps: NetworkDependencies,
  features: readonly CharterFeature[],
): Promise<ReconcileResult> {
  const { stores, key, client } = context;
  const { namespace } = key;
  const name = networkOfKey(key);
  const network = `${namespace}/${name}`;
  const nodes = lookup.nodesWithServersOf(stores, namespace, name);
  const models = lookup.modelsOf(stores, namespace, name);
  const present = stores.of(ConfigMap, watched.charters.selector).get(key);
  if (lookup.isTerminating(stores, namespace) || (nodes.length === 0 && models.length === 0)) {
    deps.chartered.forget(network);
    await deps.overlays.leave(network);
    deps.metrics.forgetNetwork(namespace, name);
    if (present === undefined || present.metadata.deletionTimestamp !== undefined) return {};
    await client.delete(ConfigMap, key, { uid: present.metadata.uid });
    return {};
  }
  const authority = deps.authority.current;
  if (authority === undefined) return {};
  // A charter is needed only once there are validators.
  if (nodes.length === 0 && present === undefined) return {};
  const [record, ...contributed] = await Promise.all([
    readRecord(present, { authority: authority.peerId, network }),
    ...features.map((feature) => feature.charter?.(stores, { namespace, name }, authority) ?? []),
  ]);
  if (!contributed.every((one) => one !== 'wait')) return {};
  const parts = contributed.flat();
  const world: NetworkWorld = {
    network,
    parts,
    recordedModels: record.charter?.models ?? [],
    nodes: nodes.map((node) => ({
      node,
      pod: stores.of(Pod).get({ namespace, name: node.metadata.name }),
      hasOwnKey: isOwnKey(node, 'stake', stores.of(Secret).get({ namespace, name: keySecretName(node, 'stake') })),
    })),
    models,
    apiKeyDigests: deps.apiKeys.digests(models, record.charter?.models ?? []),
    shards: models.flatMap(({ metadata }) => lookup.shardsOf(stores, namespace, metadata.name)),
    users: lookup.usersOf(stores, namespace, name),
    nowSeconds: Math.floor(deps.now() / 1000),
    operator: authority.overlayPeerId,
    recordedContent: record.content,
    recorded: lastCharter(record, deps.overlays.peerCharter(network)),
    voters: voterStates(network, nodes, stores, deps.reports, deps.stoppedSigners),
    scoreOf: (node) => deps.reports.received(network, node)?.reputation?.score,
    recordedSeq: record.seq,
    peerSeq: deps.overlays.peerSeq(network),
  };
  const current = await recordCharter(context, deps, authority, world, record);
  if (current === undefined) return { requeueAfterMs: THROTTLE_MS };
  if (current === 'name taken') {
    if (deps.chartered.markNameTaken(network)) {
      context.log.warn({ network, configMap: key.name }, 'the ConfigMap for the charter belongs to something else');
      for (const { metadata } of nodes) deps.reports.nodes.wake({ namespace, name: metadata.name });
    }
    return { requeueAfterMs: NAME_TAKEN_MS };
  }
  const { charter } = current;
  wakeNewMembers(deps, namespace, world, current);
  const stakes =
    fixedVotingOf(parts) && new Map(nodes.map(({ spec, status }) => [status?.peerId ?? '', spec.stake.amount]));
  await deps.overlays.publish(network, { ...current, stakes }, authority);
  deps.metrics.observeNetwork(namespace, name, charter.seq, charter.members.length);
  const shards = world.shards.map(({ metadata }) => metadata.name);
  deps.metrics.observeScaledToZero(
    namespace,
    name,
    areAllStopped(lookup.nodesOf(stores, namespace, name)) ? shards : undefined,
  );
  const isConnected = deps.overlays.dial(network, dialable(world));
  // Only now, so that a Model is never deleted while the recorded charter still needs it.
  const actions = parts.flatMap((part) => part.actions ?? []);
  for (const { message } of await perform(context, actions))
    context.log.warn({ network }, `could not write an object that the charter needs: ${message}`);
  if (!isConnected || current.isVotingChanging) return { requeueAfterMs: DIAL_MS };
  const now = deps.now();
  const due = [untilRenewal(charter, now), untilFactors(charter, now), untilNextEnd(charter.members, now) ?? HOUR_MS];
  // On a lost node, no event marks the end of a grace period.
  if (world.nodes.some(({ pod }) => pod && isInLongGrace(pod, now))) due.push(GRACE_SECONDS * 1000);
  return { requeueAfterMs: Math.min(...due, ...parts.flatMap((part) => part.requeueAfterMs ?? [])) };
}

/** The charter in force, and whether its voting sets are about to change. */
interface CurrentCharter extends PublishedCharter {
  readonly isVotingChanging: boolean;
}

/** After a restore from a backup, peers have a newer charter than the recorded one, and its voting sets must stay. */
function lastCharter({ charter, sets }: CharterRecord, peerCharter: Charter | undefined): NetworkWorld['recorded'] {
  const last = peerCharter !== undefined && peerCharter.seq > (charter?.seq ?? 0) ? peerCharter : charter;
  return last && { ...last, sets };
}

/** Validators that are new in the recorded charter can get their pods now, and those with another vote show it. */
function wakeNewMembers(
  deps: NetworkDependencies,
  namespace: string,
  { network, parts = [] }: NetworkWorld,
  { charter, sets }: PublishedCharter,
): void {
  const shown = parts.flatMap((part) => part.shownByNodes ?? []);
  const added = deps.chartered.replace(network, charter, sets, shown);
  for (const { name, peerId, role } of localMembers(charter)) {
    if ((role === 'validator' || role === 'server') && added.has(peerId)) deps.reports.nodes.wake({ namespace, name });
  }
}

/**
 * Writes a new charter if it has to change.
 * @returns the current charter; undefined if the cache was out of date, to retry; or 'name taken' if a foreign ConfigMap has
 *   its name
 */
async function recordCharter(
  context: ReconcileContext,
  deps: NetworkDependencies,
  authority: Authority,
  world: NetworkWorld,
  record: CharterRecord,
): Promise<CurrentCharter | 'name taken' | undefined> {
  const plan = planCharter(world);
  const { isVotingChanging } = plan;
  if (plan.say === 'nothing') {
    const { signed, charter, sets } = record;
    return signed === undefined || charter === undefined ? undefined : { signed, charter, sets, isVotingChanging };
  }
  const { stores, key, client, log, events } = context;
  const first = world.parts?.flatMap((part) => part.beforeRecording?.(plan.content) ?? []) ?? [];
  const [refusal] = await perform(context, first);
  if (refusal !== undefined) throw new Error(`the next charter of ${world.network} waits: ${refusal.message}`);
  const charter: Charter = {
    network: world.network,
    seq: plan.seq,
    issuedAt: Math.floor(deps.now() / 1000),
    ...plan.content,
  };
  const signed = await signCharter(charter, authority.authorityKey);
  const present = stores.of(ConfigMap, watched.charters.selector).get(key);
  const made = { signed, charter, sets: plan.sets };
  const object = buildRecord(key.namespace, networkOfKey(key), made, present?.metadata.resourceVersion);
  try {
    const written =
      present === undefined
        ? await client.create(ConfigMap, object, { fieldManager: FIELD_MANAGER })
        : await client.apply(ConfigMap, object, { fieldManager: FIELD_MANAGER });
    if (plan.overtaken) {
      const note =
        `Validators have charter ${world.peerSeq}, signed by this operator's key, but only ${world.recordedSeq} is recorded. Either ` +
        `the cluster was restored from a backup, or a second operator has the same key. Continued with charter ${plan.seq}.`;
      events.record(written, { type: 'Warning', reason: 'CharterOvertaken', action: 'Charter', note });
      log.warn({ network: world.network, heard: world.peerSeq, recorded: world.recordedSeq, seq: plan.seq }, note);
    }
  } catch (error) {
    if (error instanceof AlreadyExists) {
      const there = await client.find(ConfigMap, key);
      if (there !== undefined && !isCharterRecord(there)) return 'name taken';
    }
    // The cache is out of date.
    if (error instanceof Conflict || error instanceof AlreadyExists) return undefined;
    throw error;
  }
  const { members, models, placements } = plan.content;
  log.info(
    {
      network: world.network,
      seq: plan.seq,
      members: members.length,
      models: models.length,
      shards: placements.length,
    },
    'wrote a new charter',
  );
  return { ...made, isVotingChanging };
}
