import { DEBTS_FINALIZER, isJointNetwork, LABELS, NETWORK_CONDITIONS, type NetworkStatus } from '../../api/index.ts';
import {
  ConfigMap,
  Controller,
  type KubeObject,
  keyText,
  Namespace,
  type ObjectKey,
  Pod,
  type ReconcileContext,
  type ReconcileResult,
  Service,
  Wakeups,
} from '../../lib/kube/index.ts';
import { exchangeAgreements } from '../../network/joint/index.ts';
import { isSeat } from '../../network/membership/index.ts';
import { finalResultsIn } from '../../network/overlay/index.ts';
import { watchedAgreements } from '../agreements/record.ts';
import { debtsOf, whyNotLeft } from '../chain/debts.ts';
import type { ChainDependencies } from '../chain/followers.ts';
import { observeChain } from '../chain/observe.ts';
import { chainFindings } from '../chain/status.ts';
import { Model, Network, ValidatorNode } from '../kinds.ts';
import { chainBeingLeft, networkInUse } from '../objects/network-in-use.ts';
import { type Action, finalizerChange } from '../reconcile/action.ts';
import { allBut, conditionEvents } from '../reconcile/condition-events.ts';
import { perform } from '../reconcile/perform.ts';
import { requeueAfter } from '../reconcile/requeue.ts';
import { StatusWriter } from '../reconcile/status-writer.ts';
import { throttled } from '../reconcile/throttle.ts';
import { keysOf, lookup, relevant, watched } from '../watch/watched.ts';
import { Mail } from './mail.ts';
import { jointMetrics } from './metrics.ts';
import { observe, observeSeats } from './observe.ts';
import { oneOwnerStatus } from './one-owner.ts';
import { ownersOf } from './owners.ts';
import { labelled, planJoint, planSeats } from './plan.ts';
import { connectedAgreementOf } from './seats.ts';
import { jointStatus } from './status.ts';
import { updateRecord } from './update-record.ts';

const THROTTLE_MS = 250;
/** Silence sends no message, and foreign objects with the names of children are not watched. */
const POLL_MS = 5_000;

const WITH_EVENTS = allBut(NETWORK_CONDITIONS, 'ModelsCreated', 'QuorumReachable');

interface JointDependencies extends ChainDependencies {
  readonly writer: StatusWriter<Network, NetworkStatus>;
  readonly series: ReturnType<typeof jointMetrics>;
  /** By `namespace/network`. */
  readonly mailboxes: Map<string, { readonly uid: string | undefined; readonly mail: Mail }>;
  /** Networks whose seats have reported, or brought mail. */
  readonly news: Wakeups;
}

/** Reconciles Networks: their chains, their cards, their records of agreements, the Models of the agreement and the Services of seats. */
export function jointController(deps: ChainDependencies): Controller<Network> {
  const writer = new StatusWriter<Network, NetworkStatus>(
    ({ card, agreement, pending, connected, owners, endpoints, chain, debts }) => [
      ...[card, agreement, pending, connected, endpoints, debts],
      chain && { ...chain, block: 0, gasAccount: chain.gasAccount?.address },
      owners?.map(({ name, connected: seats, blocked, models }) => [
        name,
        seats,
        blocked,
        models.map(({ bestVersion: best }) => best?.rows && best.cid),
      ]),
    ],
    (_, before, next) => conditionEvents(WITH_EVENTS, before?.conditions, next.conditions),
  );
  const news = new Wakeups();
  deps.reports.subscribe(({ from, network, report, before }, wakeups) => {
    if (!isSeat(from)) return;
    // `murmur network report` waits for these.
    if (finalResultsIn(report).length > finalResultsIn(before).length) news.wake(network);
    else wakeups.add(news, network);
  });
  const all: JointDependencies = {
    ...deps,
    writer,
    news,
    series: jointMetrics(deps.metrics.gauges),
    mailboxes: new Map(),
  };
  return (
    new Controller(Network, { ...watched.networks, name: 'joint' })
      .watches(ValidatorNode, ({ metadata, spec }) => named(metadata, spec.network), {
        ...watched.nodes,
        on: relevant.member,
      })
      // A Model of any network can have the name of an agreed one.
      .watches(Model, ({ metadata }, stores) => keysOf(stores.of(Network).list(metadata.namespace)), {
        ...watched.models,
        on: 'spec',
      })
      .watches(Pod, byLabel, { ...watched.pods, indexes: { exposedSeat }, on: ({ metadata }) => metadata.labels })
      .watches(ConfigMap, byLabel, watchedAgreements)
      .owns(Service, watched.services)
      .reads(Namespace)
      .on(news)
      .on(deps.chains.changes)
      .on(deps.authorityChanges)
      .run(throttled(THROTTLE_MS, deps.now, (context) => reconcileJoint(context, all)))
  );
}

