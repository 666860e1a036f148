import { isJointNetwork, LABELS, type NetworkStatus } from '../../api/index.ts';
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
} from '../../kube/index.ts';
import { observeChain } from '../chain/observe.ts';
import { CHAIN_CONDITIONS, chainFindings } from '../chain/status.ts';
import type { Dependencies } from '../dependencies.ts';
import { Model, Network, ValidatorNode } from '../kinds.ts';
import type { Action } from '../reconcile/action.ts';
import { conditionEvents } from '../reconcile/condition-events.ts';
import { perform } from '../reconcile/perform.ts';
import { requeueAfter } from '../reconcile/requeue.ts';
import { StatusWriter } from '../reconcile/status-writer.ts';
import { throttled } from '../reconcile/throttle.ts';
import { keysOf, lookup, relevant, watched } from '../watch/watched.ts';
import { Mail } from './mail.ts';
import { observe, observeSeats } from './observe.ts';
import { oneOwnerStatus } from './one-owner.ts';
import { ownersOf } from './owners.ts';
import { labelled, planJoint, planSeats } from './plan.ts';
import { agreementOf } from './seats.ts';
import { jointStatus } from './status.ts';
import { updateRecord } from './update-record.ts';

const THROTTLE_MS = 250;
/** Silence sends no message, and foreign objects with the names of children are not watched. */
const POLL_MS = 5_000;

/** By `namespace/network`. */
type Mailboxes = Map<string, { readonly uid: string | undefined; readonly mail: Mail }>;
type Writer = StatusWriter<Network, NetworkStatus>;

/** Reconciles Networks: their chains, their cards, their records of agreements, the Models of the agreement and the Services of seats. */
export function jointController(deps: Dependencies): Controller<Network> {
  const writer: Writer = new StatusWriter(
    ({ card, agreement, pending, connected, owners, endpoints, chain }) => [
      ...[card, agreement, pending, connected, endpoints],
      chain && { ...chain, block: 0, gasAccount: chain.gasAccount?.address },
      owners?.map(({ name, connected: seats, blocked }) => [name, seats, blocked]),
    ],
    (_, before, next) =>
      conditionEvents(
        ['Ready', 'SeatsReady', 'Agreed', 'Settled', 'Connected', ...CHAIN_CONDITIONS],
        before?.conditions,
        next.conditions,
      ),
  );
  const mailboxes: Mailboxes = new Map();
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
      .watches(Pod, byLabel, { ...watched.pods, on: ({ metadata }) => metadata.labels })
      .watches(ConfigMap, byLabel, watched.agreements)
      .owns(Service, watched.services)
      .reads(Namespace)
      .on(deps.reports.joint)
      .run(throttled(THROTTLE_MS, deps.now, (context) => reconcileJoint(context, deps, writer, mailboxes)))
  );
}

const named = ({ namespace = '' }: KubeObject['metadata'], name: string | undefined): readonly ObjectKey[] =>
  name === undefined ? [] : [{ namespace, name }];
const byLabel = ({ metadata }: KubeObject): readonly ObjectKey[] => named(metadata, metadata.labels?.[LABELS.network]);

async function reconcileJoint(
  context: ReconcileContext,
  deps: Dependencies,
  writer: Writer,
  mailboxes: Mailboxes,
): Promise<ReconcileResult> {
  const { stores, key, events } = context;
  const network = stores.of(Network).get(key);
  if (
    network === undefined ||
    network.metadata.deletionTimestamp !== undefined ||
    lookup.isTerminating(stores, key.namespace)
  ) {
    mailboxes.delete(keyText(key));
    deps.chains.stop(key);
    deps.metrics.forgetJoint(key.namespace, key.name);
    const exposed = stores.of(Pod).byIndex('exposedSeat', keyText(key));
    await perform(
      context,
      exposed.flatMap((pod) => labelled(pod, false)),
    );
    return {};
  }
  const authority = deps.authority.current;
  if (authority === undefined) return { requeueAfterMs: POLL_MS };
  const chain = chainFindings(await observeChain(context, deps, network, authority));
  if (!isJointNetwork(network)) {
    const world = await observeSeats(context, deps, network);
    const status = oneOwnerStatus(world, chain, await perform(context, planSeats(world)));
    const afterMs = await writer.write(context, network, status, deps.now());
    deps.metrics.observeJoint(network, status, []);
    return requeueAfter(afterMs, POLL_MS);
  }
  const seen = await observe(context, deps, network, authority);
  const {
    world,
    approvals,
    refused: unrecorded,
  } = await updateRecord(context, seen, authority, mailOf(context, deps, network, mailboxes));
  const onDone = (action: Action): void => {
    if (action.do !== 'patch' || action.kind !== Model) return;
    const note = `Model ${action.key.name} has the spec of the agreement again. Only its local fields can be edited.`;
    events.record(network, { type: 'Normal', reason: 'ModelUpdated', action: 'Apply', note });
  };
  const refused = [...unrecorded, ...(await perform(context, planJoint(world), { onDone }))];
  const agreement = agreementOf(world);
  const owners = agreement === undefined ? [] : ownersOf(world, agreement);
  const status = jointStatus(world, { approvals, owners, refused, chain });
  const afterMs = await writer.write(context, network, status, deps.now());
  deps.metrics.observeJoint(network, status, owners);
  return requeueAfter(afterMs, POLL_MS);
}

function mailOf({ key, log }: ReconcileContext, deps: Dependencies, { metadata }: Network, mailboxes: Mailboxes): Mail {
  const known = mailboxes.get(keyText(key));
  if (known !== undefined && known.uid === metadata.uid) return known.mail;
  const mail = new Mail({
    exchange: ({ peerId, address }, text) => deps.overlays.exchangeAgreements(keyText(key), peerId, address, text),
    onMail: () => deps.reports.joint.wake(key),
    now: deps.now,
    log,
  });
  mailboxes.set(keyText(key), { uid: metadata.uid, mail });
  return mail;
}
