/** `status.workers` and condition WorkersReady of a Model. Pure. */
import {
  hasValidationRows,
  MAX_WORKERS,
  MODEL_CONDITIONS,
  modelUid,
  PORTS,
  REASONS,
  servingPolicyOf,
  type WorkerStatus,
  type WorkersStatus,
  workersServiceName,
} from '../../api/index.ts';
import { compareNames, defined } from '../../lib/base/index.ts';
import { formatAmount } from '../../market/chain/index.ts';
import { multiaddrOf, multiaddrsOf } from '../../network/membership/index.ts';
import { peerIdSuffix } from '../../network/overlay/index.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';
import { type DesiredCondition, falseCondition, trueCondition } from '../reconcile/conditions.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import { type Entry, isExpired } from './entries.ts';
import { enlistedOf } from './hiring/enlisted.ts';
import { hiringProblem, payStatus } from './hiring/status.ts';
import { chooseHost, isServiceForeign } from './plan.ts';
import { rollbackStatus } from './rollback/status.ts';
import { whyNotDeleted } from './verdicts.ts';
import type { Host, WorkersWorld } from './world.ts';

const CONNECTED: readonly WorkerStatus['state'][] = ['working', 'probation', 'waiting', 'loading'];
const ENDED: readonly WorkerStatus['state'][] = ['dropped', 'expired', 'left', 'slashed'];

type Counts<Name extends string> = Readonly<Record<Name, number>> | undefined;

/** The sum of all hosts. With `before`, it does not fall when a host is gone. */
function total<Name extends string>(name: Name, all: readonly Counts<Name>[], before?: Counts<Name>): number {
  const sum = all.reduce((sum, one) => sum + (one?.[name] ?? 0), 0);
  return Math.min(Math.max(sum, before?.[name] ?? 0), Number.MAX_SAFE_INTEGER);
}

/** The operator has just started, so the last status says more than the missing reports. */
const isWaiting = ({ listening, hosts }: WorkersWorld): boolean =>
  !listening && hosts.some(({ isReady, isReporting }) => isReady && !isReporting);

export function workersStatus(world: WorkersWorld): WorkersStatus {
  const { model, entries, hosts, service, now } = world;
  const before = model.status?.workers;
  const host = chooseHost(world);
  const invited = entries
    .toSorted((a, b) => Number(isExpired(a, now)) - Number(isExpired(b, now)))
    .slice(0, MAX_WORKERS)
    .map((entry) => workerStatus(entry, world, host));
  const peers = [...beingRevoked(world), ...invited, ...enlistedStatus(world)]
    .sort((a, b) => Number(ENDED.includes(a.state)) - Number(ENDED.includes(b.state)))
    .slice(0, MAX_WORKERS)
    .sort((a, b) => compareNames(a.name, b.name));
  const reports = hosts.map(({ report }) => report);
  const recent = isWaiting(world)
    ? [before]
    : hosts.map(({ isReporting, report }) => (isReporting ? report : undefined));
  return {
    ...defined({
      host: host?.node,
      pay: payStatus(world),
      nodePort: isServiceForeign(world) ? undefined : service?.spec?.ports?.[0]?.nodePort,
    }),
    addresses: [...addressesOf(world)],
    invited: peers.filter(({ state }) => !ENDED.includes(state)).length,
    connected: total('connected', recent),
    working: total('working', recent),
    dropped: peers.filter(({ state }) => state === 'dropped' || state === 'slashed').length,
    tasks: total('tasks', reports, before),
    rows: total('rows', reports, before),
    replays: total('replays', reports, before),
    peers,
    ...rollbackStatus(world),
  };
}

/** A worker without a ConfigMap gets tasks until the charter has changed, and `murmur worker revoke` waits for that. */
function beingRevoked({ model, entries, chartered, hosts, listening }: WorkersWorld): readonly WorkerStatus[] {
  const isCharterUnknown = chartered === undefined && !listening && hosts.length > 0;
  return (model.status?.workers?.peers ?? []).filter(({ peerId, deposit }) => {
    const isSame = (one: { readonly peerId: string }): boolean => one.peerId === peerId;
    return deposit === undefined && !entries.some(isSame) && (isCharterUnknown || chartered?.workers?.some(isSame));
  });
}

