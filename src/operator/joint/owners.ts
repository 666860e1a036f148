import { type Metrics, type NetworkStatus, REASONS } from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import { type Agreement, isSummed, type Owner, printable, quorumOf, seatsOf } from '../../network/joint/index.ts';
import { MAX_OWNERS } from '../../network/membership/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import { isMajority, quorumWeight, weightOf } from '../../network/trust/index.ts';
import { aloneMetrics, formatMetrics, worstMetrics } from '../model/measurements.ts';
import { type DesiredCondition, falseCondition, trueCondition, unknownCondition } from '../reconcile/conditions.ts';
import { timeText } from '../reconcile/time-text.ts';
import { isFresh, modelReport, type ReceivedReport } from '../reports/received-report.ts';
import { seatedOf } from './seats.ts';
import type { JointWorld } from './world.ts';

/** An owner without a connection counts as present for this long after a message that others have passed on. */
const HEARD_MS = 60_000;
/** The last contact is rounded down to this, so that it does not cause a write of the status each time. */
const CONTACT_STEP_MS = 10_000;

type OwnerStatus = NonNullable<NetworkStatus['owners']>[number];

/** What is known of an owner. */
export interface OwnerState {
  readonly status: OwnerStatus;
  readonly isOurs: boolean;
  readonly isHeard: boolean;
  /** Unix ms on the operator's clock. */
  readonly lastContact: number | undefined;
}

const freshOf = (validators: JointWorld['validators'], now: number): readonly ReceivedReport[] =>
  validators.flatMap(({ received }) => (isFresh(received, now) ? [received] : []));

const exposedOf = (seats: Owner['seats']): number => seats.filter(({ addresses }) => addresses.length > 0).length;

/** The owners of an agreement, as our seats report them. */
export const ownersOf = (world: JointWorld, agreement: Agreement): readonly OwnerState[] =>
  agreement.owners.map((owner) =>
    (owner.authority === world.authority ? ourState : foreignState)(world, agreement, owner),
  );

/** The results of owners stay when they leave. Otherwise, the withdrawal of a site with poor ones would improve a report. */
export function formerOwnersOf(
  before: NetworkStatus | undefined,
  agreement: Agreement | undefined,
): NonNullable<NetworkStatus['formerOwners']> {
  const isAgreed = (model: OwnerStatus['models'][number]): boolean =>
    agreement?.models.some(({ name }) => name === model.name) ?? true;
  return [...(before?.formerOwners ?? []), ...(before?.owners ?? [])]
    .filter(({ name }) => !agreement?.owners.some(({ owner }) => owner === name))
    .map(({ name, models }) => ({
      name,
      models: models.filter((one) => isAgreed(one) && (one.bestVersion ?? one.metrics)),
    }))
    .filter(({ models }) => models.length > 0)
    .slice(-MAX_OWNERS);
}

function ourState(world: JointWorld, { models }: Agreement, { owner, weight, seats }: Owner): OwnerState {
  const seated = freshOf(seatedOf(world), world.now);
  const connected = seated.length;
  const all = freshOf(world.validators, world.now);
  const results = models.map(({ uid, name }) => {
    const reports = all.flatMap((received) => modelReport(received, uid) ?? []);
    // That of a seat, as the other owners see it.
    const best = seated.map((received) => modelReport(received, uid)?.best).find((one) => one?.metrics !== undefined);
    return result(name, worstMetrics(reports), aloneMetrics(reports), best);
  });
  const status = { name: owner, weight, seats: seats.length, exposed: exposedOf(seats), connected, models: results };
  return { status, isOurs: true, isHeard: connected > 0, lastContact: undefined };
}

/** Our `spec.addresses` can give another owner an address that the agreement lacks. */
const dialledOf = ({ network }: JointWorld, { owner, seats }: Owner): number =>
  Math.max(exposedOf(seats), network.spec.addresses?.some((one) => one.owner === owner) ? 1 : 0);

/** The owners that pass on what we and another owner send each other. None if one of us can dial the other, or we block it. */
function ownersBetween(world: JointWorld, { owners }: Agreement, other: Owner): readonly string[] {
  const blocked = world.network.spec.blocked ?? [];
  const exposed = owners.filter((one) => dialledOf(world, one) > 0 && !blocked.includes(one.owner));
  const isDirect = exposed.some((one) => one === other || one.authority === world.authority);
  return isDirect || blocked.includes(other.owner) ? [] : exposed.map(({ owner }) => owner);
}