const named = ({ namespace = '' }: KubeObject['metadata'], name: string | undefined): readonly ObjectKey[] =>
  name === undefined ? [] : [{ namespace, name }];
const byLabel = ({ metadata }: KubeObject): readonly ObjectKey[] => named(metadata, metadata.labels?.[LABELS.network]);
const exposedSeat = (pod: Pod): readonly string[] =>
  pod.metadata.labels?.[LABELS.exposedSeat] === undefined ? [] : byLabel(pod).map(keyText);

async function reconcileJoint(context: ReconcileContext, deps: JointDependencies): Promise<ReconcileResult> {
  const { stores, key, events } = context;
  const { writer, series, mailboxes } = deps;
  const stored = stores.of(Network).get(key);
  if (
    stored === undefined ||
    (stored.metadata.deletionTimestamp !== undefined && chainBeingLeft(stored) === undefined) ||
    lookup.isTerminating(stores, key.namespace)
  ) {
    mailboxes.delete(keyText(key));
    deps.chains.stop(key);
    series.forgetJoint(key.namespace, key.name);
    const exposed = stores.of(Pod).byIndex('exposedSeat', keyText(key));
    await perform(
      context,
      exposed.flatMap((pod) => labelled(pod, false)),
    );
    if (stored !== undefined) await perform(context, finalizerChange(Network, stored, DEBTS_FINALIZER, false));
    return {};
  }
  const authority = deps.authority.current;
  if (authority === undefined) return { requeueAfterMs: POLL_MS };
  const guarding = finalizerChange(Network, stored, DEBTS_FINALIZER, stored.status?.debts !== undefined);
  const unguarded = await perform(context, guarding);
  if (guarding.length > unguarded.length) return { requeueAfterMs: THROTTLE_MS };
  const network = networkInUse(stored);
  const onChain = await observeChain(context, deps, network, authority);
  const debts = debtsOf(onChain);
  const chain = chainFindings(onChain, whyNotLeft(stored, debts));
  const write = async (status: NetworkStatus): Promise<ReconcileResult> => {
    const afterMs = await writer.write(context, stored, { ...status, ...(debts && { debts }) }, deps.now());
    // The finalizer follows the status, which wakes nothing.
    return requeueAfter(
      afterMs,
      (debts === undefined) === (stored.status?.debts === undefined) ? POLL_MS : THROTTLE_MS,
    );
  };
  if (!isJointNetwork(network)) {
    const world = await observeSeats(context, deps, network);
    const status = oneOwnerStatus(world, chain, [...(await perform(context, planSeats(world))), ...unguarded]);
    series.observeJoint(network, status, []);
    return write(status);
  }
  const seen = await observe(context, deps, network, authority);
  const {
    world,
    approvals,
    refused: unrecorded,
  } = await updateRecord(context, seen, authority, mailOf(context, deps, network));
  const onDone = (action: Action): void => {
    if (action.do !== 'patch' || action.kind !== Model) return;
    const note = `Model ${action.key.name} has the spec of the agreement again. Only its local fields can be edited.`;
    events.record(network, { type: 'Normal', reason: 'ModelUpdated', action: 'Apply', note });
  };
  const refused = [...unrecorded, ...(await perform(context, planJoint(world), { onDone })), ...unguarded];
  const agreement = connectedAgreementOf(world);
  const owners = agreement === undefined ? [] : ownersOf(world, agreement);
  const status = jointStatus(world, { approvals, owners, refused, chain });
  series.observeJoint(network, status, owners);
  return write(status);
}

function mailOf({ key, log }: ReconcileContext, deps: JointDependencies, { metadata }: Network): Mail {
  const { mailboxes, overlays, news } = deps;
  const known = mailboxes.get(keyText(key));
  if (known !== undefined && known.uid === metadata.uid) return known.mail;
  const mail = new Mail({
    exchange: async ({ peerId, address }, text) =>
      exchangeAgreements(await overlays.reach(keyText(key), peerId, address), peerId, text),
    onMail: () => news.wake(key),
    now: deps.now,
    log,
  });
  mailboxes.set(keyText(key), { uid: metadata.uid, mail });
  return mail;
}