function enlistedStatus(world: WorkersWorld): readonly WorkerStatus[] {
  const { hired, model, chartered } = world;
  if (hired === undefined) return [];
  if (hired.hiring === undefined) return model.status?.workers?.peers.filter(({ deposit }) => deposit) ?? [];
  const { decimals } = hired.hiring.view.token;
  const tokens = (amount: bigint): string => formatAmount(amount, decimals);
  return enlistedOf(hired.hiring)
    .filter((one) => one.modelUid === modelUid(model))
    .map(({ worker, deposit: { key, owner, amount, paid }, account, out }) => {
      const entry = {
        name: worker.name,
        peerId: worker.peerId,
        notAfter: new Date(worker.notAfter * 1000).toISOString(),
        hosts: '',
      };
      // A peer may have several deposits, of which the charter has one.
      const isLeftOut = chartered !== undefined && !chartered.workers?.some(({ deposit }) => deposit?.key === key);
      const status = workerStatus(entry, world, undefined);
      return {
        ...status,
        state: isLeftOut || status.state === 'expired' ? 'pending' : status.state,
        ...out,
        deposit: { key, owner, amount: tokens(amount), earned: tokens(account.earned), paid: tokens(paid) },
      };
    });
}

function workerStatus(
  entry: Omit<Entry, 'metadata' | 'modelUid'>,
  world: WorkersWorld,
  host: Host | undefined,
): WorkerStatus {
  const { name, peerId, notAfter, dropped } = entry;
  const { model, hosts, chartered, now } = world;
  const before = model.status?.workers?.peers.find((one) => one.peerId === peerId);
  const seenBy = ({ report }: Host) => report?.peers.find(({ key }) => key === peerIdSuffix(peerId));
  const stateOf = (): WorkerStatus['state'] => {
    if (dropped !== undefined) return 'dropped';
    if (isExpired(entry, now)) return 'expired';
    if (chartered === undefined) return before?.state ?? 'pending';
    if (!chartered.workers?.some((one) => one.peerId === peerId)) return 'pending';
    const states = isWaiting(world)
      ? [before?.state]
      : hosts.map((one) => (one.isReporting ? seenBy(one)?.state : undefined));
    const knowsHost = host === undefined || entry.hosts.includes(host.peerId);
    return CONNECTED.find((state) => states.includes(state)) ?? (knowsHost ? 'away' : 'outdated');
  };
  const seen = hosts.map(seenBy);
  return {
    name,
    peerId,
    state: stateOf(),
    ...defined({ reason: dropped }),
    until: notAfter,
    tasks: total('tasks', seen, before),
    rows: total('rows', seen, before),
  };
}

function addressesOf(world: WorkersWorld): readonly string[] {
  const { address, service } = world.model.spec.learning.workers ?? {};
  if (address !== undefined) return multiaddrsOf(address);
  if (service?.type !== 'LoadBalancer' || isServiceForeign(world)) return [];
  const names = (world.service?.status?.loadBalancer?.ingress ?? []).flatMap(
    ({ hostname, ip }) => hostname || ip || [],
  );
  return names
    .sort()
    .slice(0, 8)
    .map((name) => multiaddrOf(name, PORTS.workers));
}

/** Validators train without workers, so this never changes Ready. @param refusal why the API server has refused the Service */
export function workersCondition(world: WorkersWorld, refusal: Refusal | undefined): DesiredCondition {
  const { model } = world;
  const type = MODEL_CONDITIONS.WorkersReady;
  const name = workersServiceName(model.metadata.name);
  const [spec, host] = [effectiveSpec(model), chooseHost(world)];
  const waiting = whyNotDeleted(world);
  if (waiting !== undefined) return falseCondition(type, REASONS.Deleting, waiting);
  if (refusal !== undefined) return falseCondition(type, refusal.reason, refusal.message);
  if (isServiceForeign(world))
    return falseCondition(
      type,
      REASONS.NameTaken,
      `Service ${name} exists, but does not belong to this Model. Delete it.`,
    );
  // The rule of the CRD cannot see that a Model of release 0.2.0 serves its latest weights.
  if (!hasValidationRows(spec, servingPolicyOf(spec)))
    return falseCondition(type, REASONS.CannotHost, 'Workers need validation rows. Set serving.version to best.');
  if (!host?.isReady) return falseCondition(type, REASONS.Pending, 'No validator that trains the model is ready.');
  const problem = host.failure ?? host.report?.problem;
  if (problem !== undefined) return falseCondition(type, REASONS.CannotHost, `${host.node}: ${problem}`);
  if (spec.learning.workers?.service?.type === 'LoadBalancer' && addressesOf(world).length === 0)
    return falseCondition(
      type,
      REASONS.Pending,
      `Service ${name} has no external address. Wait for its load balancer, or set learning.workers.address.`,
    );
  const unhired = hiringProblem(world, addressesOf(world));
  if (unhired !== undefined) return falseCondition(type, unhired.reason, unhired.message);
  const { pausedUntil } = rollbackStatus(world);
  if (pausedUntil !== undefined)
    return falseCondition(
      type,
      REASONS.WorkersPaused,
      `Training went back repeatedly because of convicted workers. Validators train alone up to version ${pausedUntil}, and then workers go on.`,
    );
  return trueCondition(type, REASONS.Reconciled, `Service ${name} leads workers to ${host.node}.`);
}