function foreignState(world: JointWorld, agreement: Agreement, other: Owner): OwnerState {
  const { owner, weight, seats } = other;
  const { network, now } = world;
  const said = freshOf(seatedOf(world), now)
    .flatMap(({ report, at }) => {
      const one = report.owners?.find(({ name }) => name === owner);
      // Only differences of times on the seat's clock count, since that clock may be wrong.
      return one === undefined
        ? []
        : [{ ...one, at: one.lastContact && at - Math.max(0, report.at - one.lastContact) }];
    })
    .sort((a, b) => (b.at ?? 0) - (a.at ?? 0));
  const before = network.status?.owners?.find(({ name }) => name === owner);
  const connected = Math.min(seats.length, Math.max(0, ...said.map((one) => one.connected)));
  const exposed = dialledOf(world, other);
  const heardAt = said[0]?.at;
  const lastContact = heardAt ?? (before?.lastContact === undefined ? undefined : Date.parse(before.lastContact));
  const isHeard = connected > 0 || (heardAt !== undefined && now - heardAt < HEARD_MS);
  const between = ownersBetween(world, agreement, other).join(' or ');
  const isIndirect = connected === 0 && isHeard && between !== '';
  const cause =
    between === ''
      ? said.find((one) => one.problem !== undefined)?.problem
      : `it only dials out, as we do; both of us have to be connected to ${between}`;
  const problem = connected > 0 || isIndirect ? undefined : cause;
  const results = agreement.models.map(({ uid, name, spec }) => {
    if (isSummed({ spec })) return { name };
    const found = said.flatMap((one) => one.models).find((one) => one.uid === uid);
    // Measured values stay until there are new ones.
    const kept = found?.metrics === undefined ? before?.models.find((one) => one.name === name) : undefined;
    return { ...kept, ...result(name, found?.metrics, found?.alone, found?.result) };
  });
  const status = {
    ...{ name: owner, weight, seats: seats.length, exposed, connected },
    ...(isIndirect && { indirect: true }),
    ...(lastContact === undefined ? {} : { lastContact: timeText(lastContact - (lastContact % CONTACT_STEP_MS)) }),
    ...(network.spec.blocked?.includes(owner) ? { blocked: true } : {}),
    ...(problem === undefined ? {} : { problem: printable(problem).slice(0, 1024) }),
    models: results,
  };
  return { status, isOurs: false, isHeard, lastContact };
}

function result(
  name: string,
  measured: Metrics = {},
  measuredAlone: Metrics = {},
  best?: ModelReport['best'],
): OwnerStatus['models'][number] {
  // Another owner can send any number, and a status has no room for the longest.
  const shown = (of: Metrics) =>
    formatMetrics(Object.fromEntries(Object.entries(of).filter(([, value]) => Math.abs(value) < 1e15)));
  const [metrics, alone] = [shown(measured), shown(measuredAlone)];
  const ofBest = shown(best?.metrics ?? {});
  const certainty = defined({
    rows: best?.certainty?.rows,
    low: shown(best?.certainty?.low ?? {}),
    high: shown(best?.certainty?.high ?? {}),
  });
  const bestVersion = best && ofBest && { cid: best.cid, age: best.age, metrics: ofBest, ...certainty };
  return { name, ...defined({ metrics, alone, bestVersion }) };
}

/** Conditions Connected and QuorumReachable. */
export function ownerConditions(
  { isListening }: Pick<JointWorld, 'isListening'>,
  agreement: Agreement | undefined,
  owners: readonly OwnerState[],
): readonly [DesiredCondition, DesiredCondition] {
  const both = (of: (type: string) => DesiredCondition) => [of('Connected'), of('QuorumReachable')] as const;
  if (agreement === undefined)
    return both((type) => unknownCondition(type, REASONS.NoAgreement, 'No agreement is in force.'));
  if (!owners.some(({ isOurs, isHeard }) => isOurs && isHeard)) {
    const message = 'None of our seats is reporting. See kubectl get vn.';
    return both((type) => (isListening ? falseCondition : unknownCondition)(type, REASONS.NoReports, message));
  }
  return [connectedCondition(owners), quorumCondition(agreement, owners)];
}

function connectedCondition(owners: readonly OwnerState[]): DesiredCondition {
  const silent = owners
    .filter(({ isHeard, status }) => !isHeard && status.blocked !== true)
    .map(({ status }) => status);
  if (silent.length === 0)
    return trueCondition('Connected', REASONS.Reconciled, 'Our seats hear from all owners that are not blocked.');
  const first = silent.find(({ problem }) => problem !== undefined);
  const why = first === undefined ? '' : ` ${first.name}: ${first.problem?.replace(/\.$/, '')}.`;
  const message = `Our seats do not hear from ${silent.map(({ name }) => name).join(', ')}.${why} See murmur doctor.`;
  return falseCondition('Connected', REASONS.OwnerUnreachable, message);
}

/** Another owner counts with all its seats if it is heard, since those that only dial out are not connected to ours. */
function quorumCondition(agreement: Agreement, owners: readonly OwnerState[]): DesiredCondition {
  const seats = seatsOf(agreement);
  const present = owners.flatMap(({ status, isOurs, isHeard }) =>
    seats.filter(({ owner }) => isHeard && owner === status.name).slice(0, isOurs ? status.connected : undefined),
  );
  const share = (weight: bigint): string => `${Math.round((100 * Number(weight)) / Number(weightOf(seats)))} %`;
  const needed = quorumWeight(weightOf(seats), quorumOf(agreement));
  const lacksMajority = weightOf(present) >= needed && !isMajority(present, seats);
  const message = lacksMajority
    ? 'The seats that we hear from have enough weight, but not more than half of weight times factor.'
    : `The seats that we hear from have ${share(weightOf(present))} of the weight, and ${share(needed)} are needed.`;
  if (weightOf(present) >= needed && !lacksMajority)
    return trueCondition('QuorumReachable', REASONS.Reconciled, message);
  const absent = owners.filter(
    ({ status }) => present.filter(({ owner }) => owner === status.name).length < status.seats,
  );
  return falseCondition(
    'QuorumReachable',
    REASONS.QuorumLost,
    `No version can be certified. ${message} Seats of ${absent.map(({ status }) => status.name).join(', ')} are missing. Serving and gossip continue, but rounds wait.`,
  );
}
